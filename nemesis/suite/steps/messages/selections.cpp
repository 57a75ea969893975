// The steps that hold messages by what they are, such as every snapshot to one follower.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/stage/stage.hpp"
#include "nemesis/suite/steps/scenario.hpp"

namespace faultline::suite {
namespace {

void select_messages(Stage& stage, const Scenario::Messages& messages, Fate fate, const char* outcome) {
  stage.filter().select({*messages.from, *messages.to}, messages.kind, fate);
  stage.tell(fmt::format("Every {} from {} to {} {}.", noun_of(messages.kind), *messages.from, *messages.to, outcome));
}

// With `is_limit`, the system does not do this if one of the two has led the other for the time of an election.
void require_of_pair(Stage& stage, const Nodes& pair, const Stage::Condition& holds, const std::string& otherwise,
                     bool is_limit = false) {
  const Instant long_enough = stage.now() + stage.elections(1);
  const auto is_over = [=, &stage] { return holds() || stage.leader_of(pair).empty(); };
  stage.await(is_over, stage.patience(1), [=, &stage](bool) {
    if (holds()) return;
    if (stage.now() < long_enough) return stage.miss(otherwise + " before the term ended");
    if (is_limit) return stage.rule_out(otherwise);
    stage.miss(otherwise);
  });
}

// One request with entries or with the end of a snapshot passes. The leader's later ones wait for its reply.
struct Delivery {
  std::optional<RaftMessage> request, reply;

  Fate fate_of_request(const SeenMessages& seen, const Message& message) {
    if (message.meaning() == nullptr) return Fate::pass;
    if (request) return Fate::wait;
    for (const RaftMessage& part : message.contents) {
      if (!part.entries.empty()) request = part;
    }
    if (seen.is_of_kind(message, MessageKind::snapshot)) request = *message.meaning();
    return Fate::pass;
  }

  void see_reply(const SeenMessages& seen, const Message& message) {
    if (!request || reply) return;
    const MessageKind awaited = request->entries.empty() ? MessageKind::snapshot_reply : MessageKind::entries_reply;
    if (seen.is_of_kind(message, awaited)) reply = *message.meaning();
  }
};

// A refusal may send the leader back by a whole term, to entries that the follower once committed as the leader.
bool has_only_known_entries(Stage& stage, const NodeName& follower, const RaftMessage& request) {
  return !request.entries.empty() && request.last_index() <= stage.state().commit_marks[follower];
}

using TakenRequest = std::function<void(const RaftMessage&)>;

// A leader that steps back by one entry for each refusal needs several attempts.
void pass_until_taken(Stage& stage, const Link& link, int attempts, const TakenRequest& next) {
  const auto delivery = std::make_shared<Delivery>();
  stage.connect({link.first, link.second});
  stage.filter().set_rule({[=, &stage](const Message& message) {
    if (Link(message.from, message.to) == link) return delivery->fate_of_request(stage.filter().seen(), message);
    if (Link(message.to, message.from) == link) delivery->see_reply(stage.filter().seen(), message);
    return Fate::pass;
  }});
  const auto is_over = [=, &stage] { return delivery->reply || !stage.status(link.first).leads(); };
  stage.await(is_over, stage.patience(4), [=, &stage](bool) {
    const bool is_refused = delivery->reply && delivery->reply->accepts == false;
    const bool is_in_vain =
        is_refused || (delivery->reply && has_only_known_entries(stage, link.second, *delivery->request));
    if (is_in_vain && attempts > 1) return pass_until_taken(stage, link, attempts - 1, next);
    if (is_in_vain || !delivery->reply) return stage.miss(link.second + " took nothing from " + link.first);
    stage.filter().freeze();
    stage.tell(fmt::format("{} takes \"{}\" from {}, and nothing more.", link.second, label_of(*delivery->request),
                           link.first));
    next(*delivery->request);
  });
}

constexpr int most_requests = 40;

}  // namespace

void Scenario::require_readable_messages() {
  add([](Stage& stage) {
    if (!stage.calibration().reads_messages)
      stage.rule_out("the messages between the nodes are not read; `faultline doctor` says why");
  });
}

void Scenario::if_readable(const std::function<void()>& steps, const std::function<void()>& otherwise) {
  add([by_kind = take_steps_of(steps), by_order = take_steps_of(otherwise)](Stage& stage) {
    take(stage.calibration().reads_messages ? by_kind : by_order, stage);
  });
}

void Scenario::if_streams(const std::function<void()>& steps, const std::function<void()>& otherwise) {
  add([on_streams = take_steps_of(steps), on_calls = take_steps_of(otherwise)](Stage& stage) {
    take(stage.filter().sees_replies() ? on_calls : on_streams, stage);
  });
}

void Scenario::hold_every(const Messages& messages) {
  add([=](Stage& stage) { select_messages(stage, messages, Fate::wait, "is held"); });
}

void Scenario::keep_every(const Messages& messages) {
  add([=](Stage& stage) { select_messages(stage, messages, Fate::keep, "is delayed"); });
}

void Scenario::lose_every(const Messages& messages) {
  add([=](Stage& stage) { select_messages(stage, messages, Fate::lose, "is lost"); });
}

void Scenario::pass_every(const Messages& messages) {
  add([=](Stage& stage) { select_messages(stage, messages, Fate::pass, "arrives"); });
}

void Scenario::unselect(const Messages& messages) {
  add([=](Stage& stage) {
    const Link link(*messages.from, *messages.to);
    if (!stage.filter().unselect(link, messages.kind) || stage.filter().fate_of(link) != Fate::pass) return;
    stage.tell(fmt::format("No further {} from {} to {} is held.", noun_of(messages.kind), link.first, link.second));
  });
}

void Scenario::pass_oldest(const Messages& messages) {
  add([=](Stage& stage) {
    if (stage.filter().pass_oldest({*messages.from, *messages.to}, messages.kind))
      stage.tell(fmt::format("The first {} from {} reaches {}.", noun_of(messages.kind), *messages.from, *messages.to));
  });
}

void Scenario::release_every(const Messages& messages) {
  add([=](Stage& stage) {
    stage.filter().deliver({*messages.from, *messages.to}, messages.kind);
    stage.tell(
        fmt::format("The delayed {} from {} now reaches {}.", noun_of(messages.kind), *messages.from, *messages.to));
    stage.let_react(*messages.to);
  });
}

void Scenario::await_kept(const Messages& messages) {
  add([=](Stage& stage) {
    const auto is_kept = [=, &stage] {
      const auto is_such = [&](const Message& kept) { return stage.filter().seen().is_of_kind(kept, messages.kind); };
      return std::ranges::any_of(stage.filter().kept(), is_such);
    };
    const std::string otherwise = fmt::format("{} sent {} no {}", *messages.from, *messages.to, noun_of(messages.kind));
    if (messages.kind == MessageKind::vote_request) return stage.require(is_kept, stage.elections(0.2), otherwise);
    const Nodes pair{*messages.from, *messages.to};
    // The first connection to a node that has just started may take a while, and so may a transfer in many chunks.
    stage.await([=, &stage] { return !stage.poll(*messages.to).role.empty(); }, stage.patience(4));
    const auto has_begun = [=, &stage] {
      return is_kept() ||
             (messages.kind == MessageKind::snapshot && stage.filter().seen().snapshots_to(*messages.to) > 0);
    };
    require_of_pair(stage, pair, has_begun, otherwise);
    stage.await([=, &stage] { return is_kept() || stage.leader_of(pair).empty(); }, stage.patience(4));
    stage.require(is_kept, {}, otherwise);
  });
}

void Scenario::await_offered(const Node& follower, const Node& leader, int count) {
  needs_.commit_index = true;
  add([=](Stage& stage) {
    const auto has_them = [=, &stage, goal = stage.state().commit_marks[*leader] + count] {
      return stage.filter().seen().last_passed_entry({*leader, *follower}) >= goal;
    };
    require_of_pair(stage, {*leader, *follower}, has_them,
                    fmt::format("{} did not send {} unacknowledged entries to {}", *leader, count, *follower),
                    /*is_limit=*/true);
  });
}

void Scenario::await_commit(const Node& node, const Node& leader, int count) {
  needs_.commit_index = true;
  add([=](Stage& stage) {
    const std::int64_t goal = stage.state().commit_marks[*leader] + count;
    const auto knows_commit = [=, &stage] {
      stage.poll(*node);
      return stage.commit(*node) >= goal;
    };
    require_of_pair(stage, {*leader, *node}, knows_commit, *node + " did not learn of a commit");
    // A snapshot covers only what is applied. An applied index may skip the entries that carry no command.
    stage.await([=, &stage] { return stage.poll(*node).applied.value_or(goal) >= goal; }, stage.elections(0.1));
  });
}

void Scenario::replicate_once(const Node& leader, const Node& follower) {
  add([=](Stage& stage) { pass_until_taken(stage, {*leader, *follower}, most_requests, [](const RaftMessage&) {}); });
}

void Scenario::replicate_old_entries(const Node& leader, const Node& follower) {
  add([=](Stage& stage) {
    pass_until_taken(stage, {*leader, *follower}, most_requests, [=, &stage](const RaftMessage& request) {
      if (request.entries.empty()) return stage.miss(*follower + " was sent a snapshot instead of the entries");
      if (request.entries.back().term >= request.term)
        return stage.rule_out("a leader sends a follower all the entries that it lacks in one request");
      stage.let_react(*follower);
    });
  });
}

void Scenario::expect_term_of_kept(std::strong_ordering to_receivers) {
  add([=](Stage& stage) {
    const std::vector<Message> kept = stage.filter().kept();
    if (kept.empty() || kept.front().meaning() == nullptr) return;
    const NodeName& receiver = kept.front().to;
    const std::int64_t term = kept.front().meaning()->term.value_or(0);
    if ((term <=> stage.term(receiver)) != to_receivers)
      stage.doubt(fmt::format("{} was in term {} when the delayed message of term {} was due", receiver,
                              stage.term(receiver), term));
  });
}

}  // namespace faultline::suite
