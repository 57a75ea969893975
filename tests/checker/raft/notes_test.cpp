#include <gtest/gtest.h>

#include "history/notes/raft/raft_rules.hpp"
#include "history/notes/raft/rule_notes.hpp"

namespace faultline {
namespace {

History history_of_notes(const std::vector<Event>& notes) {
  History history;
  for (const Event& note : notes) EXPECT_TRUE(history.append(note).ok());
  return history;
}

TEST(RuleNotes, KeepEveryFieldOfTheLastViolationWithASignature) {
  constexpr auto power_loss = RuleViolation::Interruption::power_loss;
  const Event note = violation_note({.rule = "one-vote",
                                     .interruption = power_loss,
                                     .node = "n1",
                                     .time = Instant(Duration(7)),
                                     .sentence = "It voted twice.",
                                     .rows = {{"n1", "n2", "granted", "again", true, true}},
                                     .logs = {{"n1", "led term 2", {1, 2}, 4}, {"n2"}},
                                     .first_index = 3,
                                     .marked = {4},
                                     .message = "Vote\n{}",
                                     .field = "granted",
                                     .followed = {"n2 won."},
                                     .did_damage = true,
                                     .is_guess = true,
                                     .circumstance = "vote"});
  const auto stored = rule_violations(history_of_notes({violation_note({"one-vote", power_loss}), note}));
  ASSERT_EQ(stored.size(), 1U);
  EXPECT_TRUE(violation_note(stored.front()).value == note.value);
}

TEST(RuleNotes, KeepEveryFieldOfASummary) {
  const Event note = summary_note({"gRPC",
                                   9,
                                   "TLS",
                                   "[messages]",
                                   {{"one-vote", 2}},
                                   {{"one-entry", "skipped"}},
                                   {{"vote-rival", 3}},
                                   {{}, {"vote-rival"}}});
  EXPECT_TRUE(summary_note(message_summary(history_of_notes({note})).value_or(MessageSummary())).value == note.value);
}

TEST(RuleNotes, SkipWhatIsMalformed) {
  for (const Value& junk : {Value(), Value("junk"), Value(INT64_MIN), Value::list(std::vector(99, Value(true)))}) {
    Event bare = violation_note({}), filled = bare, summary = summary_note({});
    bare.value = junk;
    std::vector<Value::Entry> fields{{"rule", "one-vote"}};
    for (const char* key :
         {"interruption", "time", "rows", "logs", "marked", "followed", "guess", "checks", "suspended"})
      fields.push_back({key, junk});
    filled.value = summary.value = Value::map(fields);
    const History history = history_of_notes({bare, violation_note({"no-such-rule"}), filled, summary});
    const auto stored = rule_violations(history);
    ASSERT_EQ(stored.size(), 1U);
    EXPECT_EQ(signature_of(stored.front()), "one-vote");
    EXPECT_TRUE(stored.front().is_guess);
    EXPECT_LE(stored.front().rows.size(), 32U);
    EXPECT_TRUE(message_summary(history).value_or(MessageSummary()).checks.empty());
  }
}

}  // namespace
}  // namespace faultline
