// Transactions as people record them: preloaded keys, completions that differ from their invocations, long transactions.
#include <gtest/gtest.h>

#include <faultline/certificate.hpp>
#include <faultline/formats.hpp>

namespace faultline::test {
namespace {

struct Recorded {
  std::string_view invoked, completed = invoked;
  EventType type = EventType::ok;
  Value error = {};
};

// One after the other, by one client; steps in EDN.
History recorded(std::initializer_list<Recorded> transactions) {
  History history;
  for (const Recorded& one : transactions) {
    for (const bool ends : {false, true}) {
      const Event event{.type = ends ? one.type : EventType::invoke,
                        .f = "txn",
                        .value = parse_edn(ends ? one.completed : one.invoked).value(),
                        .line = static_cast<std::uint32_t>(history.size() + 1)};
      FL_ASSERT(history.append(ends && !one.error.is_null() ? event.with("error", one.error) : event).ok());
    }
  }
  return history;
}

Verdict verified_verdict(const History& history, const CheckOptions& options = {}) {
  Verdict verdict = check(history, "txn", options).value();
  const Verification said = verify(history, make_certificate(history, verdict, options)).value();
  EXPECT_EQ(said.outcome, Verification::Outcome::confirmed) << said.reason;
  return verdict;
}

TEST(RecordedTransactions, AReadThatLacksTheInitialValueIsAViolation) {
  const std::pair<std::string_view, std::string_view> cases[] = {{"5", "[[:w :b 1] [:r :a nil]]"},
                                                                 {"{:a 5}", "[[:w :b 1] [:r :a nil]]"},
                                                                 {"{:a [5 6]}", "[[:append :a 1] [:r :a [6 1]]]"}};
  for (const auto& [initial, steps] : cases) {
    const Verdict verdict = verified_verdict(recorded({{steps}}), {.initial = parse_edn(initial).value()});
    EXPECT_NE(verdict.reason.find("without its initial value"), std::string::npos) << verdict.reason;
    EXPECT_FALSE(verdict.anomalies.at(0).excerpt.empty());
  }
}

TEST(RecordedTransactions, NoOrderIsConfirmedInWhichNilStandsForTheInitialValue) {
  const History history = recorded({{"[[:w :b 1]]"}, {"[[:r :b 1] [:r :a nil]]"}});
  const Certificate forged = make_certificate(history, verified_verdict(history), {.initial = 5});
  EXPECT_EQ(verify(history, forged).value().outcome, Verification::Outcome::rejected);
}

TEST(RecordedTransactions, KeysThatTheInitialMapOmitsBeginEmpty) {
  const History history = recorded({{"[[:r :a 5] [:r :b nil] [:w :a 6]]"}, {"[[:r :a 6]]"}});
  EXPECT_EQ(verified_verdict(history, {.initial = Value::map({{"a", 5}})}).kind, VerdictKind::valid);
  EXPECT_EQ(check(history, "txn", {.initial = Value::map({{"a", Value::list({5})}})}).error().line, 2U);
}

TEST(RecordedTransactions, ACompletionThatDropsOrChangesAWriteIsRefusedWithItsLine) {
  for (const std::string_view completed : {"[[:r :b nil]]", "[[:w :a 3] [:w :a 2]]", "[[:w :a 2] [:w :a 1]]", "[]"})
    EXPECT_EQ(check(recorded({{"[[:w :a 1] [:w :a 2]]", completed}}), "txn").error().line, 2U) << completed;
  EXPECT_EQ(check(recorded({{"[[:w :a 1]]", "[[:w :b 1]]", EventType::info}}), "txn").error().line, 2U);
  EXPECT_EQ(check(recorded({{"[[:r :a nil]]", "[[:w :a 1]]", EventType::info}}), "multi-register").error().line, 2U);
}

TEST(RecordedTransactions, AnInfoMayListMoreOrFewerWritesThanItsInvocation) {
  for (const Recorded& timed_out : {Recorded{"[[:w :a 1]]", "[[:w :a 1] [:w :b 2]]", EventType::info},
                                    Recorded{"[[:w :a 1] [:w :b nil]]", "[[:w :a 1] [:w :b 2]]", EventType::info},
                                    Recorded{"[[:w :a 1] [:w :b 2]]", "[[:w :a 1]]", EventType::info}})
    EXPECT_EQ(verified_verdict(recorded({timed_out, {"[[:r :b 2]]"}})).kind, VerdictKind::valid) << timed_out.invoked;
}

TEST(RecordedTransactions, AReadOfOnesOwnLaterWriteBreaksWritesFollowReads) {
  const Verdict verdict =
      verified_verdict(recorded({{"[[:r :a 4]]"}, {"[[:w :a 4]]"}}), {.consistency = "writes-follow-reads"});
  EXPECT_EQ(verdict.anomalies.at(0).name, "write-behind-read");
}

TEST(RecordedTransactions, ARefutationUnderAnotherNameIsRejected) {
  const std::pair<std::string, History> cases[] = {
      {"G1a", recorded({{"[[:w :a 1]]", "[[:w :a 1]]", EventType::fail}, {"[[:r :a 1]]"}})},
      {"G1b", recorded({{"[[:w :a 1] [:w :a 2]]"}, {"[[:r :a 1]]"}})},
      {"internal", recorded({{"[[:w :a 1] [:r :a nil]]"}})},
      {"unwritten-read", recorded({{"[[:w :a 1]]"}, {"[[:r :a 2]]"}})},
      {"lost-update", recorded({{"[[:r :a nil] [:w :a 1]]"}, {"[[:r :a nil] [:w :a 2]]"}})},
      {"G-single-process", recorded({{"[[:w :a 1]]"}, {"[[:r :a nil]]"}})}};
  for (const auto& [name, history] : cases) {
    for (const auto& claimed : cases) {
      Certificate certificate = make_certificate(history, check(history, "txn").value(), {});
      Refutation& wrong = certificate.isolation->proofs.at(0).refutation.value();
      ASSERT_EQ(std::exchange(wrong.anomaly, claimed.first), name);
      EXPECT_EQ(verify(history, certificate).value().outcome == Verification::Outcome::confirmed, claimed.first == name)
          << name << " as " << claimed.first;
    }
  }
}

TEST(RecordedTransactions, HintsAreGivenOnlyIfTheyMakeTheHistoryPass) {
  const auto says = [](const History& history, std::string_view hint) {
    return verified_verdict(history).reason.find(hint) != std::string::npos;
  };
  const Recorded timed_out{"[[:w :a 1]]", "[[:w :a 1]]", EventType::fail, "connection reset"};
  EXPECT_TRUE(says(recorded({timed_out, {"[[:r :a 1]]"}}), "as info"));
  EXPECT_FALSE(says(recorded({timed_out, {"[[:r :a 1]]"}, {"[[:r :a nil]]"}}), "as info"));
  EXPECT_TRUE(says(recorded({{"[[:r :a 7] [:r :b 7]]"}}), "--initial 7"));
  EXPECT_TRUE(says(recorded({{"[[:r :a 7] [:r :b [8]]]"}}), R"(--initial '{"a":7,"b":[8]}')"));
  EXPECT_FALSE(says(recorded({{"[[:w :a 1]]"}, {"[[:r :a 7]]"}}), "--initial"));
  EXPECT_TRUE(says(recorded({{"[[:w :a 1]]"}, {R"([[:r :a "1"]])"}}), "record them alike"));
}

TEST(RecordedTransactions, ACycleOfWritesNamesTheReadThatShowsTheirOrder) {
  const History history = recorded({{"[[:append :a 1]]"}, {"[[:append :a 2]]"}, {"[[:r :a [2 1]]]"}});
  EXPECT_NE(verified_verdict(history).reason.find("line 6"), std::string::npos);
}

TEST(RecordedTransactions, ALongTransactionIsExplainedAndItsShrinkingEndsAtTheTimeLimit) {
  std::vector<Value> steps;
  for (int i = 0; i < 20'000; ++i) steps.push_back(Value::list({"w", 0, i}));
  const Value read = Value::list({Value::list({"r", 0, 7})});
  History history;
  history.ok(history.invoke(0, "txn", Value::list(steps)), Value::list(steps));
  history.ok(history.invoke(1, "txn", read), read);
  EXPECT_EQ(verified_verdict(history).anomalies.at(0).name, "G1b");
  const CheckOptions late{.time_limit = Duration(1), .elapsed = [] { return Duration(2); }};
  const CheckOptions interrupted{.cancelled = [] { return true; }};
  for (const CheckOptions& options : {late, interrupted})
    EXPECT_EQ(check(history, "txn", options).value().anomalies.at(0).doubt, "there was no time to shrink it");
}

}  // namespace
}  // namespace faultline::test
