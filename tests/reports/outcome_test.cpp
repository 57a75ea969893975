// The one outcome of a run, and what it calls lost.
#include <faultline/checker.hpp>

#include <gtest/gtest.h>

#include "reports/causes.hpp"
#include "reports/identity.hpp"
#include "reports/outcome.hpp"
#include "samples.hpp"
#include "tests/support/stored_verdict.hpp"

namespace faultline {
namespace {

TEST(RunOutcome, ComesBackFromVerdictJsonWithItsExitCodeAndFindings) {
  std::vector<samples::Sample> all = samples::all();
  for (const char* name : {"crashed", "invariant", "inconclusive"}) all.push_back(samples::failed_node(name));
  std::set<int> codes;
  for (const samples::Sample& sample : all) {
    const RunOutcome written = outcome_of(sample.input), read = read_outcome(render_verdict_json(sample.input));
    codes.insert(exit_code(written));
    EXPECT_EQ(exit_code(read), exit_code(written)) << sample.name;
    EXPECT_EQ(read.history_verdict, written.history_verdict) << sample.name;
    EXPECT_EQ(std::ranges::find_first_of(read.findings, written.findings, same_finding) != read.findings.end(),
              !written.findings.empty())
        << sample.name;
  }
  EXPECT_EQ(codes, (std::set{0, 1, 2, 3, 130}));
  EXPECT_EQ(exit_code(read_outcome("{")), 3);
}

// Operations that follow each other on one key, each of a new client; "start-…" and "stop-…" are faults of n1.
Anomaly first_anomaly_of(const char* model, const std::vector<std::pair<std::string, Value>>& steps) {
  History history;
  Process client = 0;
  for (const auto& [f, value] : steps) {
    const bool is_fault = f.find('-') != std::string::npos;
    Event event{.process = is_fault ? nemesis_process : client++, .f = f};
    const Value said =
        is_fault ? Value::map({{"kind", f.substr(f.find('-') + 1)}, {"nodes", Value::list({"n1"})}}) : value;
    if (f != "read" && f != "get") event.value = said;
    EXPECT_TRUE(history.append(event).ok());
    event.type = is_fault ? EventType::info : EventType::ok;
    event.value = said;
    EXPECT_TRUE(history.append(event).ok());
  }
  Verdict verdict = check(history, model).value();
  name_lost_data(history, verdict, {});
  return verdict.anomalies.at(0);
}

TEST(LostData, AnElementIsGoneOnlyIfAFinalReadSaysSo) {
  std::vector<std::pair<std::string, Value>> steps{
      {"add", 12}, {"start-kill", {}}, {"read", Value::list({})}, {"stop-kill", {}}};
  const auto says = [&](const char* words) {
    return first_anomaly_of("set", steps).sentence.find(words) != std::string::npos;
  };
  EXPECT_FALSE(says("is gone"));
  steps.emplace_back("read", Value::list({}));
  EXPECT_TRUE(says("Acknowledged add 12 is gone"));
  steps.emplace_back("read", Value::list({12}));
  EXPECT_FALSE(says("is gone"));
  EXPECT_TRUE(says("it was stale"));
}

TEST(LostData, AWriteThatTheFinalReadsMissAfterAFailoverIsLostNotStale) {
  std::vector<std::pair<std::string, Value>> steps{{"write", 1}, {"start-pause", {}}, {"write", 2}, {"read", 2},
                                                   {"read", 1},  {"stop-pause", {}},  {"read", 1}};
  EXPECT_EQ(first_anomaly_of("register", steps).name, "stale-read") << "one replica may lag";
  steps.emplace_back("read", 1);
  EXPECT_EQ(first_anomaly_of("register", steps).name, "lost-write");
  steps.emplace_back("read", 2);
  EXPECT_EQ(first_anomaly_of("register", steps).name, "stale-read");
}

TEST(LostData, ALongerTokenIsNoSightingOfAShorterOne) {
  const Anomaly anomaly = first_anomaly_of(
      "kv", {{"append", "2,"}, {"start-kill", {}}, {"stop-kill", {}}, {"get", ""}, {"append", "12,"}, {"get", "12,"}});
  EXPECT_NE(anomaly.sentence.find("is gone"), std::string::npos) << anomaly.sentence;
}

}  // namespace
}  // namespace faultline
