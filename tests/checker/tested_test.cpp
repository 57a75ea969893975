// A history is valid only if one of its answers could have been a violation.
#include <gtest/gtest.h>

#include <faultline/checker.hpp>

#include <fmt/format.h>

#include "checker/verdict_worth.hpp"

namespace faultline::tested {
namespace {

Value pair(Value a, Value b) { return Value::list({std::move(a), std::move(b)}); }

Verdict judged(const History& h, std::string_view model, CheckOptions options = {}) {
  auto verdict = check(h, model, options);
  EXPECT_TRUE(verdict.ok()) << verdict.error().to_string();
  return verdict.ok() ? std::move(verdict).value() : Verdict{};
}

void expect_untested(const History& h, std::string_view model, std::string_view reason, CheckOptions options = {}) {
  const Verdict verdict = judged(h, model, options);
  EXPECT_EQ(verdict.kind, VerdictKind::unknown) << model;
  EXPECT_TRUE(untested(verdict));
  EXPECT_EQ(verdict.reason, fmt::format("Nothing was tested: {}.", reason));
}
void expect_valid(const History& h, std::string_view model, CheckOptions options = {}) {
  const Verdict verdict = judged(h, model, options);
  EXPECT_EQ(verdict.kind, VerdictKind::valid) << model << ": " << verdict.reason;
  EXPECT_FALSE(untested(verdict));
}

// One operation that is over before the next.
struct Script {
  History h;
  Process process = 0;
  Script& ok(std::string_view f, Value input = {}, Value output = {}, Value key = {}) {
    h.ok(h.invoke(process++, f, std::move(input), std::move(key)), std::move(output));
    return *this;
  }
  Script& fail(std::string_view f, Value input, Value error) {
    h.fail(h.invoke(process++, f, std::move(input)), std::move(error));
    return *this;
  }
  Script& info(std::string_view f, Value input, Value error = {}) {
    h.info(h.invoke(process++, f, std::move(input)), std::move(error));
    return *this;
  }
};

TEST(Tested, WritesThatWereAllRefusedShowNothingHoweverOftenNilIsRead) {
  Script script;
  for (int i = 0; i < 20; ++i) script.info("write", i, "database space exceeded").ok("read");
  script.fail("write", 99, "too many requests");
  expect_untested(script.h, "register",
                  "no write succeeded: database space exceeded, 20 times; too many requests, once");
}

TEST(Tested, OnlyFailuresOrTimeoutsShowNothing) {
  expect_untested(Script().fail("write", 1, "unavailable").h, "register",
                  "the only operation did not succeed: unavailable, once");
  Script silent;
  silent.info("read", {}).info("write", 1);
  silent.h.invoke(9, "write", 2);
  expect_untested(silent.h, "register", "none of the 3 operations succeeded: no answer, 3 times");
  Script refused;
  refused.fail("acquire", {}, {}).fail("acquire", {}, {});
  expect_untested(refused.h, "mutex", "none of the 2 operations succeeded: no reason given, 2 times");
}

TEST(Tested, AtMostThreeErrorsAreNamedTheMostFrequentFirst) {
  Script script;
  for (const char* error : {"a", "b", "b", "c", "c", "c", "d", "e"}) script.fail("write", 1, error);
  expect_untested(script.h, "register",
                  "none of the 8 operations succeeded: c, 3 times; b, 2 times; a, once; and 2 more");
}

TEST(Tested, ChangesThatNobodyLookedAtShowNothing) {
  expect_untested(Script().ok("write", 1).ok("write", 2).h, "register",
                  "no operation observed a change made by another");
  expect_untested(Script().ok("add", 1).fail("read", {}, "timeout").h, "set", "no read succeeded: timeout, once");
  expect_untested(Script().ok("enqueue", 1).h, "fifo-queue", "no operation observed a change made by another");
}

TEST(Tested, ReadsOfTheBeginningAloneShowNothing) {
  const std::string reason = "nothing changed the object, and every answer showed its initial state";
  expect_untested(Script().ok("read").ok("read").h, "register", reason);
  expect_untested(Script().ok("read", {}, 5).h, "register", reason, {.initial = 5});
  expect_untested(Script().ok("dequeue").h, "fifo-queue", reason);
  expect_untested(Script().ok("read", {}, 0).h, "counter", reason);
  expect_untested(Script().ok("contains", 3, false).ok("contains", 4, false).h, "set", reason);
}

TEST(Tested, AReadMustComeAfterAChangeOrBesideItAndOnTheSameKey) {
  expect_valid(Script().ok("write", 1).ok("read", {}, 1).h, "register");
  expect_untested(Script().ok("read").ok("write", 1).h, "register",
                  "no successful read came after a successful write on the same key");
  expect_untested(Script().ok("write", 1, {}, "x").ok("read", {}, {}, "y").h, "register",
                  "no successful read came after a successful write on the same key");
  for (const bool write_first : {true, false}) {  // both at once, in either order
    History h;
    const auto a = h.invoke(0, write_first ? "write" : "read", write_first ? Value(1) : Value());
    const auto b = h.invoke(1, write_first ? "read" : "write", write_first ? Value() : Value(1));
    h.ok(write_first ? b : a);
    h.ok(write_first ? a : b);
    expect_valid(h, "register");
  }
}

TEST(Tested, AnAnswerThatOnlyAChangeExplainsIsEnough) {
  expect_valid(Script().info("write", 1, "timeout").ok("read", {}, 1).h, "register");
  expect_valid(Script().info("enqueue", 1).ok("dequeue", {}, 1).h, "fifo-queue");
  expect_valid(Script().info("acquire", {}).ok("release").h, "mutex");
  expect_valid(Script().info("append", "a").ok("get", {}, "a").h, "kv");
}

TEST(Tested, WhatAsksAndChangesAtOnceIsEnoughByItself) {
  expect_valid(Script().ok("cas", pair(0, 1)).h, "cas-register", {.initial = 0});
  expect_valid(Script().ok("acquire").fail("acquire", {}, "held").h, "mutex");
  expect_valid(Script().ok("generate", {}, 7).h, "unique-ids");
  expect_valid(Script().ok("acquire", {}, 3).h, "fencing");
  // One that changes nothing is a read.
  expect_untested(Script().ok("cas", pair(0, 0)).h, "cas-register",
                  "nothing changed the object, and every answer showed its initial state", {.initial = 0});
}

TEST(Tested, ACasThatWasRefusedBecauseOfTheValueIsAnAnswer) {
  Script script;
  script.ok("write", 1).fail("cas", pair(2, 3), "precondition-failed");
  expect_valid(script.h, "cas-register");
  Script other;
  other.ok("write", 1).fail("cas", pair(2, 3), "unavailable");
  expect_untested(other.h, "cas-register", "no cas succeeded: unavailable, once");
  Script alone;
  alone.fail("cas", pair(2, 3), "precondition-failed").ok("read");
  expect_untested(alone.h, "cas-register", "no cas succeeded: precondition-failed, once");
}

TEST(Tested, ReadsThatMatchAnythingShowNothing) {
  expect_untested(Script().ok("write", 1).ok("read").h, "register",
                  "every answer was nil, which stands for any value here", {.nil_read = NilRead::unknown});
}

TEST(Tested, AHistoryOfNotesAloneIsNothingToJudge) {
  History h;
  ASSERT_TRUE(h.append({.type = EventType::info, .process = -1, .f = "start-kill", .extra = {}}).ok());
  const Verdict verdict = judged(h, "register");
  EXPECT_EQ(verdict.kind, VerdictKind::unknown);
  EXPECT_EQ(verdict.reason, "Nothing to check: the history holds no client operations.");
}

TEST(Tested, AViolationOutranksEverything) {
  EXPECT_EQ(judged(Script().ok("read", {}, 1).h, "register").kind, VerdictKind::invalid);
  EXPECT_EQ(judged(Script().fail("write", 1, "no").ok("read", {}, 1).h, "register").kind, VerdictKind::invalid);
}

// A model of one's own says nothing of its functions: what they do at first decides.
struct Maximum {
  using State = std::int64_t;
  State init() const { return 0; }
  std::optional<State> step(const State& state, const Call& call) const {
    if (call.f == "raise") return std::max(state, call.input.as_integer());
    if (call.result_known && call.output != Value(state)) return std::nullopt;
    return state;
  }
  bool equal(const State& a, const State& b) const { return a == b; }
};

TEST(Tested, ModelsOfOnesOwnAreHeldToTheSameRule) {
  EXPECT_EQ(check_linearizable(Maximum{}, Script().ok("raise", 5).ok("get", {}, 5).h).kind, VerdictKind::valid);
  EXPECT_TRUE(untested(check_linearizable(Maximum{}, Script().ok("raise", 5).h)));
  EXPECT_TRUE(untested(check_linearizable(Maximum{}, Script().fail("raise", 5, "no").ok("get", {}, 0).h)));
}

TEST(Tested, TheCausesOfAllFailuresCanBeAskedFor) {
  EXPECT_EQ(causes_of_failure(Script().fail("write", 1, "full").fail("write", 2, "full").ok("read").info("read", {}).h),
            "full, 2 times; no answer, once");
}

}  // namespace
}  // namespace faultline::tested
