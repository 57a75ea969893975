// Guesses the calls of a gRPC client from the names in a .proto file. It reads no more than names: protoc compiles the file
// when the client is built, and reports its mistakes.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include <faultline/systems/starter.hpp>

#include "history/base/lower_case.hpp"
#include "history/base/phrases.hpp"

namespace faultline::systems {
namespace {

using ProtoWords = std::vector<std::string>;

struct ProtoMethod {
  std::string path, name;     // "kv.Store/Get" and "Get"
  ProtoWords request, reply;  // the names of their fields
};

// Splits the text into names and single signs, without comments and strings.
ProtoWords proto_tokens(std::string_view text) {
  const auto is_of_name = [](unsigned char c) { return std::isalnum(c) != 0 || c == '_' || c == '.'; };
  const auto skip_past = [&text](std::string_view end, std::size_t from) {
    const std::size_t found = text.find(end, from);
    text.remove_prefix(found == text.npos ? text.size() : found + end.size());
  };
  ProtoWords tokens;
  while (!text.empty()) {
    if (text.starts_with("//")) {
      skip_past("\n", 2);
    } else if (text.starts_with("/*")) {
      skip_past("*/", 2);
    } else if (text.starts_with('"') || text.starts_with('\'')) {
      skip_past(text.substr(0, 1), 1);
    } else {
      const auto name = static_cast<std::size_t>(std::ranges::find_if_not(text, is_of_name) - text.begin());
      const std::size_t length = std::max<std::size_t>(name, 1);
      if (std::isgraph(static_cast<unsigned char>(text[0])) != 0) tokens.emplace_back(text.substr(0, length));
      text.remove_prefix(length);
    }
  }
  return tokens;
}

// The names of the fields of each message, by its name without a package.
std::map<std::string, ProtoWords> proto_messages(const ProtoWords& tokens) {
  std::map<std::string, ProtoWords> messages;
  ProtoWords scopes;  // for each open brace, the message to which its fields belong
  for (std::size_t at = 2; at < tokens.size(); ++at) {
    const std::string& token = tokens[at];
    if (token == "{") {
      const bool is_oneof = tokens[at - 2] == "oneof" && !scopes.empty();
      scopes.push_back(is_oneof ? scopes.back() : "");
      if (tokens[at - 2] == "message") scopes.back() = tokens[at - 1];
    }
    if (token == "}" && !scopes.empty()) scopes.pop_back();
    const bool is_field = tokens[at - 1] == "=" && std::isdigit(static_cast<unsigned char>(token[0])) != 0;
    if (is_field && !scopes.empty() && !scopes.back().empty()) messages[scopes.back()].push_back(tokens[at - 2]);
  }
  return messages;
}

// Those without streams, whose tokens are: rpc Get ( Request ) returns ( Reply )
std::vector<ProtoMethod> proto_methods(const ProtoWords& tokens) {
  auto messages = proto_messages(tokens);
  const auto fields_of = [&](const std::string& type) { return messages[type.substr(type.rfind('.') + 1)]; };
  std::vector<ProtoMethod> methods;
  std::string package, service;
  for (std::size_t at = 0; at + 2 < tokens.size(); ++at) {
    if (tokens[at] == "package" && tokens[at + 2] == ";") package = tokens[at + 1] + ".";
    if (tokens[at] == "service" && tokens[at + 2] == "{") service = tokens[at + 1];
    if (tokens[at] != "rpc" || at + 8 >= tokens.size() || tokens[at + 4] != ")" || tokens[at + 8] != ")") continue;
    methods.push_back({.path = fmt::format("{}{}/{}", package, service, tokens[at + 1]),
                       .name = tokens[at + 1],
                       .request = fields_of(tokens[at + 3]),
                       .reply = fields_of(tokens[at + 7])});
  }
  return methods;
}

// Returns the field that has one of the names, or else the one at that position.
std::string field_like(const ProtoWords& fields, const ProtoWords& names, std::size_t position) {
  for (const std::string& name : names) {
    const auto found = std::ranges::find(fields, name, lower_case);
    if (found != fields.end()) return *found;
  }
  return position < fields.size() ? fields[position] : names.front();
}

// A method whose name is one of the words beats one whose name only contains it. Raft's own methods have no key.
const ProtoMethod* method_like(const std::vector<ProtoMethod>& methods, const ProtoWords& words) {
  const auto rank = [&](const ProtoMethod& method) {
    const std::string name = lower_case(method.name);
    if (std::ranges::count(words, name) > 0) return 2;
    const bool has_key = std::ranges::count(method.request, "key", lower_case) > 0;
    const auto is_in_name = [&](const std::string& word) { return name.find(word) != std::string::npos; };
    return has_key && std::ranges::any_of(words, is_in_name) ? 1 : 0;
  };
  const auto best = std::ranges::max_element(methods, {}, rank);
  return rank(*best) > 0 ? &*best : nullptr;
}

std::string python_call(const std::string& f, const ProtoMethod& method) {
  const ProtoWords value_names{"value", "val", "v", "data"};
  std::string fields = fmt::format("'{}': key", field_like(method.request, {"key", "k", "name"}, 0));
  if (f == "write") fields += fmt::format(", '{}': value", field_like(method.request, value_names, 1));
  const std::string result = f == "read" ? fmt::format(", '{}'", field_like(method.reply, value_names, 0)) : "";
  return fmt::format("    if f == '{}':\n        return call('{}', {{{}}}{})\n", f, method.path, fields, result);
}

}  // namespace

Result<GrpcStarter> grpc_starter(std::string_view proto) {
  const std::vector<ProtoMethod> methods = proto_methods(proto_tokens(proto));
  if (methods.empty())
    return Error::bad_input("error: it has no `rpc` without streams",
                            "name the file that defines the service for clients");
  GrpcStarter starter;
  for (const ProtoMethod& method : methods)
    starter.calls +=
        fmt::format("    #   {}({}) -> ({})\n", method.path, join(method.request, ", "), join(method.reply, ", "));
  ProtoWords chosen;
  for (const auto& [f, words] : {std::pair<std::string, ProtoWords>("read", {"get", "read"}),
                                 {"write", {"put", "set", "write"}},
                                 {"delete", {"delete", "del", "remove"}}}) {
    const ProtoMethod* method = method_like(methods, words);
    if (method != nullptr) starter.calls += python_call(f, *method);
    if (method != nullptr || f != "delete")
      chosen.push_back(fmt::format("{} for {}", method == nullptr ? "none" : method->path, f));
  }
  starter.guess = fmt::format("Guessed the calls: {}. Change them in grpc_client.py.", join(chosen, ", "));
  return starter;
}

}  // namespace faultline::systems
