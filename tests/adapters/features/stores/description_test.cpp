#include <gtest/gtest.h>
#include <unistd.h>

#include <faultline/formats.hpp>
#include <fstream>

#include "adapters/description/pattern.hpp"
#include "adapters/features/stores/clients/protocol.hpp"

namespace faultline::systems {
namespace {

std::string problems_of(const std::string& text) {
  const auto read = parse_description(text, "s.toml");
  return read ? "" : read.error().message;
}

Mapping mapping_of(const std::string& f, const std::string& table) {
  std::map<std::string, std::string> tables{{"read", "request = 'GET /'"}, {"write", "request = 'PUT /'"}};
  tables[f] = table;
  std::string text = "[client.http]\n";
  for (const auto& [name, keys] : tables) text += name + " = {" + keys + "}\n";
  return parse_description(text, "s.toml").value().client.http.at(f);
}

TEST(Description, EveryProblemIsToldAtOnceWithItsPlace) {
  EXPECT_EQ(problems_of(R"([node]
start = ["./kv", "--listen={clinet}"]
redy = { tcp = "client" }
leader = { http = "/role", on = "admin" }
[client]
run = "python3 client.py"
)"),
            R"(s.toml:2:18: error: start: unknown placeholder {clinet}; did you mean 'client'?
s.toml:3:1: error: unknown key 'redy'; did you mean 'ready'?
s.toml:4:19: error: http is a method and a path: http = "GET /path"
s.toml:4:33: error: there is no port 'admin': add it to [node] ports
s.toml:6:7: error: run: expected a list of words, as in ["a", "b"]; commands are not run by a shell)");
  EXPECT_NE(problems_of("").find("s.toml:1:1: error: a client is either"), std::string::npos);
}

TEST(Description, ListsFilesForABundleWithOrWithoutTemplates) {
  const std::string rest = "client.run = ['a']\nnode.start = ['b']\n";
  for (const char* keys : {"files = ['lib/', '*.py']\n", "bundle-files = ['lib/', '*.py']\nfiles.conf = 'x'\n"})
    EXPECT_EQ(parse_description(keys + rest, "s.toml").value().files, (std::vector<std::string>{"lib/", "*.py"}));
  EXPECT_NE(problems_of("files = ['/etc']\n" + rest).find("s.toml:1:9: error: files: '/etc' is not"),
            std::string::npos);
}

TEST(Description, IsReadAsWindowsSavesIt) {
  std::string wide = "\xFF\xFE";
  for (const char c : std::string("client.run = ['a']\r\n")) wide += {c, '\0'};
  const std::filesystem::path file = testing::TempDir() + "windows-" + std::to_string(::getpid()) + ".toml";
  for (const std::string& saved : {std::string("\xEF\xBB\xBF[client]\r\nrun = ['a']\r\n"), wide}) {
    std::ofstream(file, std::ios::binary) << saved;
    const auto read = read_description(file);
    EXPECT_EQ(read ? "" : read.error().message, "");
  }
  std::filesystem::remove(file);
}

TEST(Pattern, OtherBracesAreTextAndValuesAreNotLookedAtAgain) {
  EXPECT_EQ(filled(R"({"a":{key}} ${key} {{key}} {} {key)", {{"key", "{key}!"}}),
            R"({"a":{key}!} ${key} {key} {} {key)");
}

TEST(Requests, ArgumentsAreEncodedForWhereTheyStand) {
  const Mapping mapping = mapping_of(
      "cas", "request = 'POST /{key}', json = { old = '{from}', new = '{to.text}', '{key}' = '{to.base64}' }");
  EXPECT_EQ(request_of(mapping, {.f = "cas", .key = "a/b", .value = Value::list({1, 2})}, {}).bytes("h"),
            "POST /a%2Fb HTTP/1.1\r\nHost: h\r\nContent-Length: 32\r\nContent-Type: application/json\r\n\r\n"
            R"({"a/b":"Mg==","new":"2","old":1})");
}

TEST(Requests, OnlyWhatIsNamedIsAFailure) {
  const Mapping mapping = mapping_of("cas", "request = 'POST /', refused = 409, done = '/ok'");
  const auto type = [&](unsigned status, const char* body) {
    return answer_of({status, "", body}, {.f = "cas"}, mapping, {429}).type;
  };
  EXPECT_EQ(type(200, R"({"ok":true})"), EventType::ok);
  EXPECT_EQ(type(200, R"({"ok":false})"), EventType::fail);
  EXPECT_EQ(type(200, "<html>"), EventType::info);
  for (unsigned status = 300; status < 600; ++status)
    EXPECT_EQ(type(status, ""), status == 409 || status == 429 ? EventType::fail : EventType::info);
}

TEST(Requests, ADeletionOfAnAbsentKeyIsDoneSoThatAReadCanContradictIt) {
  const Mapping deletion = mapping_of("delete", "request = 'DELETE /kv/{key}', absent = 404");
  EXPECT_TRUE(answer_of({404, "", ""}, {.f = "delete"}, deletion, {}).is_ok());
  ClientDescription client;
  client.http["read"] = mapping_of("read", "request = 'GET /kv/{key}?quorum=1', absent = 404");
  const Mapping plain = mapping_of("delete", "request = 'DELETE /kv/{key}'");
  EXPECT_TRUE(is_absent_as_for_read(404, plain, client));
  EXPECT_FALSE(is_absent_as_for_read(503, plain, client));
  EXPECT_FALSE(is_absent_as_for_read(404, mapping_of("delete", "request = 'POST /remove/{key}'"), client));
}

TEST(Requests, AValueThatIsNotThereIsNotNil) {
  const Mapping mapping = mapping_of("read", "request = 'GET /', value = '/a~1b/0/{key}'");
  const auto read = [&](const char* body) {
    return answer_of({200, "", body}, {.f = "read", .key = "k"}, mapping, {});
  };
  EXPECT_EQ(read(R"({"a/b":[{"k":"7"}]})").value, Value(7));
  EXPECT_TRUE(read(R"({"a/b":[{"k":null}]})").is_ok());
  EXPECT_FALSE(read(R"({"error":"no leader"})").is_ok());
}

TEST(Answers, AWriteKeepsItsArgumentAndAReadIsNeverOpen) {
  const auto completed = [](const char* f, const char* line) {
    return completion_of({.f = f, .value = 7}, {.f = f}, answer_of(parse_json(line).value(), {.f = f}), {}, {});
  };
  EXPECT_EQ(completed("write", R"({"type":"ok","value":6})").value, Value(7));
  EXPECT_EQ(completed("write", R"({"type":"ok","version":3})").extra.get("version"), Value(3));
  EXPECT_EQ(completed("read", R"({"type":"info"})").type, EventType::fail);
  EXPECT_EQ(completed("cas", R"({"type":"ok","value":false})").type, EventType::info);
}

}  // namespace
}  // namespace faultline::systems
