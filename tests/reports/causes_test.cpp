// The causes of anomalies, the rule for "lost", and which finding a report is about.
#include <faultline/formats.hpp>

#include <gtest/gtest.h>

#include "history/base/long_durations.hpp"
#include "reports/causes.hpp"
#include "reports/outcome.hpp"
#include "tests/support/stored_verdict.hpp"

namespace faultline {
namespace {

using Causes = std::vector<std::string>;

// A run of three nodes in which one thing happens after the other. n1 leads term 1.
class ScriptedCluster {
 public:
  explicit ScriptedCluster(std::string model = "register", bool has_probe = true)
      : model_(std::move(model)), has_probe_(has_probe) {
    elect("n1", 1, {"n2", "n3"});
  }

  ScriptedCluster& wait() {
    now_ += std::chrono::seconds(3);
    return *this;
  }
  ScriptedCluster& observe(SystemEvent event) {
    event.time = now_;
    return record(to_note(event));
  }
  ScriptedCluster& observe_at(Instant time, SystemEvent event) {
    event.time = time;
    return record(to_note(event));
  }
  // A write that succeeds only after a wait.
  ScriptedCluster& hang(const char* node) {
    record(Event{.type = EventType::invoke, .process = 9, .f = "write", .value = 9}.with("node", node)).wait();
    return record({.type = EventType::ok, .process = 9, .f = "write", .value = 9});
  }
  ScriptedCluster& begin_episode() {
    return record({.type = EventType::info, .process = nemesis_process, .f = "episode"});
  }
  ScriptedCluster& begin_final_restart() {
    return record({.type = EventType::info,
                   .process = nemesis_process,
                   .f = "test-phase",
                   .value = Value::map({{"name", "restart"}})});
  }
  ScriptedCluster& status(const std::string& node, const char* role, std::int64_t term) {
    if (!has_probe_) return *this;
    return observe({.kind = SystemEvent::Kind::status,
                    .nodes = {node},
                    .status = {.role = role, .term = term},
                    .start = 1 + restarts_[node]});
  }
  ScriptedCluster& elect(const char* leader, std::int64_t term, std::initializer_list<const char*> followers) {
    wait().status(leader, "leader", term);
    for (const char* node : followers) status(node, "follower", term);
    return wait();
  }
  ScriptedCluster& restart(const std::vector<Value>& nodes, std::int64_t term, const char* disk = "keep",
                           const Value& done = {}) {
    const Value fault = Value::map({{"kind", "kill"},
                                    {"nodes", Value::list(nodes)},
                                    {"parameters", Value::map({{"disk", disk}})},
                                    {"done", done}});
    for (const char* f : {"start-kill", "stop-kill"}) {
      for (const EventType type : {EventType::invoke, EventType::info})
        record({.type = type, .process = nemesis_process, .f = f, .value = fault});
    }
    for (const Value& node : nodes) {
      ++restarts_[std::string(node.as_text())];
      status(std::string(node.as_text()), "follower", term);
    }
    return *this;
  }
  ScriptedCluster& crash_point(const char* f, const char* node) {
    const Value fault = Value::map({{"kind", "crash_point"},
                                    {"nodes", Value::list({node})},
                                    {"parameters", Value::map({{"disk", "lose_unsynced"}})},
                                    {"done", Value::map({{"crashed", 1}, {"undone", "“write log”"}})}});
    for (const EventType type : {EventType::invoke, EventType::info})
      record({.type = type, .process = nemesis_process, .f = f, .value = fault});
    return *this;
  }
  ScriptedCluster& cut_off_n1() {
    const Value fault =
        parse_json(R"({"kind":"partition","grudge":{"n1":["n2","n3"],"n2":["n1"],"n3":["n1"]}})").value();
    for (const EventType type : {EventType::invoke, EventType::info})
      record({.type = type, .process = nemesis_process, .f = "start-partition", .value = fault});
    return *this;
  }
  ScriptedCluster& upgrade(const char* node) {
    const Value fault = Value::map({{"kind", "upgrade"}, {"nodes", Value::list({node})}});
    for (const char* f : {"start-upgrade", "stop-upgrade"}) {
      for (const EventType type : {EventType::invoke, EventType::info})
        record({.type = type, .process = nemesis_process, .f = f, .value = fault});
    }
    return *this;
  }
  // `parameters` is JSON. The node has looked at its clock, unless it is `unread`.
  ScriptedCluster& skew(const char* f, const char* node, const char* parameters, bool is_unread = false) {
    const Value unread = is_unread ? Value::list({node}) : Value();
    const Value by = parse_json(parameters).value().get("by");
    const std::int64_t offset_ms = by.is_null() ? 1 : parse_clock_step(by.as_text())->count() / 1'000'000;
    const Value fault =
        Value::map({{"kind", "clock"},
                    {"nodes", Value::list({node})},
                    {"parameters", parse_json(parameters).value()},
                    {"done", Value::map({{"skewed", Value::map({{node, offset_ms}})}, {"unread", unread}})}});
    for (const EventType type : {EventType::invoke, EventType::info})
      record({.type = type, .process = nemesis_process, .f = f, .value = fault});
    return *this;
  }
  ScriptedCluster& ask(const char* node, const std::string& f, const Value& value, EventType end = EventType::ok) {
    Event event{.process = clients_++, .f = f, .key = key_, .value = f == "read" || f == "get" ? Value() : value};
    record(event);
    event.type = end;
    event.value = value;
    return record(event.with("node", node));
  }
  ScriptedCluster& use_key(const char* key) {
    key_ = key;
    return *this;
  }
  ScriptedCluster& write(const char* node, const Value& value) { return ask(node, "write", value); }
  ScriptedCluster& read(const char* node, const Value& value) {
    return ask(node, model_ == "kv" ? "get" : "read", value);
  }
  ScriptedCluster& read_everywhere(const Value& value) { return read("n1", value).read("n2", value).read("n3", value); }

  [[nodiscard]] Instant now() const { return now_; }
  [[nodiscard]] ReportInput report(const CheckOptions& options = {}) const {
    ReportInput input{.history = &history_, .verdict = check(history_, model_, options).value()};
    name_lost_data(history_, *input.verdict, options);
    return input;
  }
  [[nodiscard]] Causes causes(const CheckOptions& options = {}) const {
    Causes all;
    for (const Finding& finding : outcome_of(report(options)).findings) all.push_back(finding.cause);
    return all;
  }
  [[nodiscard]] std::string sentence() const { return contradiction(report()); }

 private:
  ScriptedCluster& record(Event event) {
    event.time = now_ += std::chrono::milliseconds(5);
    EXPECT_TRUE(history_.append(std::move(event)).ok());
    return *this;
  }

  std::string model_, key_ = "x";
  bool has_probe_;
  History history_;
  Instant now_{};
  Process clients_ = 0;
  std::map<std::string, std::int64_t> restarts_;
};

bool has_words(const std::string& text, std::string_view words) { return text.find(words) != std::string::npos; }

ScriptedCluster with_deposed_read(bool has_probe = true) {
  ScriptedCluster cluster("register", has_probe);
  return cluster.write("n1", 1).elect("n2", 2, {"n3"}).write("n2", 2).read("n1", 1);
}

constexpr const char* hour_back = R"({"clock":"wall","change":"jump","by":"-3600s"})";

ScriptedCluster with_deposed_read_under(const char* node, const char* skew, bool is_unread = false) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).skew("start-clock", node, skew, is_unread);
  return cluster.elect("n2", 2, {"n3"}).write("n2", 2).read("n1", 1).skew("stop-clock", node, skew, is_unread);
}

TEST(ClockSkews, AreNamedInTheSentenceAndTheAdviceButNotInTheCause) {
  const ScriptedCluster cluster = with_deposed_read_under("n1", hour_back);
  EXPECT_TRUE(cluster.sentence().ends_with(". At the time, the wall clock of n1 was 1 h behind."))
      << cluster.sentence();
  EXPECT_EQ(cluster.causes(), with_deposed_read().causes());
  EXPECT_TRUE(has_words(render_markdown(cluster.report()), "clock -1 h on n1"));
  for (const std::string& text : {render_terminal(cluster.report(), {}), render_markdown(cluster.report())})
    EXPECT_TRUE(has_words(text, "takes its time from the wall clock")) << text;
}

TEST(Circumstances, ANodeIsCalledByItsRecordedRole) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).status("n2", "candidate", 2).wait().write("n1", 2).read("n2", 1).read_everywhere(2);
  EXPECT_TRUE(cluster.sentence().starts_with("n2 answered as a candidate.")) << cluster.sentence();
}

TEST(Circumstances, AWrongReadBeforeTheFirstFaultSaysSo) {
  ScriptedCluster early, late;
  late.restart({"n3"}, 1).wait();
  for (ScriptedCluster* cluster : {&early, &late}) {
    ReportInput input = cluster->write("n1", 1).write("n1", 2).read("n2", 1).read_everywhere(2).report();
    input.run = RunInfo{.nemesis = {"kill"}};
    EXPECT_EQ(has_words(render_terminal(input, {}), "no fault had begun"), cluster == &early);
  }
}

TEST(ClockSkews, AreNotNamedForAnOutageThatFollowsAnotherFault) {
  ScriptedCluster cluster;
  cluster.skew("start-clock", "n2", hour_back).wait().restart({"n1"}, 1);
  const Instant began = cluster.now();
  cluster.hang("n1").observe_at(
      began, {.kind = SystemEvent::Kind::stalled, .what = "outage", .waited = std::chrono::seconds(3)});
  ReportInput input = cluster.report();
  input.observed = node_findings(*input.history);
  const std::vector<Finding> found = outcome_of(input).findings;
  ASSERT_EQ(found.size(), 1U);
  EXPECT_TRUE(has_words(input.observed.at(0).fault_before, "n1 was")) << input.observed.at(0).fault_before;
  EXPECT_FALSE(has_words(found[0].sentence, "clock")) << found[0].sentence;
}

TEST(ClockSkews, AreNotNamedIfTheyCannotHaveMattered) {
  const char* const tiny = R"({"clock":"wall","change":"jump","by":"1ms"})";
  ScriptedCluster healed;
  healed.skew("start-clock", "n1", hour_back).skew("stop-clock", "n1", hour_back).wait();
  healed.write("n1", 1).elect("n2", 2, {"n3"}).write("n2", 2).read("n1", 1);
  ScriptedCluster also_without = with_deposed_read();
  also_without.use_key("y").write("n2", 1).skew("start-clock", "n2", hour_back);
  also_without.elect("n3", 3, {"n1"}).write("n3", 2).read("n2", 1);
  for (const ScriptedCluster& cluster : {with_deposed_read_under("n3", hour_back), with_deposed_read_under("n1", tiny),
                                         with_deposed_read_under("n1", hour_back, true), healed, also_without}) {
    for (const Finding& finding : outcome_of(cluster.report()).findings)
      EXPECT_FALSE(has_words(finding.sentence, "clock")) << finding.sentence;
    EXPECT_EQ(cluster.causes(), Causes{"deposed-leader"});
  }
}

TEST(ClockSkews, ThatHaveEndedDoNotOutrankAPartitionThatIsInForce) {
  ScriptedCluster cluster("register", /*has_probe=*/false);
  cluster.skew("start-clock", "n1", hour_back).write("n1", 1).cut_off_n1().wait().write("n2", 2);
  cluster.skew("stop-clock", "n1", hour_back).wait().read("n1", 1);
  const std::string text = render_terminal(cluster.report(), {});
  EXPECT_FALSE(has_words(text, "clock")) << text;
  EXPECT_TRUE(has_words(text, "into partition n1 | n2 n3")) << text;
}

TEST(Circumstances, ARunExplainsAClientWhoseNumberIsHigherThanTheirCount) {
  const ScriptedCluster cluster = with_deposed_read();
  const auto text_with = [&](std::size_t clients) {
    ReportInput input = cluster.report();
    input.run = RunInfo{.directory = "runs/one", .concurrency = clients};
    return render_terminal(input, {});
  };
  EXPECT_TRUE(has_words(text_with(2), "clients: 2 at a time; one that times out continues under a higher number"));
  EXPECT_FALSE(has_words(text_with(10), "clients:"));
}

TEST(ClockSkews, OfATestAreNamedAfterTheirEndUnlessAllNodesHaveRestartedSince) {
  const auto names_clock = [](bool restarts) {
    ScriptedCluster cluster;
    cluster.begin_episode().skew("start-clock", "n1", hour_back).skew("stop-clock", "n1", hour_back).wait();
    if (restarts) cluster.begin_final_restart();
    return has_words(cluster.read("n2", 9).sentence(), "Before that, the wall clock of n1 was 1 h behind.");
  };
  EXPECT_TRUE(names_clock(false));
  EXPECT_FALSE(names_clock(true));
}

TEST(ClockSkews, AheadAreNamedWithTheirCorrection) {
  const char* const hour_ahead = R"({"clock":"wall","change":"jump","by":"1h"})";
  ScriptedCluster corrected;
  corrected.begin_episode().skew("start-clock", "n1", hour_ahead).skew("stop-clock", "n1", hour_ahead).wait();
  const std::string sentence = corrected.read("n2", 9).sentence();
  EXPECT_TRUE(sentence.ends_with("the wall clock of n1 was 1 h ahead and then stepped back.")) << sentence;
  EXPECT_TRUE(with_deposed_read_under("n1", hour_ahead).sentence().ends_with("was 1 h ahead."));
}

TEST(ClockSkews, APromisedDriftIsNamedOnlyIfItWasExceeded) {
  const ScriptedCluster cluster = with_deposed_read_under("n1", R"({"clock":"mono","change":"rate","rate":0.75})");
  const auto sentence_with = [&](double drift) {
    ReportInput input = cluster.report();
    input.run.emplace().max_clock_drift = drift;
    return contradiction(input);
  };
  EXPECT_TRUE(sentence_with(0.25).ends_with("the monotonic clock of n1 ran at 75 % of its speed."));
  EXPECT_TRUE(has_words(sentence_with(0.01), "That exceeds the drift of 1 % that the system assumes"));
}

TEST(ClockSkews, OfBothClocksNeitherAccuseNorExcuseTheLease) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).skew("start-clock", "n1", hour_back);
  cluster.skew("start-clock", "n1", R"({"clock":"mono","change":"rate","rate":0.2})");
  cluster.elect("n2", 2, {"n3"}).write("n2", 2).read("n1", 1);
  ReportInput input = cluster.report();
  input.run.emplace().max_clock_drift = 0.01;
  const std::string advice = outcome_of(input).findings.at(0).advice;
  EXPECT_TRUE(has_words(advice, "nemesis.clock.clock=wall")) << advice;
  EXPECT_FALSE(has_words(advice, "need not be a bug")) << advice;
}

Causes leading_causes(const ScriptedCluster& cluster) {
  ReportInput input = cluster.report();
  input.observed = node_findings(*input.history);
  Causes leading;
  for (const Finding& finding : read_findings(render_verdict_json(input))) {
    if (finding.symptom_of.empty()) leading.push_back(finding.detector);
  }
  return leading;
}

SystemEvent other_digest(const char* node) {
  return {.kind = SystemEvent::Kind::diverged, .nodes = {"n1", node}, .what = "different digests"};
}

TEST(Symptoms, AreOneFindingOnlyInOneEpisodeAndOnOneNode) {
  const auto with_wrong_read = [] { return ScriptedCluster().begin_episode().read("n2", 9); };
  const Causes both{"never-written", "diverged"};
  EXPECT_EQ(leading_causes(with_wrong_read().observe(other_digest("n2"))), Causes{"diverged"});
  EXPECT_EQ(leading_causes(with_wrong_read().observe(other_digest("n3"))), Causes{"diverged"});
  EXPECT_EQ(leading_causes(with_wrong_read().ask("n1", "write", 1, EventType::fail).read("n2", 1)).size(), 1U);
  EXPECT_EQ(leading_causes(with_wrong_read().ask("n1", "write", 1, EventType::fail).read("n3", 1)).size(), 2U);
  EXPECT_EQ(leading_causes(with_wrong_read().begin_episode().wait().observe(other_digest("n2"))), both);
  EXPECT_EQ(leading_causes(ScriptedCluster().read("n2", 9).observe(other_digest("n2"))), both);
}

TEST(Symptoms, NeitherAStallNorACrashHidesAnotherKindOfFailure) {
  using Kind = SystemEvent::Kind;
  ScriptedCluster cluster;
  cluster.begin_episode().read("n2", 9).observe(
      {.kind = Kind::stalled, .nodes = {"n2"}, .what = "failover", .cause = "no failover"});
  cluster.observe({.kind = Kind::stalled, .nodes = {"n2"}, .what = "writes"});
  for (const char* cause : {"one", "two"}) cluster.observe({.kind = Kind::exited, .nodes = {"n3"}, .cause = cause});
  EXPECT_EQ(leading_causes(cluster), (Causes{"never-written", "stalled", "crashed", "crashed"}));
}

TEST(AnomalyCause, AReadThatIsBarelyStaleIsToldWithTheClearestOne) {
  ScriptedCluster cluster = with_deposed_read();
  EXPECT_FALSE(has_words(cluster.sentence(), "Another read"));
  EXPECT_TRUE(has_words(cluster.wait().read("n1", 1).sentence(), "into the run, is stale by 3")) << cluster.sentence();
}

TEST(AnomalyCause, AnInversionIsNotCalledStaleAndGivesWayToAReadThatIs) {
  for (const bool has_probe : {false, true}) {
    ScriptedCluster cluster("register", has_probe);
    cluster.write("n1", 1).ask("n1", "write", 2, EventType::info).read("n1", 2).read("n2", 1);
    EXPECT_EQ(cluster.report().verdict.value().anomalies.at(0).name, "inversion");

    cluster.use_key("y").write("n1", 1).write("n1", 2).read("n2", 1);
    const std::vector<Anomaly> anomalies = cluster.report().verdict.value().anomalies;
    EXPECT_EQ(anomalies.at(0).key, Value("y"));
    EXPECT_EQ(anomalies.at(0).name, "stale-read");
    EXPECT_EQ(anomalies.at(1).name, "inversion");
    EXPECT_EQ(cluster.causes(), Causes{has_probe ? "follower" : "stale-read"});
  }
}

TEST(AnomalyCause, AHealthyFailoverHasNone) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).elect("n2", 2, {"n3"}).write("n2", 2).restart({"n1"}, 2).read_everywhere(2);
  EXPECT_EQ(cluster.causes(), Causes());
}

TEST(AnomalyCause, AWriteThatComesBackForGoodWasAppliedTwice) {
  ScriptedCluster cluster;
  cluster.ask("n2", "write", 1, EventType::info).read("n1", 1).write("n1", 2).read("n1", 2).read("n2", 1);
  EXPECT_EQ(cluster.causes(), Causes{"applied-twice"});
  EXPECT_EQ(cluster.read("n1", 2).causes(), Causes{"follower"});
}

TEST(AnomalyCause, AnEarlierFailedWriteExplainsAReadBetterThanALaterWrite) {
  EXPECT_EQ(ScriptedCluster().ask("n1", "write", 1, EventType::fail).read("n1", 1).write("n1", 1).causes(),
            Causes{"failed-write"});
  EXPECT_EQ(ScriptedCluster().read("n1", 1).ask("n1", "write", 1, EventType::fail).write("n1", 1).causes(),
            Causes{"future-read"});
}

TEST(AnomalyCause, AnElectionAfterTheAnswerOfARestartedNodeIsNotItsCause) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).write("n1", 2).restart({"n1", "n2"}, 1).read("n2", 1);
  cluster.status("n3", "candidate", 2).status("n3", "leader", 2);
  EXPECT_EQ(cluster.read_everywhere(2).causes(), Causes{"restarted"});
}

TEST(AnomalyCause, TheEarliestWrongAnswerIsShownAndALaterPowerLossIsNotBlamed) {
  ScriptedCluster cluster = with_deposed_read();
  const Instant first = cluster.now();
  EXPECT_EQ(cluster.causes(), Causes{"deposed-leader"}) << "also if the run stops here";
  cluster.wait().restart({"n2", "n3"}, 2, "lose_unsynced").read("n1", 1).write("n2", 3).read_everywhere(3);
  const ReportInput input = cluster.report();
  const Finding finding = outcome_of(input).findings.at(0);
  EXPECT_EQ(cluster.causes(), Causes{"deposed-leader"});
  EXPECT_EQ(finding.time, first);
  EXPECT_EQ(finding.nodes, Causes{"n1"});
  EXPECT_EQ(leading_anomaly(input)->core, (std::vector<OperationIndex>{0, 1, 2}));
  EXPECT_TRUE(finding.sentence.starts_with("n1 answered as a deposed leader; n2 was elected in its place."))
      << finding.sentence;
  EXPECT_FALSE(has_words(render_markdown(input), "lost"));
}

TEST(AnomalyCause, EachBugOnOneKeyIsAFindingOfItsOwn) {
  ScriptedCluster cluster = with_deposed_read();
  cluster.restart({"n3"}, 2).read("n3", 1).status("n1", "follower", 2).read_everywhere(2).wait();
  cluster.write("n2", 3).read("n3", 2).read_everywhere(3).wait();
  cluster.write("n2", 4).read("n2", 3).read_everywhere(4).wait();
  cluster.status("n1", "leader", 3).read("n1", 3).read_everywhere(4);
  cluster.ask("n1", "write", 5, EventType::fail).read("n1", 5).read("n1", 99);
  EXPECT_EQ(cluster.causes(), (Causes{"deposed-leader", "restarted", "follower", "other", "new-leader", "failed-write",
                                      "never-written"}));
}

TEST(AnomalyCause, WithoutAProbeTheClassRemainsAndTheReportAsksForOne) {
  for (const bool has_probe : {false, true}) {
    ScriptedCluster cluster = with_deposed_read(has_probe);
    cluster.restart({"n1"}, 2).read_everywhere(2).read("n1", 99);
    EXPECT_EQ(cluster.causes(), (Causes{has_probe ? "deposed-leader" : "stale-read", "never-written"}));
    EXPECT_EQ(has_words(render_terminal(cluster.report(), {}), "status probe"), !has_probe);
  }
}

TEST(AnomalyCause, AReadOfTheGivenInitialValueIsNoFinding) {
  ScriptedCluster cluster;
  cluster.read("n1", 0).write("n1", 1).read("n2", 0).read_everywhere(1);
  EXPECT_EQ(cluster.causes({.initial = 0}), Causes{"follower"});
}

TEST(AnomalyCause, IsTheSameForRepeatedValuesDeletesAppendsAndSets) {
  struct Case {
    const char *model, *first, *second;
    Value first_input, second_input, before, after;
  };
  const Value one = Value::list({1}), both = Value::list({1, 2});
  const Case cases[] = {
      {"cas-register", "write", "cas", 1, both, 1, 2},      {"register", "write", "delete", 1, {}, 1, {}},
      {"kv", "put", "append", "1,", "11,", "1,", "1,11,"},  {"kv", "append", "delete", "1,", {}, "1,", ""},
      {"append-list", "append", "append", 1, 2, one, both}, {"set", "add", "add", 1, 2, one, both},
      {"set", "add", "remove", 1, 1, one, Value::list({})}};
  for (const Case& c : cases) {
    ScriptedCluster cluster(c.model);
    if (c.first == std::string("write")) cluster.write("n1", 1).write("n1", 2);
    cluster.ask("n1", c.first, c.first_input).elect("n2", 2, {"n3"}).ask("n2", c.second, c.second_input);
    cluster.read("n1", c.before).read_everywhere(c.after).wait();
    cluster.restart({"n3"}, 2).read("n3", c.before).read_everywhere(c.after);
    EXPECT_EQ(cluster.causes(), (Causes{"deposed-leader", "restarted"})) << c.model << " " << c.second;
  }
}

TEST(AnomalyCause, AnAppendThatIsShownTwiceWasAppliedTwice) {
  ScriptedCluster cluster("kv");
  cluster.ask("n1", "append", "2,").ask("n1", "append", "12,").read("n2", "2,").read("n1", "2,12,");
  EXPECT_EQ(cluster.causes(), Causes{"follower"});
  EXPECT_EQ(cluster.read("n1", "2,12,2,").causes(), (Causes{"follower", "applied-twice"}));
}

TEST(AnomalyCause, ATextOfRefusedAppendsIsAFailedWrite) {
  ScriptedCluster cluster("kv");
  cluster.ask("n1", "append", "1,", EventType::fail).ask("n1", "append", "2,", EventType::fail);
  EXPECT_EQ(cluster.read("n2", "1,2,").causes(), Causes{"failed-write"});
}

TEST(AnomalyCause, AStaleReadOfANewLeaderIsNotBlamedOnTheWriter) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).write("n1", 2).wait().status("n2", "leader", 2).read("n2", 1).write("n2", 3);
  EXPECT_EQ(cluster.read_everywhere(3).causes(), Causes{"new-leader"});
}

TEST(AnomalyCause, ALeaderBelowATermThatHadCommittedShowsAForgottenTerm) {
  ScriptedCluster cluster;
  for (const std::int64_t commit : {10, 20})
    cluster.wait().observe(
        {.kind = SystemEvent::Kind::status, .nodes = {"n2"}, .status = {"leader", 5, commit}, .start = 1});
  cluster.write("n2", 1).write("n2", 2).restart({"n3"}, 1).elect("n3", 2, {}).read("n3", 1).read("n2", 2);
  EXPECT_EQ(cluster.causes(), Causes{"amnesia"});
}

TEST(LostWrite, NeedsAMajorityThatIsUpToDateAndNoLaterSighting) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).write("n1", 2).elect("n2", 2, {"n1", "n3"});
  EXPECT_EQ(ScriptedCluster(cluster).read_everywhere(1).write("n2", 3).causes(), Causes{"outgoing-writer"});
  EXPECT_EQ(ScriptedCluster(cluster).read("n2", 1).causes(), Causes{"lost-write: outgoing-writer"}) << "by the leader";
  EXPECT_EQ(cluster.read("n3", 1).causes(), Causes{"outgoing-writer"});
  EXPECT_EQ(cluster.read("n1", 1).causes(), Causes{"lost-write: outgoing-writer"});
  EXPECT_EQ(cluster.read("n2", 2).causes(), Causes{"follower"});
}

TEST(LostWrite, HasOneCauseWhetherTheLeaderOrAFollowerIsAskedFirst) {
  for (const char* first : {"n1", "n2"}) {
    ScriptedCluster cluster;
    cluster.write("n1", 1).write("n1", 2).read(first, 1).read_everywhere(1);
    EXPECT_EQ(cluster.causes(), Causes{"lost-write: other"}) << first;
    EXPECT_FALSE(has_words(cluster.sentence(), "follower")) << first;
  }
}

TEST(LostWrite, HasTheSameCauseIfACasIsFirstToMissIt) {
  ScriptedCluster cluster("cas-register");
  cluster.write("n1", 1).write("n1", 2).ask("n2", "cas", Value::list({1, 3}));
  EXPECT_EQ(cluster.read_everywhere(1).causes(), Causes{"lost-write: other"});
}

TEST(LostWrite, ThatIsOverwrittenBeforeItIsProvedBelongsToTheProvedOne) {
  for (const char* asked : {"n1", "n2"}) {
    ScriptedCluster cluster;
    cluster.write("n1", 1).write("n1", 2).read(asked, 1).write("n1", 3).read_everywhere(3).wait();
    EXPECT_EQ(cluster.causes(), Causes{asked == std::string("n1") ? "other" : "follower"});
    cluster.write("n1", 4).read_everywhere(3);
    EXPECT_EQ(cluster.causes(), Causes{"lost-write: other"}) << asked;
    EXPECT_TRUE(cluster.sentence().starts_with("Acknowledged write 4 is gone.")) << cluster.sentence();
  }
}

TEST(LostWrite, IsBlamedOnAnUpgradeUnlessThatOnlyEndedTheTermOfItsWriter) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).write("n1", 2);
  EXPECT_EQ(ScriptedCluster(cluster).upgrade("n2").elect("n2", 2, {"n1", "n3"}).read_everywhere(1).causes(),
            Causes{"lost-write: upgraded"});
  EXPECT_EQ(cluster.upgrade("n1").elect("n2", 2, {"n1", "n3"}).read_everywhere(1).causes(),
            Causes{"lost-write: outgoing-writer"});
}

TEST(LostWrite, OfEachOutgoingLeaderIsOneFindingIfOnlyTheLastIsProved) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).write("n1", 2).elect("n2", 2, {"n1", "n3"}).read("n3", 1).write("n2", 3).read_everywhere(3);
  cluster.write("n2", 4).elect("n3", 3, {"n1", "n2"}).read_everywhere(3);
  EXPECT_EQ(cluster.causes(), Causes{"lost-write: outgoing-writer"});
}

TEST(LostWrite, HidesNoMissOfAWriteThatComesBackOrOfAnotherCircumstance) {
  ScriptedCluster lagging, deposed = with_deposed_read();
  lagging.write("n1", 1).write("n1", 2).read("n2", 1).read_everywhere(2).wait();
  EXPECT_EQ(lagging.write("n1", 3).read_everywhere(2).causes(), (Causes{"follower", "lost-write: other"}));
  deposed.status("n1", "follower", 2).write("n2", 3).read_everywhere(3).wait();
  EXPECT_EQ(deposed.write("n2", 4).read_everywhere(3).causes(), (Causes{"deposed-leader", "lost-write: other"}));
}

TEST(LostWrite, IsNotProvedByFinalReadsWhileAnotherShowsALaterWrite) {
  ScriptedCluster cluster("register", false);
  cluster.write("n1", 1).write("n1", 2).read("n2", 1).write("n1", 3).read("n2", 1).read("n3", 1).read("n1", 3);
  EXPECT_EQ(cluster.causes(), Causes{"stale-read"});
}

TEST(LostWrite, IsBlamedOnAPowerLossOnlyWithAmnesia) {
  ScriptedCluster majority, minority;
  majority.write("n1", 1).write("n1", 2).read("n1", 2).restart({"n1", "n2"}, 1, "lose_unsynced");
  EXPECT_EQ(majority.elect("n2", 2, {"n1", "n3"}).read_everywhere(1).causes(), Causes{"lost-write: amnesia"});
  EXPECT_TRUE(majority.sentence().starts_with("Acknowledged write 2 is gone after n1 and n2 lost power."));
  minority.write("n1", 1).write("n1", 2).restart({"n1"}, 1, "lose_unsynced");
  EXPECT_EQ(minority.elect("n2", 2, {"n1", "n3"}).read_everywhere(1).causes(), Causes{"lost-write: outgoing-writer"});
  EXPECT_FALSE(has_words(minority.sentence(), "power"));
}

Value undone_rename() { return Value::map({{"undone", "“rename a to b”"}, {"undone_entries", 1}}); }

TEST(LostWrite, IsExplainedByThePowerLossOfTheNodeThatAnsweredOrOfItsLeader) {
  for (const auto& [has_probe, reader] : {std::pair(true, "n2"), {true, "n3"}, {false, "n2"}}) {
    for (const bool was_read_elsewhere : {false, true}) {
      ScriptedCluster cluster("register", has_probe);
      cluster.write("n1", 1).write("n1", 2).restart({"n2"}, 1, "lose_unsynced", undone_rename()).wait();
      if (was_read_elsewhere) cluster.read("n1", 2);
      cluster.restart({"n1"}, 1).elect("n2", 2, {"n1", "n3"}).read(reader, 1).read_everywhere(1);
      EXPECT_EQ(cluster.causes(), Causes{has_probe ? "lost-write: amnesia" : "lost-write"});
      EXPECT_TRUE(has_words(cluster.sentence(),
                            "gone after n2 lost power, which undid the unsynced file calls “rename a to b”."))
          << cluster.sentence();
      EXPECT_FALSE(has_words(cluster.sentence(), "majority"));
    }
  }
}

TEST(StaleRead, HasAPowerLossBetweenTheWriteAndTheReadOnlyIfTheTimesShowThat) {
  for (const bool is_set_before_write : {false, true}) {
    ScriptedCluster cluster;
    if (is_set_before_write) cluster.crash_point("start-crash_point", "n2");
    cluster.write("n1", 1).write("n1", 2);
    if (!is_set_before_write) cluster.crash_point("start-crash_point", "n2");
    cluster.crash_point("stop-crash_point", "n2").read("n2", 1).read("n1", 2);
    EXPECT_EQ(has_words(cluster.sentence(), "Between the write and the read n2 lost power"), !is_set_before_write);
  }
}

TEST(LostWrite, IsNotBlamedOnAPowerLossThatItSurvivedOrOnAnotherNode) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).write("n1", 2).restart({"n2"}, 1, "lose_unsynced", undone_rename());
  cluster.elect("n2", 2, {"n1", "n3"}).read("n2", 2).restart({"n1"}, 2).wait().read("n2", 1).read_everywhere(1);
  EXPECT_TRUE(cluster.sentence().starts_with("Acknowledged write 2 is gone. ")) << cluster.sentence();
}

TEST(LostWrite, IsNotBlamedOnTheEndOfItsTermIfALaterWriteSurvivedThat) {
  ScriptedCluster cluster;
  cluster.write("n1", 1).write("n1", 2).use_key("y").write("n1", 3).restart({"n1"}, 1).elect("n2", 2, {"n1", "n3"});
  cluster.read("n2", 3).use_key("x").read("n2", 1).read_everywhere(1);
  EXPECT_EQ(cluster.causes(), Causes{"lost-write: other"});
  EXPECT_FALSE(has_words(cluster.sentence(), "killed"));
}

TEST(LostWrite, OfASingleServerIsProvedByOneReadAfterItsCrash) {
  ScriptedCluster server("register", false);
  server.write("n1", 1).write("n1", 2).restart({"n1"}, 1, "lose_unsynced").read("n1", 1);
  EXPECT_EQ(ScriptedCluster(server).read("n1", 2).causes(), Causes{"stale-read"});
  EXPECT_EQ(server.write("n1", 3).causes(), Causes{"lost-write"});
}

TEST(LostWrite, AndAForgottenTermHideNoLaterBugOnTheSameSet) {
  ScriptedCluster cluster("set");
  cluster.ask("n1", "add", 1).restart({"n1"}, 0).elect("n2", 2, {"n1", "n3"}).read_everywhere(Value::list({})).wait();
  cluster.ask("n2", "add", 2).read("n3", Value::list({})).read_everywhere(Value::list({2}));
  EXPECT_EQ(cluster.causes(), (Causes{"lost-write: amnesia", "follower"}));
}

TEST(AnomalyCause, MentionsACrashOnlyIfThatCameBefore) {
  ScriptedCluster cluster = with_deposed_read();
  cluster.observe({.nodes = {"n3"}, .what = "exited with status 1"}).read("n2", 99);
  const std::vector<Finding> found = outcome_of(cluster.report()).findings;
  EXPECT_FALSE(has_words(found.at(0).sentence, "crash"));
  EXPECT_TRUE(has_words(found.at(1).sentence, "seen together with an earlier crash of n3"));
}

TEST(ReportFocus, LeadsEveryFormatWhileAllFindingsStayListed) {
  ScriptedCluster cluster = with_deposed_read();
  ReportInput input = cluster.read("n2", 99).report();
  input.minimal_path = "minimal.jsonl";
  input.observed.push_back({.detector = "crashed",
                            .sentence = "n3 aborted.",
                            .signature = "signal 6",
                            .cause = "assertion in apply",
                            .stack = {"innermost frame"},
                            .consequences = {"n3 did not restart."}});
  const std::map<std::string, std::string> words{{"deposed-leader", "as a deposed leader"},
                                                 {"never-written", "ever wrote 99"},
                                                 {"assertion in apply", "n3 aborted"}};
  for (const auto& [cause, leading] : words) {
    input.focus = cause;
    const std::string json = render_verdict_json(input), page = render_html(input);
    EXPECT_EQ(parse_json(json).value().get("findings").as_list()[0].get("cause"), Value(cause));
    const std::vector texts{json, render_terminal(input, {}), render_markdown(input), render_junit(input)};
    for (const std::string& text : texts)
      EXPECT_TRUE(has_words(text, "innermost frame") && has_words(text, "n3 did not restart")) << text;
    for (const std::string& text : {texts[0], texts[1], texts[2], texts[3], page, render_annotations(input)}) {
      for (const auto& [other, its_words] : words) {
        EXPECT_TRUE(has_words(text, its_words)) << cause << " hides " << other;
        EXPECT_LE(text.find(leading), text.find(its_words)) << cause << " follows " << other;
      }
    }
    const bool is_of_history = cause != "assertion in apply";
    EXPECT_EQ(has_words(page, "minimal.jsonl"), is_of_history);
    EXPECT_EQ(leading_anomaly(input) != nullptr && has_words(leading_anomaly(input)->sentence, leading), is_of_history);
    EXPECT_TRUE(has_words(render_junit(input), R"(tests="3" failures="3")"));
  }
}

}  // namespace
}  // namespace faultline
