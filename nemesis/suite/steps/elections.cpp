// The steps that steer an election. They go by terms, since many a status has no word for a candidate.
#include <fmt/format.h>

#include <algorithm>

#include "election.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

// Follows the requests of one candidate. A voter compares logs only if it no longer trusts a leader, and has not voted.
struct Requests {
  Instant began = {}, last_round = {};
  int rounds = 0;
  std::pair<std::int64_t, std::int64_t> last_terms = {-1, -1};  // of the candidate and the voter
  bool has_voter_timed_out = false, was_voter_free = false, has_pre_vote = false;

  void see(Stage& stage, const Message& request) {
    has_pre_vote =
        has_pre_vote || (request.meaning() != nullptr && request.meaning()->is_request(RaftMessage::Kind::pre_vote));
    const std::pair terms(stage.term(request.from), stage.term(request.to));
    const bool is_new_round = terms.first != last_terms.first || stage.now() - last_round > stage.elections(0.5);
    if (!is_new_round || !may_ask_for_vote(request) || stage.status(request.from).leads()) return;
    // Only a pre-vote is repeated in one term.
    const bool names_new_term = request.meaning() != nullptr && request.meaning()->term > terms.second;
    const bool is_for_new_term =
        names_new_term || terms.first > terms.second || (terms == last_terms && terms.first == terms.second);
    const bool trusts_no_leader = has_voter_timed_out || stage.now() - began > stage.elections(1.5);
    was_voter_free = was_voter_free || (is_for_new_term && trusts_no_leader);
    ++rounds;
    last_round = stage.now();
    last_terms = terms;
  }
};

void stop_winner(Stage& stage, const Node& winner, const Nodes& group, const Election& election) {
  if (election.unseen.contains(*winner))
    return stage.miss(fmt::format("{} gave no status while its message waited", *winner));
  Nodes voters = group;
  std::erase(voters, *winner);
  stage.filter().freeze();
  stage.state().commit_marks[*winner] = stage.commit(*winner);
  stage.state().elected_term = stage.term(*winner);
  stage.tell(fmt::format("{} wins term {} with {}, and its first messages are held.", *winner, stage.term(*winner),
                         listed(voters)),
             stage.as_leader(*winner));
}

}  // namespace

bool may_ask_for_vote(const Message& message) {
  const auto asks = [](const RaftMessage& part) {
    return part.is_request(RaftMessage::Kind::vote) || part.is_request(RaftMessage::Kind::pre_vote);
  };
  return message.meaning() == nullptr || std::ranges::any_of(message.contents, asks);
}

// On a stream, a message that follows no request may also open a connection.
bool is_rival_request(Stage& stage, const Message& message) {
  if (message.answers) return false;
  if (message.meaning() != nullptr) return true;
  const NodeStatus& sender = stage.status(message.from);
  const bool is_active = sender.leads() || sender.role.find("andidate") != std::string::npos;
  return message.connection == 0 || stage.filter().sees_replies() || is_active ||
         stage.term(message.from) > stage.term(message.to);
}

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
    // A lost message takes its connection with it, and so perhaps a reply. One pre-vote is too few to begin a term.
    const bool is_harmless = message.to == favourite && group.size() > 2 && message.meaning() != nullptr &&
                             message.meaning()->is_request(RaftMessage::Kind::pre_vote);
    if (stage.now() < favoured_until && message.from != favourite && !teaches_term && !is_harmless &&
        is_rival_request(stage, message))
      return Fate::lose;
    election->unseen.erase(message.from);
    if (message.is_unseen) election->unseen.insert(message.from);
    return Fate::pass;
  };
  stage.connect_only(group);
  stage.filter().set_rule({fate, true});
  stage.await(has_winner, stage.patience(16), [=, &stage](bool is_elected) {
    if (!is_elected) stage.miss_or_stall(group, listed(group) + " elected no leader");
  });
  return election;
}

Node Scenario::elect(const Group& group) {
  needs_.basics.insert(Basic::failover);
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

void Scenario::elect(const Node& candidate, const Group& voters, std::optional<Fact> wasted) {
  needs_.basics.insert(Basic::failover);
  add([=](Stage& stage) {
    Nodes group = names_of(voters);
    group.push_back(*candidate);
    const auto election = hold_election(stage, group, *candidate);
    stage.then([=, &stage] {
      if (election->winner == *candidate) return stop_winner(stage, candidate, group, *election);
      const std::string upset = election->winner + " won instead of " + *candidate;
      if (!wasted) return stage.miss(upset);
      stage.tell(upset + ".");
      stage.state().facts.at(*wasted) = false;
      stage.state().obstacles[*wasted] = upset;
    });
  });
}

void Scenario::expect_no_successor(const Node& leader) {
  add([=](Stage& stage) { stage.look(*leader); });
  add([=](Stage& stage) {
    if (!stage.leads_term(*leader, stage.state().elected_term)) stage.doubt(*leader + " lost its leadership too early");
  });
}

Node Scenario::await_leader(const Group& group) {
  needs_.basics.insert(Basic::failover);
  Node winner;
  add([=](Stage& stage) {
    const Nodes names = names_of(group);
    stage.await([=, &stage] { return !stage.leader_of(names).empty(); }, stage.patience(16),
                [=, &stage](bool is_elected) {
                  if (!is_elected) return stage.miss_or_stall(names, listed(names) + " elected no leader");
                  *winner = stage.leader_of(names);
                  stage.tell(fmt::format("{} wins term {}.", *winner, stage.term(*winner)), stage.as_leader(*winner));
                });
  });
  return winner;
}

void Scenario::campaign(const Node& candidate, const Node& voter, bool needs_vote) {
  add([=](Stage& stage) {
    const auto requests = std::make_shared<Requests>(Requests{.began = stage.now()});
    const auto fate = [=, &stage](const Message& message) {
      // A request that was held may be of an earlier term than its sender is now.
      if (message.from == *candidate && message.arrived >= requests->began) requests->see(stage, message);
      if (message.from == *candidate || !is_rival_request(stage, message)) return Fate::pass;
      requests->has_voter_timed_out = true;
      return Fate::lose;
    };
    stage.connect_only({*candidate, *voter});
    stage.filter().set_rule({fate, true});
    const auto has_won = [=, &stage] { return requests->rounds > 0 && stage.status(*candidate).leads(); };
    stage.await([=] { return has_won() || requests->was_voter_free; }, stage.patience(10));
    stage.let_react(*voter, stage.elections(0.1));
    stage.let_react(*candidate, stage.elections(0.05));
    stage.then([=, &stage] {
      if (needs_vote && requests->has_pre_vote)
        return stage.rule_out("a candidate needs a majority's pre-votes before it asks for a vote");
      if (requests->rounds == 0) return stage.miss(*candidate + " asked for no vote");
      if (has_won() || requests->was_voter_free) stage.see(Fact::vote_requested);
      const std::string outcome = has_won() ? fmt::format("wins term {}", stage.term(*candidate)) : "does not win";
      stage.tell(fmt::format("{} alone asks {} for its vote, and {}.", *candidate, *voter, outcome));
    });
  });
}

void Scenario::await_lone_candidate(const Node& node) {
  add([=](Stage& stage) {
    const auto has_asked = std::make_shared<bool>();
    stage.filter().set_observer([=](const Message& message, Fate) {
      if (message.from == *node && may_ask_for_vote(message)) *has_asked = true;
    });
    stage.await([=] { return *has_asked; }, stage.elections(3), [&stage](bool) { stage.filter().set_observer({}); });
  });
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
      const bool is_between_followers = message.from != *leader && message.to != *leader;
      if (is_between_followers && may_ask_for_vote(message) && stage.leads_term(*leader, term))
        stage.see(Fact::challenged);
      return message.to == *leader && stage.term(message.from) > term ? Fate::wait : Fate::pass;
    };
    stage.filter().set_rule({fate, true});
    stage.tell(fmt::format("No message of a term after {} reaches {}.", term, *leader));
    stage.await([=, &stage] { return stage.last_led_term() > term; }, stage.elections(elections));
  });
}

void Scenario::depose(const Node& old) {
  add([=](Stage& stage) {
    for (const NodeName& node : stage.setting().nodes) stage.filter().set_link({node, *old}, Fate::pass);
    stage.await([=, &stage] { return !stage.poll(*old).leads(); }, stage.elections(2),
                [&stage](bool) { stage.filter().lose_waiting(); });
  });
}

void Scenario::answer_with_later_term(const Node& node, const Node& leader) {
  add([=](Stage& stage) { stage.look(*leader); });
  add([=](Stage& stage) {
    if (!stage.status(*leader).leads()) return stage.miss(*leader + " stepped down before it heard of the later term");
    stage.connect({*node, *leader});
    stage.filter().set_rule({[=, &stage](const Message& message) {
      const bool shares_stream = message.connection != 0 && !stage.filter().sees_replies();
      return message.to != *leader || message.answers || shares_stream ? Fate::pass : Fate::lose;
    }});
    stage.tell(fmt::format("{} reaches {} again, and gets its replies.", *leader, *node));
    // A leader that steps down for lack of a quorum keeps its term.
    stage.await([=, &stage] { return !stage.poll(*leader).leads(); }, stage.patience(2),
                [=, &stage, term = stage.term(*leader)](bool) {
                  if (stage.term(*leader) > term) stage.see(Fact::higher_term_heard);
                });
  });
}

void Scenario::let_campaign(const Group& minority) {
  add([=](Stage& stage) {
    const Nodes names = names_of(minority);
    // At first a node may still trust the old leader.
    const Instant free_from = stage.now() + stage.elections(2);
    const auto has_tried = std::make_shared<bool>();
    stage.filter().set_observer([=](const Message& message, Fate) {
      if (message.arrived >= free_from && may_ask_for_vote(message) && std::ranges::count(names, message.from) > 0)
        *has_tried = true;
    });
    stage.await([=, &stage] { return *has_tried || !stage.leader_of(names).empty(); }, stage.patience(6),
                [&stage](bool is_seen) {
                  stage.filter().set_observer({});
                  if (is_seen) stage.see(Fact::minority_campaigned);
                });
    for (const NodeName& node : names) stage.let_react(node, stage.elections(0.05));
    stage.then([=, &stage] {
      const NodeName winner = stage.leader_of(names);
      if (winner.empty()) return stage.tell(listed(names) + " elect no leader.");
      stage.tell(fmt::format("{} wins term {} without a majority, and is sent a write.", winner, stage.term(winner)),
                 stage.as_leader(winner));
      stage.doubt(winner + " won without a majority, but no harm showed");
      stage.send_writes(winner, 1, composed::ClientRequest::Effort::if_free);
      stage.let_react(winner, stage.elections(0.3));
    });
  });
}

}  // namespace faultline::suite
