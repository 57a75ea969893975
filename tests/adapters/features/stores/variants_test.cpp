#include <gtest/gtest.h>

#include <faultline/systems/record.hpp>

#include "adapters/description/pattern.hpp"
#include "adapters/features/stores/clients/replies.hpp"
#include "adapters/features/stores/clients/route.hpp"

namespace faultline::systems {
namespace {

constexpr const char* with_variants = R"([parameters]
mode = { default = "safe", values = ["safe", "fast"] }
label = "x"
[node]
start = ["kv", "--mode={mode}", "--label={label}", "{{label}}", "{name}"]
environment = { A = "1" }
[client]
run = ["c"]
[when.mode.fast]
durable = false
node.environment.B = "2"
)";

std::string mistakes_in(const std::string& text) {
  const auto read = parse_description(text + "\n[client]\nrun = ['c']", "s.toml");
  return read ? "" : read.error().message;
}

TEST(Parameters, AValueStaysTextAndItsVariantIsMergedIn) {
  const Description usual = parse_description(with_variants, "s.toml").value();
  EXPECT_TRUE(usual.is_durable);
  EXPECT_EQ(usual.node.environment, (Texts{{"A", "1"}}));
  const Description fast =
      parse_description(with_variants, "s.toml", {{"mode", "fast"}, {"label", "{name} {{a}}"}}).value();
  EXPECT_FALSE(fast.is_durable);
  EXPECT_EQ(fast.node.environment, (Texts{{"A", "1"}, {"B", "2"}}));
  EXPECT_EQ(filled(fast.node.versions[0], {{"name", "n1"}}),
            (Command{"kv", "--mode=fast", "--label={name} {{a}}", "{label}", "n1"}));
}

TEST(Parameters, TheRecordIsADescriptionOfTheSameSystem) {
  const Description fast = parse_description(with_variants, "s.toml", {{"mode", "fast"}, {"label", "'\"\n"}}).value();
  const Description again = parse_description(record_of(fast), "s.toml").value();
  EXPECT_EQ(again.node.versions, fast.node.versions);
  EXPECT_EQ(again.node.environment, fast.node.environment);
  EXPECT_TRUE(changed_since(record_of(fast), fast).empty());
  EXPECT_EQ(changed_since(record_of(fast), parse_description(with_variants, "s.toml").value()), Command{"s.toml"});
}

TEST(Parameters, AMistakeInAVariantIsReportedAtItsLineEvenIfItIsNotChosen) {
  const std::string text = std::string(with_variants) + "node.restart = ['{mod}']\n";
  for (const char* mode : {"safe", "fast"}) {
    EXPECT_EQ(parse_description(text, "s.toml", {{"mode", mode}}).error().message,
              "s.toml:12:17: error: restart: unknown placeholder {mod}; did you mean 'mode'?");
  }
}

TEST(Description, MistakesInTheTablesOfARunAreReported) {
  const std::string starts = "node.start = ['kv']\n";
  const std::pair<std::string, const char*> cases[] = {
      {"parameters.host = 'a'", "'host' is already in use"},
      {"parameters.n1 = 'a'", "'n1' is already in use"},
      {"parameters.a = 1\nneeds.a.package = 'p'", "'a' is already in use"},
      {"parameters.a = { default = 3, values = [1, 2] }", "one of its `values`"},
      {"parameters = 3", "parameters is a table"},
      {"parameters.a = { default = 1, values = [1, 2] }\nwhen.a.3.durable = false", "a variant is a table"},
      {"when.b.1.durable = false", "a variant is a table"},
      {"needs.a = {}", "needs the package"},
      {"needs.a = 1", "a is a table"},
      {"read-lease = 'monotonic'", "set max-clock-drift"},
      {"max-clock-drift = '1%'", "0.01 is 1 %"},
      {"max-clock-drift = 0.01\nread-lease = 'none'", "bounds a lease"},
      {"nodes = 0", "from 1 to 100"},
      {starts + "files.'../x' = ''", "not a file below {data}"},
      {starts + "files.'/x' = ''", "not a file below {data}"},
      {starts + "files.'' = ''", "not a file below {data}"},
      {starts + "files.zoo.cfg = ''", "in quotes"},
      {"files.a = ''", "requires [node] start"},
      {"node.n1.start = ['kv']", "itself needs `start`"},
      {starts + "node.n1.status = {}", "unknown key 'status'"},
      {"node.start = ['{n1.clint}']", "unknown placeholder {n1.clint}"},
      {"messages.read = false\nactions.a = { on = 'leader', run = ['x'] }", "needs [node] status"},
      {"messages.skip = 'one-vot'", "one-vote"},
      {"messages.proto = 'absent.proto'", "there is no file absent.proto"},
      {"actions.a = { on = 'n1', stops = 'n1', run = ['x'] }", "another node"},
      {"actions.a = { run = { says = 'x' } }", "a step needs"},
      {"node.ready = { send = 'a', client = 'b' }", "only one of"},
      {"defaults.seed = 1", "unknown key 'seed'"}};
  for (const auto& [text, message] : cases)
    EXPECT_NE(mistakes_in(text).find(message), std::string::npos) << text << "\n" << mistakes_in(text);
}

TEST(Description, TheProxyIsTakenOnlyIfPeersAreToldItsAddresses) {
  const auto takes_proxy = [](const std::string& word) {
    return parse_description("client.run = ['c']\nnode.start = ['" + word + "']", "s.toml").value().node.takes_proxy;
  };
  for (const char* word : {"{peers}", "{others}", "{n1.advertise.port}"}) EXPECT_TRUE(takes_proxy(word)) << word;
  for (const char* word : {"{nodes}", "{peer.port}", "{n1.client}"}) EXPECT_FALSE(takes_proxy(word)) << word;
}

TEST(Route, AWorkerStaysWithItsOwnNodeWhileThatClaimsToLead) {
  const std::vector<NodeName> nodes{"n1", "n2", "n3"}, new_and_old{"n3", "n1"};
  EXPECT_EQ(Route(nodes, "n1").next(true, new_and_old), "n1");
  EXPECT_EQ(Route(nodes, "n2").next(true, new_and_old), "n3");
  EXPECT_EQ(Route(nodes, "n2").next(false, new_and_old), "n2");
}

TEST(Route, WithoutClaimsItMovesOnUntilANodeServes) {
  const std::vector<NodeName> nodes{"n1", "n2", "n3"};
  Route route(nodes, "n3");
  route.answered("n3", true, {.type = EventType::fail, .error = "not-leader"}, std::nullopt);
  EXPECT_EQ(route.next(true, {}), "n1");
  route.answered("n1", true, {.type = EventType::fail, .error = "conflict"}, std::nullopt);
  EXPECT_EQ(route.next(true, {}), "n1");
}

TEST(Route, ARedirectHoldsUntilThatNodeCannotServe) {
  const std::vector<NodeName> nodes{"n1", "n2"};
  Route route(nodes, "n1");
  route.answered("n1", false, {.type = EventType::fail}, "n2");
  route.answered("n2", false, {.type = EventType::ok}, std::nullopt);
  EXPECT_EQ(route.next(false, {}), "n2");
  route.answered("n2", false, {.type = EventType::info}, std::nullopt);
  EXPECT_EQ(route.next(false, {}), "n1");
}

TEST(Route, ReadsStayWithTheOldLeaderWhenWritesHaveFoundTheNewOne) {
  const std::vector<NodeName> nodes{"n1", "n2", "n3"}, both{"n2", "n1"}, only_new{"n2"};
  WorkerRoutes routes(nodes, "n3");
  routes.read_answered({"n1", "n1", {}}, true, {.type = EventType::ok});
  routes.write_answered({"n1", "n1", "n2"}, true, {.type = EventType::fail});
  EXPECT_EQ(routes.next_write(true, both), "n2");
  EXPECT_EQ(routes.next_read(true, both), "n1");
  EXPECT_EQ(routes.next_read(true, only_new), "n2") << "a node that admits to following may serve stale reads";
}

TEST(Route, AThirdOfTheWorkersAtMostWaitForAnotherNodeThanTheirOwn) {
  using enum VisitingWrites::Room;
  const VisitingWrites::Time start;
  VisitingWrites writes(6);
  auto first = writes.enter("n1", start);
  EXPECT_EQ(writes.room_at("n1", start + std::chrono::seconds(1)), free);
  EXPECT_FALSE(writes.hangs_at("n1", start));
  EXPECT_TRUE(writes.hangs_at("n1", start + std::chrono::seconds(1)));
  const auto second = writes.enter("n1", start);
  EXPECT_EQ(writes.room_at("n1", start), busy);
  EXPECT_EQ(writes.room_at("n1", start + std::chrono::seconds(1)), stuck);
  EXPECT_EQ(writes.room_at("n2", start), free);
  first.reset();
  EXPECT_EQ(writes.room_at("n1", start), free);
}

TEST(Route, NoLeaderIsInferredWhereMostNodesServeWrites) {
  WriteServers servers(3);
  servers.answered({"n2", "n1", {}}, {.type = EventType::ok});
  EXPECT_EQ(servers.leader(), "n1");
  servers.answered({"n2", "n2", {}}, {.type = EventType::ok});
  EXPECT_EQ(servers.leader(), std::nullopt);
  servers.answered({"n1", "n1", {}}, {.type = EventType::info});
  EXPECT_EQ(servers.leader(), "n2");
}

TEST(Replies, OnlyAPatternForItMakesAFailureOrASuccess) {
  const auto one = [](const char* pattern) { return ReplyPatterns::Patterns{live::LinePattern(pattern)}; };
  const ReplyPatterns patterns{.done = one("OK"),
                               .value = one(R"(=(\d+))"),
                               .absent = one("^$"),
                               .certainly_not = one("NOT"),
                               .leader = one(R"(try (\S+))")};
  const Question write{.f = "write"}, read{.f = "read"};
  EXPECT_EQ(answer_to_line("OK", write, patterns).type, EventType::ok);
  EXPECT_EQ(answer_to_line("NOT now", write, patterns).type, EventType::fail);
  for (const char* unclear : {"NOT OK", "", "lost the lead, try n2"})
    EXPECT_EQ(answer_to_line(unclear, write, patterns).type, EventType::info) << unclear;
  EXPECT_EQ(answer_to_line("lost the lead, try n2", write, patterns).redirect, "n2");
  EXPECT_EQ(answer_to_line("=7", read, patterns).value, Value(7));
  EXPECT_TRUE(answer_to_line("", read, patterns).is_ok());
  EXPECT_TRUE(answer_to_line("", {.f = "delete"}, patterns).is_ok());
  EXPECT_FALSE(with_patterns({}, {.status = 503}, read, patterns).is_ok());
  EXPECT_FALSE(with_patterns({}, {.status = 500, .body = "OK"}, write, patterns).is_ok());
  EXPECT_EQ(
      with_patterns({.type = EventType::ok}, {.status = 200, .body = "try n2"}, write, {.leader = patterns.leader})
          .type,
      EventType::info);
}

}  // namespace
}  // namespace faultline::systems
