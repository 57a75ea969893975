// The steps that steer an election. They go by terms, since many a status has no word for a candidate.
#include <fmt/format.h>

#include <algorithm>

#include "election.hpp"
#include "nemesis/suite/scenario.hpp"
#include "nemesis/suite/stage.hpp"

namespace faultline::suite {
namespace {

// Whether a node that should only vote asks for votes itself. On a stream, a message that follows no request may also
// open a connection.
bool is_rival_request(Stage& stage, const Message& message) {
  if (message.answers) return false;
  const NodeStatus& sender = stage.status(message.from);
  const bool is_active = sender.leads() || sender.role.find("andidate") != std::string::npos;
  return message.connection == 0 || stage.filter().sees_replies() || is_active ||
         stage.term(message.from) > stage.term(message.to);
}

// Follows the elections of two nodes. The first to send in a new term is its candidate. The other has voted if it sends
// in that term only after it was asked.
struct Ballot {
  std::int64_t term = 0;
  NodeName candidate = {};  // empty after a split vote
  Instant asked = {};

  bool is_vote(Stage& stage, const Message& message) {
    if (stage.term(message.from) > term) *this = {stage.term(message.from), message.from, stage.now()};
    if (message.to != candidate || stage.term(message.from) < term) return false;
    const bool is_request = stage.filter().sees_replies() && !message.is_reply;
    if (is_request || message.arrived <= asked) candidate.clear();
    return !candidate.empty();
  }
};

void stop_winner(Stage& stage, const Node& winner, const Nodes& group, const Election& election) {
  if (election.unseen.contains(*winner))
    return stage.miss(fmt::format("{} gave no status while its message waited", *winner));
  Nodes voters = group;
  std::erase(voters, *winner);
  stage.filter().freeze();
  stage.state().commit_marks[*winner] = stage.commit(*winner);
  stage.tell(fmt::format("{} wins term {} with {}, and its first messages are held.", *winner, stage.term(*winner),
                         listed(voters)));
}

}  // namespace

std::shared_ptr<Election> hold_election(Stage& stage, const Nodes& group, const NodeName& favourite) {
  auto election = std::make_shared<Election>();
  std::map<NodeName, std::int64_t> led;
  for (const NodeName& node : group) led[node] = stage.status(node).leads() ? stage.term(node) : 0;
  const auto has_winner = [=, &stage] {
    for (const auto& [node, term] : led) {
      if (election->winner.empty() && stage.status(node).leads() && stage.term(node) > term) election->winner = node;
    }
    return !election->winner.empty();
  };
  // Some nodes ignore a request of an old term, so the favourite may have to hear a rival to learn the term.
  const Instant favoured_until = stage.now() + stage.elections(favourite.empty() ? 0 : 5);
  const auto fate = [=, &stage](const Message& message) {
    if (has_winner()) return Fate::wait;
    // Some leaders stay in office through a restart, and their heartbeats would prevent the election.
    const bool is_followed = stage.status(message.from).leads() && stage.term(message.to) <= stage.term(message.from);
    if (is_followed && !message.answers && message.from != favourite) return Fate::lose;
    const bool teaches_term = !stage.filter().sees_replies() && stage.term(message.from) > stage.term(favourite) + 1;
    if (stage.now() < favoured_until && message.from != favourite && !teaches_term && is_rival_request(stage, message))
      return Fate::lose;
    election->unseen.erase(message.from);
    if (message.is_unseen) election->unseen.insert(message.from);
    return Fate::pass;
  };
  stage.connect_only(group);
  stage.filter().set_rule({fate, true});
  stage.require(has_winner, stage.patience(16), listed(group) + " elected no leader");
  return election;
}

Node Scenario::elect(const Group& group) {
  Node winner;
  add([=](Stage& stage) {
    const auto election = hold_election(stage, names_of(group));
    stage.then([=, &stage] {
      *winner = election->winner;
      stop_winner(stage, winner, names_of(group), *election);
    });
  });
  return winner;
}

void Scenario::elect(const Node& candidate, const Group& voters) {
  add([=](Stage& stage) {
    Nodes group = names_of(voters);
    group.push_back(*candidate);
    const auto election = hold_election(stage, group, *candidate);
    stage.then([=, &stage] {
      if (election->winner != *candidate) return stage.miss(election->winner + " won instead of " + *candidate);
      stop_winner(stage, candidate, group, *election);
    });
  });
}

// The first request may only teach the candidate the term, and the second meet a voter that still trusts its leader.
void Scenario::campaign(const Node& candidate, const Node& voter) {
  constexpr std::size_t enough_rounds = 3;
  add([=](Stage& stage) {
    const auto rounds = std::make_shared<std::vector<Instant>>();
    const auto fate = [=, &stage](const Message& message) {
      if (message.from == *voter) return is_rival_request(stage, message) ? Fate::lose : Fate::pass;
      const bool is_new_round = rounds->empty() || stage.now() - rounds->back() > stage.elections(0.5);
      if (is_new_round && !stage.status(*candidate).leads()) rounds->push_back(stage.now());
      return Fate::pass;
    };
    stage.connect_only({*candidate, *voter});
    stage.filter().set_rule({fate, true});
    const auto has_won = [=, &stage] { return !rounds->empty() && stage.status(*candidate).leads(); };
    stage.await([=] { return has_won() || rounds->size() >= enough_rounds; }, stage.patience(6));
    stage.let_react(*candidate, stage.elections(0.15));
    stage.then([=, &stage] {
      if (rounds->empty()) return stage.miss(*candidate + " asked for no vote");
      const std::string outcome = has_won() ? fmt::format("wins term {}", stage.term(*candidate)) : "does not win";
      stage.tell(fmt::format("{} alone asks {} for its vote, and {}.", *candidate, *voter, outcome));
    });
  });
}

// A request without a higher term is a pre-vote, or too old. Those of both pass together, which keeps the two in step.
void Scenario::await_rivals(const Node& first, const Node& second, const Node& voter) {
  add([=](Stage& stage) {
    stage.connect_only({*first, *voter});
    stage.connect({*second, *voter});
    const auto fate = [=, &stage](const Message& message) {
      if (message.from == *voter) return is_rival_request(stage, message) ? Fate::lose : Fate::pass;
      return message.is_reply ? Fate::pass : Fate::wait;
    };
    stage.filter().set_rule({fate, true});
    const auto are_rivals = [=, &stage] {
      MessageFilter& filter = stage.filter();
      if (!filter.has_waiting({*first, *voter}) || !filter.has_waiting({*second, *voter})) return false;
      for (const NodeName& node : {*first, *second}) {
        if (stage.term(node) <= stage.term(*voter)) filter.pass_waiting({node, *voter});
      }
      return stage.term(*first) == stage.term(*second) && stage.term(*first) > stage.term(*voter);
    };
    const std::string both = listed({*first, *second});
    stage.require(are_rivals, stage.patience(10), both + " were not candidates in one term");
    stage.then([=, &stage] {
      stage.filter().freeze();
      stage.tell(fmt::format("{} are candidates in term {}, and their requests to {} are held.", both,
                             stage.term(*first), *voter));
    });
  });
}

void Scenario::win_vote(const Node& candidate, const Node& voter, int messages_as_leader) {
  add([=](Stage& stage) {
    const std::int64_t term = stage.term(*candidate);
    const auto sent = std::make_shared<int>(0);
    const auto has_won = [=, &stage] { return stage.status(*candidate).leads() && stage.term(*candidate) == term; };
    const auto fate = [=](const Message& message) {
      if (message.from != *candidate || !has_won()) return Fate::pass;
      return ++*sent <= messages_as_leader ? Fate::pass : Fate::wait;
    };
    stage.connect({*candidate, *voter});
    stage.filter().set_rule({fate, true});
    stage.require([=] { return has_won() && *sent >= messages_as_leader; }, stage.elections(1),
                  fmt::format("{} did not win term {}", *candidate, term));
    stage.then([=, &stage] {
      stage.filter().freeze();
      stage.tell(fmt::format("{} wins term {} with {}{}.", *candidate, term, *voter,
                             messages_as_leader > 0 ? ", which hears from it once more" : ""));
      if (messages_as_leader > 0) stage.let_react(*voter);
    });
  });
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
      if (is_pre_vote && stage.term(*candidate) > stage.last_led_term())
        return stage.rule_out("no pre-vote came before the new term");
      stage.filter().freeze();
      stage.tell(fmt::format("{} asks for a vote in term {}, and the answer of {} is delayed.", *candidate,
                             stage.term(*candidate), stage.filter().kept().back().from));
    });
  });
  return candidate;
}

Node Scenario::await_candidate(const Group& candidates) {
  Node candidate;
  add([=](Stage& stage) {
    std::map<NodeName, std::int64_t> terms;
    for (const Node& node : candidates) terms[*node] = stage.term(*node);
    const auto fate = [=, &stage](const Message& message) {
      if (!(*candidate).empty()) return Fate::wait;
      if (!terms.contains(message.from))
        return !stage.status(message.from).leads() && is_rival_request(stage, message) ? Fate::lose : Fate::pass;
      if (stage.term(message.from) <= terms.at(message.from)) return Fate::pass;
      *candidate = message.from;
      return Fate::wait;
    };
    stage.filter().set_rule({fate, true});
    stage.require([=] { return !(*candidate).empty(); }, stage.patience(6),
                  listed(names_of(candidates)) + " began no new term");
    stage.then([=, &stage] {
      stage.filter().freeze();
      stage.tell(fmt::format("{} begins term {}, and its requests are held.", *candidate, stage.term(*candidate)));
    });
  });
  return candidate;
}

void Scenario::hide_later_terms(const Node& leader, double elections) {
  add([=](Stage& stage) {
    const std::int64_t term = stage.term(*leader);
    const auto fate = [=, &stage](const Message& message) {
      return message.to == *leader && stage.term(message.from) > term ? Fate::wait : Fate::pass;
    };
    stage.filter().set_rule({fate, true});
    stage.tell(fmt::format("No message of a term after {} reaches {}.", term, *leader));
    stage.await([=, &stage] { return stage.last_led_term() > term; }, stage.elections(elections));
  });
}

}  // namespace faultline::suite
