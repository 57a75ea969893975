// The steps that single out one vote.
#include <fmt/format.h>

#include <algorithm>

#include "election.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

constexpr const char* no_pre_vote = "no pre-vote came before the new term";

// Follows the elections of two nodes. The first to send in a new term is its candidate. The other has voted if it sends
// in that term only after it was asked.
struct Ballot {
  std::int64_t term = 0;
  NodeName candidate = {};  // empty after a split vote
  Instant asked = {};

  bool is_vote(Stage& stage, const Message& message) {
    if (stage.term(message.from) > term) *this = {stage.term(message.from), message.from, stage.now()};
    if (const RaftMessage* meaning = message.meaning())
      return meaning->kind == RaftMessage::Kind::vote && meaning->is_reply && meaning->accepts != false;
    if (message.to != candidate || stage.term(message.from) < term) return false;
    const bool is_request = stage.filter().sees_replies() && !message.is_reply;
    if (is_request || message.arrived <= asked) candidate.clear();
    return !candidate.empty();
  }
};

// A status that is only inferred makes no finding of two leaders, so the test must at least not pass.
void doubt_if_elected(Stage& stage, const NodeName& candidate, std::int64_t term) {
  if (!stage.leads_term(candidate, term)) return;
  stage.tell(fmt::format("{} wins term {} with that vote.", candidate, term), {Changed::leader, {candidate}, term});
  stage.doubt(fmt::format("{} won term {} with a vote that must not count, but no harm showed", candidate, term));
}

// The candidate's held request and its answer pass, and so do so many of its messages as the leader. Returns whether
// that has happened. `on_answer` sees the voter's messages.
Stage::Condition pass_vote(Stage& stage, const NodeName& candidate, const NodeName& voter, int messages_as_leader,
                           const std::function<void(const Message&)>& on_answer = {}) {
  const auto sent = std::make_shared<int>(0);
  const auto has_won = [=, &stage, term = stage.term(candidate)] { return stage.leads_term(candidate, term); };
  const auto fate = [=](const Message& message) {
    if (message.from == voter && on_answer) on_answer(message);
    if (message.from != candidate || !has_won()) return Fate::pass;
    return ++*sent <= messages_as_leader ? Fate::pass : Fate::wait;
  };
  stage.connect({candidate, voter});
  stage.filter().set_rule({fate, true});
  return [=] { return has_won() && *sent >= messages_as_leader; };
}

}  // namespace

// A request without a higher term is a pre-vote, or too old. Those of both pass together, which keeps the two in step.
// One that is far ahead teaches the voter its term, and does not get the answer.
void Scenario::await_rivals(const Node& first, const Node& second, const Node& voter) {
  add([=](Stage& stage) {
    stage.connect_only({*first, *voter});
    stage.connect({*second, *voter});
    const auto taught = std::make_shared<std::pair<NodeName, std::int64_t>>();
    const auto earlier = std::make_shared<NodeName>();
    const auto last_requests = std::make_shared<std::map<NodeName, Instant>>();
    // A candidate may wait only briefly for its answer, so at first two requests have to come close together.
    const auto are_fresh = [=, &stage, choosy_until = stage.now() + stage.elections(6)] {
      const Instant older = std::min((*last_requests)[*first], (*last_requests)[*second]);
      return stage.now() - older < stage.elections(0.25) || stage.now() > choosy_until;
    };
    const auto fate = [=, &stage](const Message& message) {
      if (*taught == std::pair(message.to, stage.term(message.to))) return Fate::lose;
      if (message.from == *voter) return is_rival_request(stage, message) ? Fate::lose : Fate::pass;
      if (message.is_reply) return Fate::pass;
      Instant& last = (*last_requests)[message.from];
      last = std::max(last, message.arrived);
      return Fate::wait;
    };
    stage.filter().set_rule({fate, true});
    const auto are_rivals = [=, &stage] {
      MessageFilter& filter = stage.filter();
      if (stage.term(*first) != stage.term(*second))
        *earlier = stage.term(*first) > stage.term(*second) ? *first : *second;
      if (!filter.has_waiting({*first, *voter}) || !filter.has_waiting({*second, *voter})) return false;
      // The voter may have missed the last election.
      const std::int64_t used_term = std::max(stage.term(*voter), stage.last_led_term());
      for (const NodeName& node : {*first, *second}) {
        const bool is_far_ahead = stage.term(node) > std::min(stage.term(*first), stage.term(*second)) + 1;
        if (is_far_ahead) *taught = {node, stage.term(node)};
        if (is_far_ahead || stage.term(node) <= used_term) filter.pass_waiting({node, *voter});
      }
      const bool is_same_term = stage.term(*first) == stage.term(*second) && stage.term(*first) > used_term;
      return is_same_term && (!filter.sees_replies() || are_fresh());
    };
    const std::string both = listed({*first, *second});
    stage.require(are_rivals, stage.patience(16), both + " were not candidates in one term");
    stage.then([=, &stage] {
      stage.filter().freeze();
      if (*earlier == *second) std::swap(*first, *second);
      stage.tell(fmt::format("{} are candidates in term {}, and their requests to {} are held.", both,
                             stage.term(*first), *voter));
    });
  });
}

void Scenario::win_vote(const Node& candidate, const Node& voter, int messages_as_leader) {
  add([=](Stage& stage) {
    const std::int64_t term = stage.term(*candidate);
    stage.require(pass_vote(stage, *candidate, *voter, messages_as_leader), stage.elections(1),
                  fmt::format("{} did not win term {}", *candidate, term));
    stage.then([=, &stage] {
      stage.filter().freeze();
      stage.tell(fmt::format("{} wins term {} with {}{}.", *candidate, term, *voter,
                             messages_as_leader > 0 ? ", which hears from it once more" : ""),
                 {Changed::leader, {*candidate}, term});
      if (messages_as_leader > 0) stage.let_react(*voter);
    });
  });
}

void Scenario::try_to_win_vote(const Node& candidate, const Node& voter) {
  add([=](Stage& stage) {
    const std::int64_t term = stage.term(*candidate);
    if (stage.term(*voter) >= term) return stage.miss(fmt::format("{} was in term {} already", *voter, term));
    const auto has_refused = std::make_shared<bool>(false);
    const auto has_stood = std::make_shared<bool>(false);
    const auto on_answer = [=](const Message& message) {
      const auto asks_for_votes = [term](const RaftMessage& part) {
        return part.is_request(RaftMessage::Kind::vote) && part.term >= term;
      };
      *has_stood = *has_stood || std::ranges::any_of(message.contents, asks_for_votes);
      const RaftMessage* reply = message.meaning();
      *has_refused = *has_refused || (reply != nullptr && reply->is_reply && reply->accepts == false);
    };
    stage.await(pass_vote(stage, *candidate, *voter, 0, on_answer), stage.elections(0.5), [=, &stage](bool has_won) {
      stage.filter().freeze();
      // A node that cannot store its vote may send no request. Its role then shows it, if that has the usual name.
      const bool has_voted_for_itself = *has_stood || stage.status(*voter).role == "candidate";
      // Without a refusal, its vote may have come too late to count.
      const bool may_have_voted = stage.term(*voter) >= term && (!*has_refused || has_voted_for_itself);
      if (!has_won && may_have_voted)
        return stage.miss(fmt::format("{} entered term {}, but {} did not win it", *voter, term, *candidate));
      if (!has_won) return stage.tell(fmt::format("{} asks {} for its vote, and does not win.", *candidate, *voter));
      stage.state().elected_term = term;
      stage.tell(fmt::format("{} wins term {} with {}.", *candidate, term, *voter), stage.as_leader(*candidate));
    });
  });
}

void Scenario::if_elected(const std::function<void()>& steps) {
  const std::vector<std::string_view> certain_facts = needs_.facts;
  add([optional = take_steps_of(steps)](Stage& stage) {
    if (stage.state().elected_term > 0) take(optional, stage);
  });
  needs_.facts = certain_facts;
}

Node Scenario::keep_vote(const Node& a, const Node& b, bool is_pre_vote) {
  Node candidate;
  add([=](Stage& stage) {
    const auto ballot = std::make_shared<Ballot>(Ballot{.term = stage.last_led_term()});
    const auto fate = [=, &stage](const Message& message) {
      if (!(*candidate).empty()) return Fate::wait;
      if (stage.status(message.from).leads())
        return Fate::lose;  // It has won unnoticed, so another election is needed.
      if (!ballot->is_vote(stage, message) && !(is_pre_vote && message.answers)) return Fate::pass;
      *candidate = message.to;
      return Fate::keep;
    };
    stage.connect_only({*a, *b});
    stage.filter().set_rule({fate, true});
    stage.require([=] { return !(*candidate).empty(); }, stage.patience(8),
                  fmt::format("neither {} nor {} voted for the other", *a, *b));
    stage.then([=, &stage] {
      if (is_pre_vote && stage.term(*candidate) > stage.last_led_term()) return stage.rule_out(no_pre_vote);
      stage.filter().freeze();
      stage.tell(fmt::format("{} asks for a vote in term {}, and the answer of {} is delayed.", *candidate,
                             stage.term(*candidate), stage.filter().kept().back().from));
    });
  });
  return candidate;
}

void Scenario::keep_pre_vote(const Node& candidate, const Node& voter) {
  add([=](Stage& stage) {
    const auto has_asked = std::make_shared<bool>();
    const auto has_new_term = [=, &stage] { return stage.term(*candidate) > stage.last_led_term(); };
    const auto fate = [=, &stage](const Message& message) {
      // On a single stream, the voter's own request would keep its answer waiting.
      const bool is_in_the_way = message.is_understood() && !message.answers && !stage.filter().sees_replies();
      if (message.from == *voter && is_in_the_way) return Fate::lose;
      if (message.from == *voter) return *has_asked && message.answers ? Fate::keep : Fate::wait;
      *has_asked = true;
      return has_new_term() ? Fate::wait : Fate::pass;
    };
    stage.connect({*candidate, *voter});
    stage.filter().set_rule({fate, true});
    stage.require([=, &stage] { return has_new_term() || !stage.filter().kept().empty(); }, stage.patience(3),
                  fmt::format("{} got no answer from {}", *candidate, *voter));
    stage.then([=, &stage] {
      if (has_new_term()) return stage.rule_out(no_pre_vote);
      stage.filter().freeze();
      stage.tell(fmt::format("{} asks {} for a pre-vote, and the answer is delayed.", *candidate, *voter));
    });
  });
}

void Scenario::approach_won_term(const Node& node) {
  add([=](Stage& stage) {
    const std::int64_t goal = stage.last_led_term() - 1;
    // Some nodes show no term until their first timeout.
    if (stage.term(*node) == 0) return;
    stage.require([=, &stage] { return stage.poll(*node).term >= goal; }, stage.patience(6),
                  fmt::format("{} did not reach term {}", *node, goal));
    stage.sleep(stage.elections(0.2));  // A timer that counts ticks stands still in a pause.
  });
}

// A node that has heard nothing can be in that term only as a real candidate.
void Scenario::request_second_vote(const Node& candidate, const Node& voter, bool has_pre_vote) {
  struct Seen {
    bool early_request = false, request = false, answer = false;
    std::uint64_t connection = 0;  // of the last request
  };
  add([=](Stage& stage) {
    const std::int64_t term = stage.last_led_term();
    const auto seen = std::make_shared<Seen>();
    const auto fate = [=, &stage](const Message& message) {
      if (message.from == *candidate) {
        seen->early_request = seen->early_request || stage.term(*candidate) < term;
        const auto is_wanted = [term](const RaftMessage& part) {
          return part.is_request(RaftMessage::Kind::vote) && part.term == term;
        };
        const bool is_real = message.meaning() == nullptr || std::ranges::any_of(message.contents, is_wanted);
        seen->request = seen->request || (stage.term(*candidate) == term && is_real);
        seen->connection = message.connection;
        return Fate::pass;
      }
      const bool is_reply =
          !stage.filter().sees_replies() || (message.is_reply && message.connection == seen->connection);
      seen->answer = seen->answer || (seen->request && is_reply);
      // A voter that has forgotten the term cannot teach it, and may grant a pre-vote for it.
      const bool knows_term = stage.term(*voter) >= term || stage.term(*voter) == 0;
      return seen->request || !knows_term ? Fate::pass : Fate::wait;
    };
    stage.connect_only({*candidate, *voter});
    stage.filter().set_rule({fate, true});
    const auto has_term_ended = [=, &stage] { return std::max(stage.term(*candidate), stage.term(*voter)) > term; };
    stage.await([=] { return seen->request || has_term_ended(); }, stage.elections(has_pre_vote ? 1 : 2.5),
                [=, &stage](bool is_over) {
                  if (!is_over && seen->early_request && !has_pre_vote)
                    return stage.rule_out("a pre-vote comes first, which the voter refuses");
                  if (!seen->request)
                    return stage.miss(fmt::format("{} did not ask for a vote in term {}", *candidate, term));
                  stage.filter().pass_waiting({*voter, *candidate});
                  stage.tell(fmt::format("{} asks {} for its vote in term {}.", *candidate, *voter, term));
                });
    stage.await([seen] { return seen->answer; }, stage.elections(0.25));
    stage.look(*candidate);
    stage.then([=, &stage] {
      // Some voters refuse in silence. But a connection may be one that has ended with the voter's last process.
      const bool has_arrived = seen->answer || seen->connection == 0;
      if (has_arrived && !has_term_ended()) stage.see(Fact::second_vote_requested);
    });
    stage.let_react(*candidate, stage.elections(0.1));
    stage.then([=, &stage] { doubt_if_elected(stage, *candidate, term); });
  });
}

void Scenario::deliver_vote(const Node& candidate) {
  const auto term = std::make_shared<std::int64_t>();
  add([=](Stage& stage) { *term = stage.term(*candidate); });
  decisive(Fact::late_vote);
  deliver();
  add([=](Stage& stage) {
    if (stage.term(*candidate) == *term) stage.see(Fact::late_vote);
    doubt_if_elected(stage, *candidate, *term);
  });
}

}  // namespace faultline::suite
