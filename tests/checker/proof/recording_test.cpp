// What a violation owes to how it was recorded: said where it is proved, and only there.
#include <gtest/gtest.h>

#include <faultline/checker.hpp>
#include <faultline/rng.hpp>

#include "checker/explain.hpp"
#include "checker/explain/recording.hpp"
#include "support.hpp"
#include "tests/checker/histories/tiny.hpp"
#include "tests/support/cases.hpp"

namespace faultline {
namespace {

std::string sentence_of(const History& history, std::string_view model, const CheckOptions& options = {}) {
  const auto verdict = check(history, model, options);
  FL_ASSERT(verdict.ok());
  EXPECT_EQ(verdict.value().kind, VerdictKind::invalid);
  return verdict.value().anomalies.empty() ? "" : verdict.value().anomalies.front().sentence;
}

bool says(const std::string& sentence, std::string_view words) { return sentence.find(words) != std::string::npos; }

// A write of 2 that failed, then a read of it.
History read_of_failed_write(const Value& error) {
  History h;
  h.ok(h.invoke(0, "write", 1));
  h.fail(h.invoke(0, "write", 2), error);
  h.ok(h.invoke(1, "read"), 2);
  return h;
}

TEST(Recording, AWriteThatTimedOutIsToBeRecordedAsInfo) {
  const std::string sentence = sentence_of(read_of_failed_write("timeout"), "register");
  EXPECT_TRUE(says(sentence,
                   "An operation is recorded as fail (event 3), but \"timeout\" does not prove that it had no effect: "
                   "record such outcomes as info, and the history passes."))
      << sentence;
}

// A model that no catalogue has: what its calls look like is known from those it has judged.
struct Balance {
  using State = std::int64_t;
  std::int64_t init() const { return 0; }
  std::optional<std::int64_t> step(std::int64_t balance, const Call& call) const {
    if (call.f == "deposit") return balance + call.input.as_integer();
    return !call.result_known || call.output == Value(balance) ? std::optional(balance) : std::nullopt;
  }
  bool equal(std::int64_t a, std::int64_t b) const { return a == b; }
};

TEST(Recording, AFailureOfAModelOfOnesOwnIsJudgedByTheExampleOfOthers) {
  History h;
  h.ok(h.invoke(0, "deposit", 1));
  h.fail(h.invoke(0, "deposit", 4), "timeout");
  h.fail(h.invoke(0, "deposit", "all"), "timeout");  // nobody knows whether the model could take it
  h.ok(h.invoke(1, "look"), 5);
  const Verdict verdict = check_linearizable(Balance(), h);
  ASSERT_EQ(verdict.anomalies.size(), 1U);
  EXPECT_TRUE(says(verdict.reason, "An operation is recorded as fail (event 3)")) << verdict.reason;
}

TEST(Recording, AWriteThatWasRefusedIsNoExcuse) {
  for (const Value& error : {Value("disk full"), Value("connection refused"), Value(), Value(409)}) {
    const std::string sentence = sentence_of(read_of_failed_write(error), "register");
    EXPECT_FALSE(says(sentence, "info")) << sentence;
  }
}

TEST(Recording, AViolationThatRemainsIsNotExcusedByATimeout) {
  History h = read_of_failed_write("timeout");
  h.ok(h.invoke(1, "read"), 1);
  h.ok(h.invoke(2, "read"), 2);
  const std::string sentence = sentence_of(h, "register");
  EXPECT_FALSE(says(sentence, "as info")) << sentence;
}

TEST(Recording, ErrorsThatLoseTheAnswerAreKnownByWhatTheySay) {
  for (const Value& error :
       {Value("timed out"), Value::keyword("timed-out"), Value("context deadline exceeded"), Value("unexpected EOF"),
        Value("read: connection reset by peer"), Value("java.net.SocketTimeoutException"), Value(503),
        Value("etcdserver: request timed out"), Value::list({Value::keyword("unavailable"), "n1"}),
        Value::map({{"code", 14}, {"message", "UNAVAILABLE: transport is closing"}}), Value("socket hang up"),
        Value("server closed the connection unexpectedly"), Value("i/o timeout")}) {
    EXPECT_TRUE(proves_nothing(error)) << error.to_string();
  }
  for (const Value& error : {Value("precondition-failed"), Value("geofence"), Value("not found"), Value(404), Value(),
                             Value("connection refused"), Value("no space left on device"), Value("unknown key")}) {
    EXPECT_FALSE(proves_nothing(error)) << error.to_string();
  }
}

TEST(Recording, ValuesOfTwoTypesAreNamedWhereTheyWouldFit) {
  const std::pair<Value, Value> pairs[] = {{1, "1"}, {1, 1.0}, {"a", Value::keyword("a")}, {"2.0", 2}};
  for (const auto& [written, seen] : pairs) {
    History h;
    h.ok(h.invoke(0, "write", written));
    h.ok(h.invoke(1, "read"), seen);
    const std::string sentence = sentence_of(h, "register");
    const auto [first, second] = std::minmax(written, seen);
    EXPECT_TRUE(says(sentence, first.to_string() + " and " + second.to_string() + " differ by their type")) << sentence;
    EXPECT_TRUE(says(sentence, "and the history passes")) << sentence;
  }
}

TEST(Recording, ValuesOfTwoTypesThatWouldNotFitEitherAreNotNamed) {
  History h;
  h.ok(h.invoke(0, "write", 1));
  h.ok(h.invoke(0, "write", 2));
  h.ok(h.invoke(1, "read"), "1");
  const std::string sentence = sentence_of(h, "register");
  EXPECT_FALSE(says(sentence, "alike")) << sentence;
}

TEST(Recording, AnInitialValueOfAnotherTypeIsNamed) {
  History h;
  h.ok(h.invoke(0, "read"), "0");
  const std::string sentence = sentence_of(h, "register", {.initial = 0});
  EXPECT_TRUE(says(sentence, "0 and \"0\" differ by their type")) << sentence;
}

TEST(Recording, AnElementOfAnotherTypeIsNamed) {
  History h;
  h.ok(h.invoke(0, "enqueue", 7));
  h.ok(h.invoke(1, "dequeue"), "7");
  const std::string sentence = sentence_of(h, "fifo-queue");
  EXPECT_TRUE(says(sentence, "7 and \"7\" differ by their type")) << sentence;
}

TEST(Recording, AnInitialValueThatNobodyNamedIsAskedFor) {
  History h;
  h.ok(h.invoke(0, "read"), 0);
  h.ok(h.invoke(0, "write", 1));
  h.ok(h.invoke(1, "read"), 1);
  EXPECT_TRUE(says(sentence_of(h, "register"), "pass --initial 0: then the history passes."));
  h.ok(h.invoke(1, "read"), 9);
  EXPECT_FALSE(says(sentence_of(h, "register"), "--initial"));
}

TEST(Recording, AnInitialValueIsAskedForAlthoughItIsWrittenLater) {
  History h;
  h.ok(h.invoke(0, "read"), 0);
  h.ok(h.invoke(0, "write", 0));
  EXPECT_TRUE(says(sentence_of(h, "register"), "pass --initial 0: then the history passes."));
}

TEST(Recording, AHintIsTestedOnTheRefutedKeyAloneHoweverLongTheHistory) {
  History h;
  const auto add = [&h](const Value& key, const char* f, const Value& value, EventType outcome) {
    const Event call{.process = 0, .f = f, .key = key, .value = f == std::string_view("read") ? Value() : value};
    Event answer = outcome == EventType::fail ? call.with("error", "timeout") : call;
    answer.type = outcome;
    answer.value = value;
    FL_ASSERT(h.append(call).ok() && h.append(answer).ok());
  };
  add("x", "write", 2, EventType::fail);
  add("x", "read", 2, EventType::ok);
  for (std::int64_t i = 0; i < 110'000; ++i) add(i / 1000, "write", i, EventType::ok);
  EXPECT_TRUE(says(sentence_of(h, "register"), "as info, and the operations on x pass."));
}

// Every failure whose answer may have been lost, as info.
History with_lost_answers_open(const History& history) {
  History result;
  for (EventIndex i = 0; i < history.size(); ++i) {
    Event event = history.event(i);
    if (event.type == EventType::fail && proves_nothing(event.error())) event.type = EventType::info;
    FL_ASSERT(result.append(std::move(event)).ok());
  }
  return result;
}

// The dumb twin: the history is written anew and judged from the beginning.
TEST(Recording, IsSaidToMakeItLegalExactlyWhereItDoes) {
  int excused = 0, remaining = 0;
  for (const std::string_view model : model_names()) {
    for (std::uint64_t seed = 0; seed < scaled(1500U); ++seed) {
      Rng rng = Rng(seed).fork(model);
      const History history = test::tiny_history(model, rng, 6);
      if (judge(history, model).kind != VerdictKind::invalid) continue;
      const bool legal = judge(with_lost_answers_open(history), model).kind == VerdictKind::valid;
      const std::string sentence = sentence_of(history, model);
      const bool said = says(sentence, "as info, and the history passes");
      ASSERT_EQ(said, legal) << model << " seed " << seed << "\n" << test::to_text(history) << sentence;
      (legal ? excused : remaining) += 1;
    }
  }
  EXPECT_GT(excused, scaled(50));
  EXPECT_GT(remaining, scaled(500));
}

}  // namespace
}  // namespace faultline
