// The textbook Raft's messages, written as JSON under right and wrong names, and read back by those names.
#include "adapters/features/suite/messages/confirmation.hpp"

#include <gtest/gtest.h>

#include <functional>

#include "tests/support/cases.hpp"
#include "textbook.hpp"

namespace faultline::raft_check::test {
namespace {

using Members = std::map<std::string, Value>;
// Changes the members of a message, or those of an entry, whose message is null.
using Disguise = std::function<void(Members&, const RaftMessage*)>;

class JsonInterpreter final : public Interpreter {
 public:
  explicit JsonInterpreter(Disguise disguise) : disguise_(std::move(disguise)) {}

  Sent read(RuleChecker& checker, Observation observation) override {
    if (!confirmation_) confirmation_.emplace(meanings_, checker.known());
    const wire::WireMessage message = written(observation);
    const wire::FoundFields fields = meanings_.fields_of(message);
    std::optional<RaftMessage::Kind> answers;
    if (observation.answers) answers = observation.answers->kind;
    observation.message = meanings_.interpret(message, fields, answers);
    if (!meanings_.problem().empty()) checker.note_unread(meanings_.problem());
    Sent sent = checker.read(std::move(observation));
    confirmation_->read(sent, message.name, fields);
    return sent;
  }
  void delivered(const Sent& sent) override { confirmation_->delivered(sent); }
  void finish(std::vector<RuleViolation>& violations) override {
    for (RuleViolation& violation : violations) violation.is_guess = !confirmation_->covers(violation);
    for (const RaftRuleInfo& rule : raft_rules()) {
      if (confirmation_->covers({.rule = std::string(rule.id)})) covered_.insert(rule.rule);
    }
  }
  [[nodiscard]] const std::set<RaftRule>& covered() const { return covered_; }

 private:
  using Kind = RaftMessage::Kind;

  Value value_of(Members members, const RaftMessage* message) const {
    disguise_(members, message);
    return Value::map({members.begin(), members.end()});
  }

  void write_request(Members& members, const RaftMessage& message) const {
    const LogPosition position = message.position.value_or(LogPosition());
    if (message.kind <= Kind::vote) members.insert({{"lastLogIndex", position.index}, {"lastLogTerm", position.term}});
    if (message.kind == Kind::snapshot) members["lastIncludedIndex"] = position.index;
    if (message.commit) members["leaderCommit"] = *message.commit;
    if (message.kind != Kind::append) return;
    std::vector<Value> entries;
    for (const RaftMessage::Entry& entry : message.entries) {
      const Value command = "put " + std::to_string(entry.digest);
      entries.push_back(value_of({{"term", entry.term.value_or(0)}, {"command", command}}, nullptr));
    }
    members.insert({{"prevLogIndex", position.index}, {"prevLogTerm", position.term}});
    members["entries"] = Value::list(std::move(entries));
  }

  [[nodiscard]] wire::WireMessage written(const Observation& observation) const {
    constexpr std::array names{"", "PreVote", "RequestVote", "AppendEntries", "Heartbeat", "InstallSnapshot"};
    const RaftMessage& message = observation.message;
    Members members{{"term", message.term.value_or(0)}, {"senderId", static_cast<std::int64_t>(observation.from + 1)}};
    members["type"] = std::string(names.at(static_cast<std::size_t>(message.kind))) + (message.is_reply ? "Reply" : "");
    if (!message.is_reply) write_request(members, message);
    if (message.accepts) members[message.kind <= Kind::vote ? "voteGranted" : "success"] = *message.accepts;
    if (message.match) members["matchIndex"] = *message.match;
    return {.body = value_of(std::move(members), &message)};
  }

  Disguise disguise_;
  wire::Meanings meanings_{{}};
  std::optional<wire::Confirmation> confirmation_;
  std::set<RaftRule> covered_;
};

// In each message that has both.
Disguise swapping(const std::string& one, const std::string& other) {
  return [=](Members& members, const RaftMessage*) {
    if (members.contains(one) && members.contains(other)) std::swap(members[one], members[other]);
  };
}

// Everywhere, so that a message may get a name that belongs to another.
Disguise renaming(const std::string& one, const std::string& other) {
  return [=](Members& members, const RaftMessage*) {
    auto first = members.extract(one), second = members.extract(other);
    if (!first.empty()) members[other] = first.mapped();
    if (!second.empty()) members[one] = second.mapped();
  };
}

Disguise shifting(const std::string& key, std::int64_t by) {
  return [=](Members& members, const RaftMessage*) {
    if (members.contains(key)) members[key] = members[key].as_integer() + by;
  };
}

Disguise inverting(const std::string& key) {
  return [=](Members& members, const RaftMessage*) {
    if (members.contains(key)) members[key] = !members[key].as_boolean();
  };
}

// The real field gets a name that says nothing, and its usual name goes to another value.
Disguise replacing(const std::string& key, const std::function<Value(const RaftMessage&)>& decoy) {
  return [=](Members& members, const RaftMessage* message) {
    if (message != nullptr && members.contains(key)) members["x"] = std::exchange(members[key], decoy(*message));
  };
}

std::map<std::string, Disguise> misleading_disguises() {
  std::map<std::string, Disguise> all;
  const std::vector<std::vector<std::string>> messages{
      {"term", "senderId", "lastLogIndex", "lastLogTerm"},
      {"term", "senderId", "prevLogIndex", "prevLogTerm", "leaderCommit"},
      {"term", "senderId", "matchIndex"}};
  std::set<std::string> numbers;
  for (const std::vector<std::string>& keys : messages) {
    numbers.insert(keys.begin(), keys.end());
    for (auto one = keys.begin(); one != keys.end(); ++one) {
      for (auto other = one + 1; other != keys.end(); ++other) all[*one + "_for_" + *other] = swapping(*one, *other);
    }
  }
  for (auto one = numbers.begin(); one != numbers.end(); ++one) {
    for (auto other = std::next(one); other != numbers.end(); ++other)
      all[*one + "_named_" + *other] = renaming(*one, *other);
  }
  for (const std::string key :
       {"lastLogIndex", "lastLogTerm", "prevLogIndex", "prevLogTerm", "leaderCommit", "matchIndex"}) {
    all[key + "_plus_one"] = shifting(key, 1);
    all[key + "_minus_one"] = shifting(key, -1);
  }
  for (const std::string key : {"success", "voteGranted"}) {
    all[key + "_inverted"] = inverting(key);
    all[key + "_always_true"] = replacing(key, [](const RaftMessage&) { return Value(true); });
  }
  const auto own_term = [](const RaftMessage& message) { return Value(message.term.value_or(0)); };
  all["term_is_a_version"] = replacing("term", [](const RaftMessage&) { return Value(1); });
  all["prevLogTerm_is_the_term"] = replacing("prevLogTerm", own_term);
  all["lastLogTerm_is_the_old_term"] =
      replacing("lastLogTerm", [](const RaftMessage& message) { return Value(message.term.value_or(0) - 1); });
  all["leaderCommit_is_the_last_index"] =
      replacing("leaderCommit", [](const RaftMessage& message) { return Value(message.last_index()); });
  all["leaderCommit_is_the_previous_index"] = replacing(
      "leaderCommit", [](const RaftMessage& message) { return Value(message.position.value_or(LogPosition()).index); });
  all["entry_term_is_a_type"] = [](Members& members, const RaftMessage* message) {
    if (message == nullptr) members["epoch"] = std::exchange(members["term"], 1);
  };
  all["pre_votes_look_like_votes"] = [](Members& members, const RaftMessage* message) {
    if (message == nullptr || message->kind > RaftMessage::Kind::vote) return;
    members["type"] = message->is_reply ? "RequestVoteReply" : "RequestVote";
    if (!message->is_reply) members["phase"] = static_cast<int>(message->kind);
  };
  return all;
}

class MisleadingNames : public testing::TestWithParam<std::string> {};

TEST_P(MisleadingNames, NeverAccuseACorrectRaft) {
  const Disguise disguise = misleading_disguises().at(GetParam());
  for (const std::uint64_t seed : seeds_up_to(scaled(3U))) {
    JsonInterpreter json(disguise);
    const auto calm_ticks = static_cast<std::int64_t>(seed % 3 * 100);
    for (const RuleViolation& violation :
         run_textbook({.seed = seed, .interpreter = &json, .calm_ticks = calm_ticks}).violations)
      EXPECT_TRUE(violation.is_guess) << reproduction(seed, violation);
  }
}

std::vector<std::string> names_of_disguises() {
  std::vector<std::string> names;
  for (const auto& [name, disguise] : misleading_disguises()) names.push_back(name);
  return names;
}

INSTANTIATE_TEST_SUITE_P(Each, MisleadingNames, testing::ValuesIn(names_of_disguises()),
                         [](const auto& disguise) { return disguise.param; });

const Disguise undisguised = [](Members&, const RaftMessage*) {};

TEST(UsualNames, AreConfirmedInMostRunsOfEveryLegalVariation) {
  const std::vector<std::uint64_t> seeds = seeds_up_to(30);
  std::map<RaftRule, std::size_t> covered;
  for (const std::uint64_t seed : seeds) {
    JsonInterpreter json(undisguised);
    for (const RuleViolation& violation :
         run_textbook({.seed = seed, .interpreter = &json, .calm_ticks = 200}).violations)
      ADD_FAILURE() << reproduction(seed, violation);
    for (const RaftRule rule : json.covered()) ++covered[rule];
  }
  for (const RaftRuleInfo& rule : raft_rules()) {
    // The end of a log is tested only in an election after an exchange whose replies name their entries.
    const bool needs_election = rule.rule == RaftRule::up_to_date_vote || rule.rule == RaftRule::entries_stay;
    EXPECT_GE(covered[rule.rule], seeds.size() * (needs_election ? 6 : 7) / 10) << rule.id;
  }
}

TEST(UsualNames, MakeFindingsOfMostViolations) {
  using enum Mistake;
  for (const Mistake mistake : {votes_twice, counts_late_votes, votes_for_any_log, accepts_old_terms, skips_match,
                                commits_old_terms, answers_at_once, term_not_stored, log_not_synced}) {
    std::size_t findings = 0, guesses = 0;
    for (const std::uint64_t seed : seeds_up_to(20)) {
      JsonInterpreter json(undisguised);
      for (const RuleViolation& violation :
           run_textbook({.seed = seed, .mistakes = {mistake}, .interpreter = &json, .calm_ticks = 200}).violations)
        ++(violation.is_guess ? guesses : findings);
    }
    EXPECT_GT(findings, guesses) << static_cast<int>(mistake);
  }
}

}  // namespace
}  // namespace faultline::raft_check::test
