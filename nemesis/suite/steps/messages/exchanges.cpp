// The steps that single out one message.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/stage/stage.hpp"
#include "nemesis/suite/steps/scenario.hpp"

namespace faultline::suite {
namespace {

using Effort = composed::ClientRequest::Effort;

constexpr const char* nothing_kept = "no message is delayed any more";
constexpr const char* no_overtaking = "no entry overtakes a delayed message, as on a single connection";

// A sender that waits for its kept message is made to send again.
void reset_sender_unless(Stage& stage, const Stage::Condition& has_moved_on) {
  stage.await(has_moved_on, stage.elections(0.4), [&stage](bool is_in_time) {
    if (is_in_time || stage.filter().kept().empty()) return;
    stage.filter().reset_senders_of_kept();
    stage.state().has_reset_sender = true;
    stage.tell("The sender of the delayed message sees its connection break.");
  });
}

// No message that the leader has sent before the follower's answer can tell of the commit.
void pass_one_append(Stage& stage, const Link& link, const std::shared_ptr<composed::Receipt>& write, Instant since,
                     int attempts) {
  struct Seen {
    bool entries = false, answer = false;
  };
  const auto seen = std::make_shared<Seen>();
  stage.filter().set_rule({[=, &stage](const Message& message) {
    if (message.from != link.first) {
      seen->answer = seen->entries;
      return Fate::pass;
    }
    if (seen->answer || (stage.has_payload(message) && message.arrived <= since)) return Fate::wait;
    seen->entries = seen->entries || stage.has_payload(message);
    return Fate::pass;
  }});
  const auto is_acknowledged = [write] { return write->acknowledged > 0; };
  reset_sender_unless(stage, [seen] { return seen->entries; });
  stage.await([=] { return seen->answer || is_acknowledged(); }, stage.patience(1));
  stage.await(is_acknowledged, stage.elections(0.4), [=, &stage](bool is_done) {
    if (is_done && seen->entries) return;
    if (!is_done && seen->entries && attempts > 1)
      return pass_one_append(stage, link, write, Instant::min(), attempts - 1);
    if (!seen->entries && !stage.filter().kept().empty()) return stage.rule_out(no_overtaking);
    stage.miss(fmt::format("{} did not commit a write with one request to {}", link.first, link.second));
  });
}

// A server may drop a request whose sender has given up, so where requests are answered, the answer is the receipt.
void await_receipt(Stage& stage, const std::vector<Message>& delivered) {
  const auto needs_answer = [&stage](const Message& message) {
    const bool can_answer = !stage.state().has_reset_sender && !stage.state().absences.contains(message.to);
    return stage.filter().sees_replies() && !message.is_reply && can_answer;
  };
  const auto has_arrived = std::make_shared<bool>(!std::ranges::all_of(delivered, needs_answer));
  stage.filter().set_observer([=, since = stage.now()](const Message& answer, Fate) {
    for (const Message& request : delivered) {
      const bool is_back =
          answer.from == request.to && answer.to == request.from && answer.connection == request.connection;
      if (is_back && answer.arrived >= since) *has_arrived = true;
    }
  });
  stage.await([has_arrived] { return *has_arrived; }, stage.elections(1),
              [&stage](bool is_seen) {
                stage.filter().set_observer({});
                if (is_seen) stage.see(Fact::late_message);
              });
}

// The receiver of this reply gave up on it so soon that no script could have begun another term in time.
bool cannot_outlast_term(const Stage* stage, const Message& message) {
  const RaftMessage* reply = message.meaning();
  const std::int64_t present_term = std::max(stage->term(message.to), stage->last_led_term());
  const bool is_of_older_term = reply != nullptr && reply->is_reply && reply->term < present_term;
  return is_of_older_term && message.closed_after && *message.closed_after < stage->elections(0.75);
}

// Tells which messages belong to an exchange.
struct ExchangeMembers {
  Link link;
  bool is_of_leader = false, needs_snapshot = false;
  bool is_read = false;             // Only Raft's messages then belong to it.
  std::optional<MessageKind> kind;  // Only these belong to it, if it is read.

  [[nodiscard]] bool is_first(Stage& stage, const Message& message) const {
    const SeenMessages& seen = stage.filter().seen();
    if (is_read && kind) {
      const Link own = is_reply(*kind) ? Link(message.to, message.from) : Link(message.from, message.to);
      return own == link && seen.is_of_kind(message, *kind);
    }
    if (Link(message.from, message.to) != link) return false;
    if (!is_of_leader) {
      const bool is_request = stage.filter().sees_replies() && !message.is_reply;
      return is_request || stage.has_payload(message, /*is_of_leader=*/false);
    }
    if (!is_read) return stage.has_payload(message);
    if (seen.is_of_kind(message, MessageKind::chunk)) return true;
    // A snapshot may be in a format that is not read.
    if (needs_snapshot) return message.meaning() == nullptr && !message.answers && stage.has_payload(message);
    return seen.is_of_kind(message, MessageKind::entries);
  }

  [[nodiscard]] bool is_further(Stage& stage, const Message& message) const {
    const bool is_between = Link(message.from, message.to) == link || Link(message.to, message.from) == link;
    const bool is_unread_snapshot = needs_snapshot && stage.filter().seen().snapshots_to(link.second) == 0;
    return is_between && (!is_read || is_unread_snapshot || message.meaning() != nullptr);
  }
};

// A follower that has caught up is sent no such message any more, but its last reply may still be on its way.
void await_kind(Stage& stage, const Scenario::Exchange& exchange, const std::shared_ptr<int>& seen) {
  const auto is_seen = [seen] { return *seen > 0; };
  const auto is_level = [=, &stage, goal = stage.commit(*exchange.from)] {
    return exchange.lag && stage.sees_positions() && stage.commit(*exchange.to) >= goal;
  };
  stage.await([=] { return is_seen() || is_level(); }, stage.patience(6));
  stage.await(is_seen, stage.elections(0.5));
}

bool has_caught_up(Stage& stage, const NodeName& follower, const NodeName& leader) {
  return stage.sees_positions() && stage.status(leader).leads() && stage.commit(follower) >= stage.commit(leader);
}

// A leader may keep its log behind a snapshot.
void require_snapshot(Stage& stage, const Scenario::Exchange& exchange, const std::shared_ptr<int>& seen) {
  await_kind(stage, exchange, seen);
  stage.then([=, &stage] {
    if (*seen > 0 || !has_caught_up(stage, *exchange.to, *exchange.from)) return;
    const std::string lack = stage.state().lack;
    stage.rule_out(lack.empty() ? *exchange.to + " caught up without a snapshot; let the leader keep fewer entries"
                                : lack);
  });
}

void tell_of_kept(Stage& stage, const std::string& which) {
  if (stage.filter().kept().empty()) return stage.miss(nothing_kept);
  const Message kept = stage.filter().kept().back();
  stage.filter().set_rule({});
  const std::string what =
      kept.meaning() != nullptr ? "\"" + label_of(*kept.meaning()) + "\"" : fmt::format("{} bytes", kept.size);
  stage.tell(fmt::format("{} is delayed: {} from {} to {}.", which, what, kept.from, kept.to));
}

}  // namespace

std::shared_ptr<int> Scenario::watch_exchange(std::optional<MessageKind> kind, int nth, bool keeps,
                                              const Exchange& exchange) {
  const Node from = exchange.from, to = exchange.to;
  auto seen = std::make_shared<int>(0);
  if (exchange.lag) exchange.lag();
  add([=, needs_snapshot = exchange.needs_snapshot](Stage& stage) {
    const bool leads = stage.status(*from).leads();
    const ExchangeMembers members{.link = {*from, *to},
                                  .is_of_leader = leads,
                                  .needs_snapshot = needs_snapshot,
                                  .is_read = leads && stage.calibration().reads_messages,
                                  .kind = kind};
    const int last = members.is_read && kind ? 1 : nth;
    *seen = 0;
    stage.connect({*from, *to});
    stage.filter().set_rule({[=, &stage](const Message& message) {
      if (*seen > 0 ? !members.is_further(stage, message) : !members.is_first(stage, message)) return Fate::pass;
      ++*seen;
      if (keeps && *seen == last) return Fate::keep;
      return *seen > last ? Fate::wait : Fate::pass;
    }});
  });
  exchange.cause();
  add([=](Stage& stage) {
    if (kind && stage.calibration().reads_messages) return await_kind(stage, exchange, seen);
    if (exchange.needs_snapshot && stage.calibration().reads_messages) require_snapshot(stage, exchange, seen);
    stage.require([=] { return *seen >= std::max(nth, 1); }, stage.patience(6),
                  fmt::format("{} sent {} nothing but heartbeats", *from, *to));
  });
  return seen;
}

void Scenario::keep_message(std::optional<MessageKind> kind, int nth, const Exchange& exchange) {
  if (nth == 0) require_readable_messages();
  const auto seen = watch_exchange(kind, nth, true, exchange);
  // The snapshots of a system may be unreadable although its appends are read.
  const bool may_count = kind && nth > 0 && exchange.needs_snapshot;
  const std::vector<Step> by_number = take_steps_of([&] {
    if (may_count) keep_message(nth, exchange);
  });
  add([=, from = exchange.from, to = exchange.to](Stage& stage) {
    if (!kind || !stage.calibration().reads_messages)
      return tell_of_kept(stage, fmt::format("Message {} of that exchange", nth));
    if (*seen > 0) return tell_of_kept(stage, fmt::format("The first {}", noun_of(*kind)));
    stage.filter().set_rule({});
    if (!stage.state().lack.empty() && stage.filter().seen().snapshots_to(*to) == 0)
      return stage.rule_out(stage.state().lack);
    const std::string absence = fmt::format("{} exchanged no {}", listed({*from, *to}), noun_of(*kind));
    const bool is_over = has_caught_up(stage, *to, *from);
    if (is_over && may_count) return take(by_number, stage);
    stage.miss(absence);
  });
}

void Scenario::hold_first_acknowledgement(const Exchange& exchange) {
  const auto has_accepted = std::make_shared<bool>(false);
  add([=, leader = exchange.from, follower = exchange.to](Stage& stage) {
    *has_accepted = false;
    const auto fate = [=, &stage](const Message& message) {
      const auto is = [&](MessageKind kind) { return stage.filter().seen().is_of_kind(message, kind); };
      const bool accepts =
          is(MessageKind::snapshot_reply) || (is(MessageKind::entries_reply) && is(MessageKind::acknowledgement));
      *has_accepted = *has_accepted || (message.from == *follower && accepts);
      return *has_accepted && (message.from == *follower || message.to == *follower) ? Fate::wait : Fate::pass;
    };
    stage.connect({*leader, *follower});
    stage.filter().set_rule({fate});
  });
  exchange.cause();
  add([=, leader = exchange.from, follower = exchange.to](Stage& stage) {
    stage.require([=] { return *has_accepted; }, stage.patience(6), *follower + " accepted no entry");
    stage.then([=, &stage] {
      stage.filter().set_link({*leader, *follower}, Fate::wait);
      stage.filter().set_link({*follower, *leader}, Fate::wait);
      stage.filter().set_rule({});
      stage.tell(fmt::format("{} stores the first of what {} sends it, and the rest is held.", *follower, *leader));
    });
  });
}

void Scenario::hold_after(int messages, const Exchange& exchange) {
  watch_exchange(std::nullopt, messages, false, exchange);
  add([messages, from = exchange.from, to = exchange.to](Stage& stage) {
    stage.filter().set_link({*from, *to}, Fate::wait);
    stage.filter().set_link({*to, *from}, Fate::wait);
    stage.filter().set_rule({});
    stage.tell(
        fmt::format("After {} between {}, the rest is held.", several(messages, "message"), listed({*from, *to})));
    stage.let_react(*to);
  });
}

void Scenario::keep_next(const Group& senders, const Node& receiver) {
  add([=](Stage& stage) {
    const Nodes names = names_of(senders);
    // A leader waits for replies. Other bytes must not stand in for one, or block it on its connection.
    const bool needs_reply = stage.calibration().reads_messages && stage.status(*receiver).leads();
    for (const NodeName& from : names) {
      stage.filter().set_link({from, *receiver}, Fate::keep);
      if (needs_reply) stage.filter().select({from, *receiver}, MessageKind::unread, Fate::pass);
    }
    const auto has_sent = [=, &stage](const NodeName& from) {
      const auto is_on_link = [&](const Message& message) {
        return message.from == from && message.to == *receiver && (message.answers || !needs_reply);
      };
      return std::ranges::any_of(stage.filter().kept(), is_on_link);
    };
    stage.require([=] { return std::ranges::all_of(names, has_sent); }, stage.patience(1),
                  fmt::format("{} sent nothing to {}", listed(names), *receiver));
    stage.then([=, &stage] {
      for (const NodeName& from : names) {
        stage.filter().unselect({from, *receiver}, MessageKind::unread);
        stage.filter().set_link({from, *receiver}, Fate::wait);
      }
      stage.tell(fmt::format("The last messages from {} to {} are delayed.", listed(names), *receiver));
    });
  });
}

void Scenario::overtake(const Node& leader, const Node& follower) {
  talk({leader, follower});
  add([=](Stage& stage) {
    if (stage.filter().kept().empty()) return stage.miss(nothing_kept);
    const Message kept = stage.filter().kept().back();
    const std::size_t copies = stage.filter().kept().size();
    const auto was_overtaken = std::make_shared<bool>(kept.connection == 0);
    stage.filter().set_rule({[=](const Message& message) {
      *was_overtaken = *was_overtaken || message.from == kept.from;
      return Fate::pass;
    }});
    stage.send_writes(*leader, 2, Effort::until_ok);
    const auto is_done = [&stage] { return stage.clients().is_done(); };
    if (!kept.is_reply) reset_sender_unless(stage, is_done);
    stage.await(is_done, stage.patience(3), [=, &stage](bool are_written) {
      if (are_written) return stage.tell(fmt::format("{} commits 2 writes with {}.", *leader, *follower));
      if (stage.filter().kept().size() > copies)
        return stage.rule_out("the leader does not go on before a copy of the delayed message has arrived");
      // Heartbeats may have a connection of their own, which keeps the leader in office.
      if (*was_overtaken && !stage.status(*leader).leads()) return stage.miss(*leader + " was deposed");
      stage.rule_out(no_overtaking);
    });
  });
}

void Scenario::commit_unannounced(const Node& leader, const Node& follower) {
  need_clients(leader, 1);
  add([=](Stage& stage) {
    stage.connect_only({*leader, *follower});
    pass_one_append(stage, {*leader, *follower}, stage.send_writes(*leader, 1, Effort::if_free), stage.now(), 3);
  });
  add([=](Stage& stage) {
    stage.filter().freeze();
    stage.tell(fmt::format("{} commits a write with {}, which does not learn of the commit.", *leader, *follower));
  });
}

void Scenario::deliver() {
  if (!decisive(Fact::late_message)) return lose_kept();
  release_kept();
}

void Scenario::release_kept() {
  add([](Stage& stage) {
    std::vector<Message> kept = stage.filter().kept();
    const bool is_too_late = !kept.empty() && std::ranges::all_of(kept, std::bind_front(cannot_outlast_term, &stage));
    std::erase_if(kept, [](const Message& message) { return message.closed_after.has_value(); });
    stage.filter().deliver();
    if (is_too_late)
      return stage.rule_out(
          "a node closes its connection sooner than an election takes, so no reply outlasts its term");
    if (kept.empty() && stage.state().has_reset_sender)
      return stage.rule_out("a node drops a connection that its peer has replaced, so no message comes late");
    if (kept.empty()) {
      stage.state().obstacles[Fact::late_message] =
          "the receiver of the delayed message had given up, and closed its connection";
      return stage.tell("The receiver of the delayed message has closed its connection.");
    }
    std::set<NodeName> receivers;
    for (const Message& message : kept) receivers.insert(message.to);
    stage.tell(fmt::format("What was delayed now reaches {}.", listed({receivers.begin(), receivers.end()})));
    await_receipt(stage, kept);
    for (const NodeName& node : receivers) stage.let_react(node, stage.elections(0.1));
  });
  add([](Stage& stage) { stage.filter().end_delivery(); });
}

void Scenario::deliver_all() {
  add([](Stage& stage) {
    stage.filter().unselect_all();
    if (stage.filter().kept().empty()) return;
    stage.filter().deliver();
    stage.tell("What was delayed now arrives.");
    stage.sleep(stage.elections(0.15));
    stage.then([&stage] { stage.filter().end_delivery(); });
  });
}

void Scenario::bypass_kept(const Group& group) {
  add([=](Stage& stage) {
    const Nodes names = names_of(group);
    const auto is_within = [&](const Message& message) {
      return std::ranges::count(names, message.from) > 0 && std::ranges::count(names, message.to) > 0;
    };
    if (std::ranges::any_of(stage.filter().kept(), is_within)) stage.filter().reset_senders_of_kept();
  });
}

void Scenario::lose_kept() {
  add([](Stage& stage) {
    stage.filter().lose_kept();
    stage.tell("What was delayed is lost.");
  });
}

}  // namespace faultline::suite
