// A node for Maelstrom's broadcast that sends each new message to its other neighbours, and acknowledges what it gets.
#include <nlohmann/json.hpp>

#include <iostream>
#include <set>
#include <string>

int main() try {
  using Json = nlohmann::json;
  std::ios::sync_with_stdio(false);
  Json neighbours;
  std::set<std::int64_t> seen;
  std::int64_t last_id = 0;
  for (std::string line; std::getline(std::cin, line);) {
    const Json message = Json::parse(line);
    const Json& body = message.at("body");
    if (body.contains("in_reply_to")) continue;
    const std::string self = message.at("dest"), type = body.at("type");
    const auto send = [&](const Json& to, const Json& sent) {
      std::cout << Json{{"src", self}, {"dest", to}, {"body", sent}} << '\n' << std::flush;
    };
    Json reply{{"type", type + "_ok"}, {"in_reply_to", body.at("msg_id")}};
    if (type == "topology") neighbours = body.at("topology").at(self);
    if (type == "read") reply["messages"] = seen;
    send(message.at("src"), reply);
    if (type != "broadcast" || !seen.insert(body.at("message").get<std::int64_t>()).second) continue;
    for (const Json& neighbour : neighbours) {
      if (neighbour != message.at("src"))
        send(neighbour, {{"type", type}, {"msg_id", ++last_id}, {"message", body.at("message")}});
    }
  }
} catch (const std::exception& error) {
  std::cerr << error.what() << '\n';
  return 1;
}
