// Histories that keep a level by construction, afterwards and online.
#include <gtest/gtest.h>

#include <faultline/certificate.hpp>
#include <faultline/formats.hpp>
#include <faultline/rng.hpp>

#include "checker/online.hpp"
#include "database.hpp"
#include "tests/support/writers/writers.hpp"

namespace faultline::test {
namespace {

using enum DatabaseOptions::Data;
using enum DatabaseOptions::Reads;

TEST(LongTransactions, KeepTheLevelOfTheirDatabaseAndBreakTheNext) {
  for (const auto data : {lists, registers, registers_read_first}) {
    for (const auto& [reads, kept, broken] : {std::tuple{old_if_alone, "serializable", "session-serializable"},
                                              {from_snapshot, "strict-snapshot-isolation", "serializable"},
                                              {any_committed, "strict-read-committed", "read-atomic"}}) {
      SCOPED_TRACE(testing::Message() << kept << ", data " << int{data});
      const History history = database_history({.transactions = 2000, .data = data, .reads = reads});
      EXPECT_EQ(check(history, "txn", {.consistency = kept}).value().kind, VerdictKind::valid);
      const Verdict verdict = check(history, "txn", {.consistency = broken}).value();
      ASSERT_EQ(verdict.kind, VerdictKind::invalid);
      EXPECT_LE(verdict.anomalies[0].core.size(), 10U);
      EXPECT_FALSE(verdict.anomalies[0].excerpt.empty());
      EXPECT_EQ(verify(history, make_certificate(history, verdict, {})).value().outcome,
                Verification::Outcome::confirmed);
    }
  }
}

TEST(LongTransactions, AreTheSameAfterAFileOfEitherFormat) {
  for (const auto data : {lists, registers}) {
    const History history = database_history({.writes_per_key = 200, .data = data});
    const Verdict verdict = check(history, "txn").value();
    EXPECT_EQ(verdict.kind, VerdictKind::valid);
    for (const Format format : {Format::jsonl, Format::jepsen_edn}) {
      const History again = read_history(write_history(history, format).value().text).value().history;
      EXPECT_TRUE(check(again, "txn").value().isolation == verdict.isolation);
      if (format != Format::jsonl) continue;
      for (EventIndex i = 0; i < history.size(); ++i) ASSERT_EQ(again.value(i), history.value(i));
      EXPECT_EQ(verify(again, make_certificate(history, verdict, {})).value().outcome,
                Verification::Outcome::confirmed);
    }
  }
}

TEST(OnlineTransactions, RaiseNoFalseAlarmAndForgetWhatIsOver) {
  for (const auto data : {lists, registers, registers_read_first}) {
    OnlineChecker online = OnlineChecker::make("txn").value();
    Rng rng(data);
    run_database({.transactions = 4000, .writes_per_key = 200, .data = data}, [&](const Event& event) {
      EXPECT_FALSE(online.feed(event) || (rng.chance(0.02) && !online.look(event.time).empty()));
    });
    EXPECT_TRUE(online.finish().empty());
    EXPECT_EQ(online.status().operations, 4000U);
    EXPECT_LT(online.status().bytes, 300'000U);
  }
}

// Feeds one transaction for each row: the steps of its invocation, its outcome, and the steps of that.
bool is_refuted_online(std::initializer_list<std::tuple<const char*, EventType, const char*>> rows,
                       Value initial = {}) {
  OnlineChecker online = OnlineChecker::make("txn", {.initial = std::move(initial)}).value();
  bool is_refuted = false;
  Process process = 0;
  for (const auto& [invoked, outcome, completed] : rows) {
    is_refuted |= online.feed({.process = process, .f = "txn", .value = parse_edn(invoked).value()}).has_value();
    is_refuted |= online.feed({outcome, process++, "txn", {}, parse_edn(completed).value()}).has_value();
  }
  is_refuted |= !online.finish().empty();
  EXPECT_EQ(online.status().given_up, 0U) << online.status().reason;
  return is_refuted;
}

TEST(OnlineTransactions, ReadsMustBeginWithTheInitialList) {
  const auto reads = [](const char* steps) {
    return is_refuted_online(
        {{"[[:append :a 1]]", EventType::ok, "[[:append :a 1]]"}, {"[[:r :a nil]]", EventType::ok, steps}},
        parse_edn("{:a [5 6]}").value());
  };
  EXPECT_FALSE(reads("[[:r :a [5 6 1]]]"));
  EXPECT_TRUE(reads("[[:r :a [6 1]]]"));
}

TEST(OnlineTransactions, AWriteThatOnlyAnInfoListsCounts) {
  const auto then_reads = [](const char* steps) {
    return is_refuted_online({{"[]", EventType::info, "[[:append :a 1]]"},
                              {"[[:r :a nil]]", EventType::ok, "[[:r :a [1]]]"},
                              {"[[:r :a nil]]", EventType::ok, steps}});
  };
  EXPECT_FALSE(then_reads("[[:r :a [1]]]"));
  EXPECT_TRUE(then_reads("[[:r :a []]]"));
}

TEST(OnlineTransactions, AViolationIsFoundSoonAfterItHappens) {
  for (const auto data : {lists, registers_read_first}) {
    for (const auto reads : {old_if_alone, from_snapshot, any_committed}) {
      OnlineChecker online = OnlineChecker::make("txn").value();
      std::optional<OnlineViolation> found;
      run_database({.transactions = 2000, .data = data, .reads = reads, .correct_until = 1000},
                   [&](const Event& event) {
                     if (!found) found = online.feed(event);
                   });
      ASSERT_TRUE(found);
      EXPECT_TRUE(found->event > 2000 && found->event < 3200) << found->event;
    }
  }
}

}  // namespace
}  // namespace faultline::test
