// The steps that say who may talk, and until when.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/stage/stage.hpp"
#include "nemesis/suite/steps/requests.hpp"
#include "nemesis/suite/steps/scenario.hpp"

namespace faultline::suite {
namespace {

// Without positions in the status, a follower has caught up once a leader sends it only heartbeats.
void await_quiet_link(Stage& stage, const NodeName& follower) {
  constexpr int enough = 3;
  const auto heartbeats = std::make_shared<int>(0);
  stage.filter().set_observer([=, &stage](const Message& message, Fate fate) {
    if (message.to != follower || fate != Fate::pass || !stage.leads_term(message.from, stage.term(follower))) return;
    *heartbeats = stage.has_payload(message) ? 0 : *heartbeats + 1;
  });
  stage.await([heartbeats] { return *heartbeats >= enough; }, stage.patience(6),
              [&stage](bool is_quiet) {
                stage.filter().set_observer({});
                if (is_quiet) stage.see(Fact::caught_up);
              });
}

void set_links(Stage& stage, const Group& senders, const Group& receivers, Fate fate, const char* verb) {
  for (const Node& from : senders) {
    for (const Node& to : receivers) stage.filter().set_link({*from, *to}, fate);
  }
  stage.tell(
      fmt::format("Messages from {} to {} are {}.", listed(names_of(senders)), listed(names_of(receivers)), verb));
}

}  // namespace

void await_level(Stage& stage, const std::function<void()>& before_miss) {
  Nodes nodes = stage.voters();
  std::erase_if(nodes, [&](const NodeName& node) { return stage.state().doubtful.contains(node); });
  // A node that is being removed may still lead.
  const auto is_level = [=, &stage, goal = std::optional<NodeStatus>(), since = stage.now()]() mutable {
    for (const NodeName& node : nodes) stage.poll(node);
    const NodeName leader =
        stage.leader_of(stage.voters()).empty() ? stage.leader_of(nodes) : stage.leader_of(stage.voters());
    if (leader.empty() || stage.now() - since < stage.elections(stage.sees_positions() ? 0.2 : 1)) return false;
    if (!goal) goal = stage.status(leader);
    return std::ranges::all_of(nodes, [&](const NodeName& node) {
      const NodeStatus& own = stage.status(node);
      return own.term >= goal->term && own.commit >= goal->commit && own.applied >= goal->applied;
    });
  };
  stage.await(is_level, stage.patience(16), [=, &stage](bool is_in_time) {
    if (is_in_time) return;
    if (before_miss) before_miss();
    stage.then([=, &stage] { stage.miss(listed(nodes) + " did not come to one leader and one commit index"); });
  });
}

void Scenario::silence() {
  add([](Stage& stage) {
    stage.filter().cut_all();
    stage.tell("All links are cut.", {Changed::all_cut_off, stage.voters()});
  });
}

void Scenario::talk(const Group& group) {
  add([group](Stage& stage) {
    stage.connect_only(names_of(group));
    Nodes others = stage.voters();
    for (const Node& node : group) std::erase(others, *node);
    stage.tell(fmt::format("Only {} can talk.", listed(names_of(group))), {Changed::cut_off, others});
  });
}

void Scenario::talk_all() {
  add([](Stage& stage) {
    stage.connect_all();
    stage.filter().unselect_all();
    stage.tell("All links work again.");
  });
}

void Scenario::split(const Group& one_side, const Group& other_side) {
  add([=](Stage& stage) {
    stage.connect_only(names_of(one_side));
    stage.connect(names_of(other_side));
    stage.tell(
        fmt::format("The network separates {} from {}.", listed(names_of(one_side)), listed(names_of(other_side))));
  });
}

void Scenario::cut(const Node& a, const Node& b) {
  add([=](Stage& stage) {
    stage.filter().set_link({*a, *b}, Fate::lose);
    stage.filter().set_link({*b, *a}, Fate::lose);
    stage.tell(fmt::format("The link between {} is cut.", listed({*a, *b})));
  });
}

void Scenario::isolate(const Node& node) {
  add([=](Stage& stage) {
    Nodes others = stage.setting().nodes;
    others.push_back(stage.setting().spare);
    for (const NodeName& other : others) {
      stage.filter().set_link({*node, other}, Fate::lose);
      stage.filter().set_link({other, *node}, Fate::lose);
    }
    stage.tell(*node + " is cut off.", {Changed::cut_off, {*node}});
  });
}

void Scenario::connect_spare(const Node& leader) {
  add([=](Stage& stage) {
    for (const NodeName& node : stage.connected_to(*leader)) stage.connect({node, stage.setting().spare});
  });
}

void Scenario::lose(const Group& senders, const Group& receivers) {
  add([=](Stage& stage) { set_links(stage, senders, receivers, Fate::lose, "lost"); });
}

void Scenario::delay(const Group& senders, const Group& receivers) {
  add([=](Stage& stage) { set_links(stage, senders, receivers, Fate::keep, "delayed"); });
}

void Scenario::hold(const Group& senders, const Group& receivers) {
  add([=](Stage& stage) { set_links(stage, senders, receivers, Fate::wait, "held"); });
}

void Scenario::resume_link(const Node& from, const Node& to) {
  add([=](Stage& stage) {
    stage.await([=, &stage] { return stage.filter().has_waiting({*from, *to}); }, stage.elections(0.3),
                [=, &stage](bool has_message) {
                  if (has_message) stage.see(Fact::late_message);
                  stage.filter().set_link({*from, *to}, Fate::pass);
                  stage.tell(fmt::format("The messages from {} reach {}.", *from, *to));
                });
    stage.let_react(*to);
  });
}

void Scenario::pass_replies(const Node& from, const Node& to) {
  add([=](Stage& stage) {
    stage.filter().set_link({*from, *to}, Fate::pass);
    stage.filter().set_rule({[=](const Message& message) {
      return message.from == *from && message.to == *to && !message.is_reply ? Fate::wait : Fate::pass;
    }});
    stage.tell(fmt::format("Only the replies of {} reach {}.", *from, *to));
  });
}

void Scenario::lose_held() {
  add([](Stage& stage) {
    if (stage.filter().lose_waiting() > 0) stage.tell("The held messages are lost.");
  });
}

void Scenario::break_connections(const Node& a, const Node& b) {
  add([=](Stage& stage) {
    const auto has_message = [=, &stage] {
      return stage.filter().has_waiting({*a, *b}) || stage.filter().has_waiting({*b, *a});
    };
    stage.require(has_message, stage.patience(2), fmt::format("{} sent each other nothing", listed({*a, *b})));
    stage.then([=, &stage] {
      stage.filter().lose_waiting();
      stage.see(Fact::connection_broken);
      stage.tell(fmt::format("A message between {} is lost, with its connection.", listed({*a, *b})));
    });
  });
}

// A follower with a later term first deposes the leader, so the heartbeats may be those of a successor.
void Scenario::pass_heartbeats(const Node& follower) {
  struct Seen {
    int heartbeats = 0, others = 0;
  };
  constexpr int enough_heartbeats = 2, most_others = 8;
  add([=](Stage& stage) {
    const auto seen = std::make_shared<Seen>();
    stage.connect_all();
    stage.filter().set_rule({[=, &stage](const Message& message) {
      if (message.to != *follower) return Fate::pass;
      if (stage.has_payload(message) && stage.status(message.from).leads()) {
        ++seen->others;
        return Fate::lose;
      }
      const bool is_current = stage.status(message.from).leads() && stage.term(message.from) >= stage.term(*follower);
      if (is_current && !message.answers) ++seen->heartbeats;
      return Fate::pass;
    }});
    const auto is_decided = [seen] {
      return seen->heartbeats >= enough_heartbeats || (seen->heartbeats == 0 && seen->others >= most_others);
    };
    stage.await(is_decided, stage.patience(6), [=, &stage](bool) {
      if (seen->heartbeats == 0 && seen->others > 0)
        return stage.rule_out("a follower that lags gets no bare heartbeat");
      if (seen->heartbeats == 0) return stage.miss("no leader sent anything to " + *follower);
      stage.tell(fmt::format("All links work again, but {} gets only heartbeats at first.", *follower));
      stage.let_react(*follower);
    });
  });
}

void Scenario::talk_for(int messages, const Group& group) {
  add([=](Stage& stage) {
    const auto left = std::make_shared<int>(messages);
    stage.connect_only(names_of(group));
    stage.filter().set_rule({[left](const Message&) { return --*left >= 0 ? Fate::pass : Fate::wait; }});
    const std::string both = listed(names_of(group));
    stage.require([left] { return *left <= 0; }, stage.patience(3), both + " sent too few messages");
    stage.then([=, &stage] {
      stage.filter().freeze();
      stage.see(Fact::messages_exchanged);
      stage.tell(fmt::format("{} exchange {}.", both, several(messages, "message")));
      stage.let_react(*group.front());
    });
  });
}

void Scenario::talk_until_commit(const Node& leader, const Node& follower) {
  needs_.commit_index = true;
  need_clients(leader, 1);
  add([=](Stage& stage) {
    const std::int64_t before = stage.state().commit_marks[*leader];
    const auto has_committed = [=, &stage] { return stage.commit(*leader) > before; };
    stage.connect_only({*leader, *follower});
    stage.filter().set_rule({[=](const Message&) { return has_committed() ? Fate::wait : Fate::pass; }, true});
    // A leader that writes no entry of its own has nothing to commit until it is sent one.
    stage.await(has_committed, stage.elections(1.5), [=, &stage](bool is_done) {
      if (!is_done) stage.send_writes(*leader, 1, composed::ClientRequest::Effort::if_free);
    });
    stage.require(has_committed, stage.patience(4), fmt::format("{} committed nothing with {}", *leader, *follower));
    stage.then([=, &stage] {
      stage.filter().freeze();
      stage.see(Fact::messages_exchanged);
      stage.tell(fmt::format("{} talks to {} until its commit index rises from {} to {}, and no longer.", *leader,
                             *follower, before, stage.commit(*leader)));
    });
  });
}

void Scenario::let_replicate(const Node& leader, const Node& follower) {
  constexpr int round_trips = 3;
  add([=](Stage& stage) {
    const auto turns = std::make_shared<int>(0);
    stage.filter().set_rule({[=, &stage](const Message& message) {
      const auto due = *turns % 2 == 0 ? std::pair(*leader, *follower) : std::pair(*follower, *leader);
      if (std::pair(message.from, message.to) == due) ++*turns;
      if (*turns == 1 && stage.status(*leader).leads()) stage.see(Fact::leader_heard);
      if (*turns == 2) stage.see(Fact::messages_exchanged);
      return Fate::pass;
    }});
    stage.await([=, &stage] { return *turns >= 2 * round_trips || !stage.status(*leader).leads(); }, stage.patience(1));
    // The follower may ignore an old term, and the leader a node that it removes.
    const auto was_tried = [=, &stage] {
      return *turns > 0 || !stage.status(*leader).leads() || stage.state().doubtful.contains(*follower);
    };
    stage.require(was_tried, {}, fmt::format("{} sent nothing to {}", *leader, *follower));
    stage.let_react(*leader);
  });
}

void Scenario::await_catch_up(const Node& follower, const Node& leader) {
  add([leader](Stage& stage) { stage.look(*leader); });
  add([=](Stage& stage) {
    if (!stage.sees_positions()) return await_quiet_link(stage, *follower);
    const std::int64_t goal = stage.commit(*leader);
    // An applied index may skip the entries that carry no command.
    const auto is_level = [=, &stage, applied = stage.status(*leader).applied] {
      return stage.poll(*follower).applied >= applied && stage.commit(*follower) >= goal;
    };
    // No write helps it along, since that would free a follower which is stuck before the audit sees it.
    stage.require(is_level, stage.patience(12), *follower + " did not catch up");
    stage.then([=, &stage] {
      if (goal > 0) stage.see(Fact::caught_up);  // A leader that has just restarted may show no position yet.
      stage.tell(fmt::format("{} catches up to index {}.", *follower, goal), {Changed::caught_up, {*follower}, goal});
    });
  });
}

void Scenario::settle() {
  talk_all();
  add([](Stage& stage) {
    stage.insist();
    await_level(stage);
  });
}

}  // namespace faultline::suite
