// The audits, and the restart between them. The first tests what the nodes have in memory, before anything cures it. The
// second tests their disks, before the next snapshot repairs those.
#include <fmt/format.h>

#include <algorithm>

#include "player.hpp"

namespace faultline::composed {

Nodes Player::silent_members() const {
  Nodes silent = members();
  std::erase_if(silent, [this](const NodeName& node) {
    return at_.doubtful.contains(node) || (sees_positions_ ? status_of(node) != nullptr : !is_down(node));
  });
  return silent;
}

void Player::audit() {
  script_.await([this] { return nemesis_.is_idle(); }, Duration::max());
  expect({.text = "every node to run and to answer the status probe",
          .holds = [this] { return silent_members().empty(); },
          .pace = options_.recovery_limit,
          .is_essential = true,
          .is_of_processes = true},
         [](bool) {});
  if (sees_roles_) expect_leader(elections(10));
  script_.then([this] {
    is_polling_ = false;
    load_ = Parts::Load::silence;
  });
  then(&Player::compare_replicas);
  const auto audit_writes = [this] { require_service(Request::Kind::put, {clients_.fresh_key()}); };
  if (!episode_.is_scripted()) {
    then(&Player::audit_keys);
    script_.then(audit_writes);
  } else {
    then(&Player::overtake_followers);
    script_.then(audit_writes);
    script_.then([this] { await_marker(3); });
    then(&Player::audit_keys);
  }
  // A node may keep a member change that was never committed until the leader has written again.
  const bool has_test_changed_members = episode_.is_scripted() && !stage_.state().member_changes.empty();
  if (episode_.changes_members() || has_test_changed_members) then(&Player::compare_replicas);
  script_.then([this] { watch_.see_passed_audit(); });
}

void Player::audit_keys() {
  std::vector<std::uint64_t> keys = at_.keys;
  Rng rng = faults_.chance("old keys").fork(begun_);
  for (int n = 0; n < 2 && !old_keys_.empty(); ++n) keys.push_back(rng.pick(old_keys_));
  std::set<std::uint64_t> seen;
  std::erase_if(keys, [&](std::uint64_t key) { return !seen.insert(key).second; });
  // A walk writes many keys. Its nodes' digests are equal, so one answer stands for all.
  constexpr std::size_t read_everywhere = 2;
  for (; !episode_.walk.empty() && options_.compares_digests && keys.size() > read_everywhere; keys.pop_back())
    clients_.send({Request::Kind::read, keys.back()});
  require_service(Request::Kind::read, keys);
}

// Many stores answer reads from memory, and that must fail only the tests of reads. So a test's audit writes a new key,
// and waits until each node shows it. Such a node has applied all earlier writes, and any wrong answer is real damage.
void Player::await_marker(int attempts) {
  const std::uint64_t marker = clients_.fresh_key();
  const std::uint64_t earlier_writes = clients_.ended_writes();
  clients_.send({.kind = Request::Kind::put, .key = marker});
  require_answers("the write of its audit");
  script_.then([this, marker] { send_to_serving_nodes({.key = marker, .counts = Request::Counts::value}); });
  await_clients(options_.recovery_limit, [=, this](bool is_everywhere) {
    if (!is_everywhere) return at_.keys.push_back(marker);
    // Another write, such as one that a node has retried, may lie behind the marker in the log.
    if (attempts > 1 && clients_.ended_writes() > earlier_writes + 1) await_marker(attempts - 1);
  });
}

void Player::compare_replicas() {
  if (!sees_status_) return;
  // Digests can be compared only at one position.
  const auto is_level = [this, since = now_](const NodeName& node) {
    return at_.doubtful.contains(node) || (position_of(node) == position_of(leader_) && status_of(node) != nullptr &&
                                           views_.at(node).sampled >= since);
  };
  script_.await([this, is_level] { return std::ranges::all_of(members(), is_level); }, election_time_,
                [this](bool) {
                  watch_.begin_step({"episodes", "the replicas to agree", options_.recovery_limit});
                  const Id question = nemesis_.ask(await_replicas_f);
                  await_fault(question);
                  script_.then([this, question] {
                    const Value answer = nemesis_.report(question);
                    if (!answer.get("behind").is_null() && !damaged_.empty()) return stop_for_damage();
                    if (!answer.get("behind").is_null() || !answer.get("differing").is_null())
                      stop(WaitResult::broken, fmt::format("the replicas did not agree in episode {}", begun_));
                  });
                });
}

// A follower that has applied entries which were then overwritten is ahead of its leader, and so seems to have caught up.
// That harm would show only in a later test, or never.
void Player::overtake_followers() {
  constexpr std::int64_t most_writes = 200;
  const auto of_leader = position_of(leader_);
  if (!of_leader) return;
  std::int64_t lead = 0;
  for (const NodeName& node : members()) lead = std::max(lead, position_of(node).value_or(0) - *of_leader);
  if (lead == 0) return;
  send_writes(static_cast<std::uint64_t>(std::min(lead + 1, most_writes)), {Request::Kind::put});
  require_answers("the writes of its audit");
  then(&Player::compare_replicas);
}

// Every node must serve if every node has been seen to. Otherwise each is still read once, since it may answer wrongly.
void Player::send_to_serving_nodes(const Request& request) {
  const bool is_read = request.kind == Request::Kind::read;
  const bool must_all_serve = watch_.does_every_node_serve(is_read ? service::Need::reads : service::Need::writes);
  Nodes nodes = options_.nodes;
  std::erase_if(nodes, [this](const NodeName& node) { return at_.doubtful.contains(node); });
  const auto try_node = [&](const NodeName& node, Request::Effort effort) {
    clients_.send({.key = request.key, .node = node, .effort = effort, .counts = request.counts});
  };
  // Clients do not follow a redirect to the spare node.
  if (must_all_serve && std::ranges::count(options_.spares, leader_) == 0) {
    send_to_nodes(nodes, request);
  } else {
    clients_.send(request);
    for (const NodeName& node : is_read ? nodes : Nodes()) {
      if (node != leader_)
        try_node(node, clients_.ignores_reads(node) ? Request::Effort::if_free : Request::Effort::once);
    }
  }
  if (is_read && has_voter_) try_node(options_.spares.front(), Request::Effort::once);
}

void Player::require_service(Request::Kind kind, const std::vector<std::uint64_t>& keys) {
  for (const std::uint64_t key : keys) send_to_serving_nodes({kind, key});
  require_answers(kind == Request::Kind::read ? "the reads of its audit" : "the write of its audit");
}

// If the system refuses, its members are in doubt, and only the healing at the end of the run settles them.
void Player::undo(Id& member_change) {
  if (member_change == 0) return;
  const Id id = std::exchange(member_change, 0);
  load_ = Parts::Load::trickle;
  if (episode_.is_scripted()) is_polling_ = true;
  watch_.begin_step({"episodes", "a member change to be undone", options_.recovery_limit});
  heal(id);
  script_.then([this, id] {
    if (at_.voter == 0) has_voter_ = false;
    at_.doubtful.clear();
    if (!nemesis_.report(id).get("refused").is_null()) {
      if (episode_.is_scripted()) notes_.push_back(episode_end_note());  // Its audits have passed.
      return stop(WaitResult::not_owed, "the system may refuse a member change");
    }
    expect_leader(elections(10));
  });
}

void Player::restart() {
  if (episode_.restart == Parts::Restart::absent) return;
  if (episode_.is_scripted()) notes_.push_back(test_phase_note(TestPhase::restart));
  if (std::ranges::count(members(), at_.victim) == 0) at_.victim = leader_;
  const Nodes nodes = episode_.restart_on == Parts::Restarted::all ? members() : Nodes{at_.victim};
  load_ = episode_.load;
  is_polling_ = true;
  if (episode_.corrupts()) return corrupt_victim();
  if (episode_.restart == Parts::Restart::transfer) {
    transfer_to_victim(members().size());
    return then(&Player::audit);
  }
  if (episode_.restart == Parts::Restart::power) {
    lose_power(nodes, at_.absence);
  } else {
    at_.absence = inject(fault_on(nodes, "kill"));
  }
  script_.then([this, is_all = nodes == members()] {
    if (is_all && nemesis_.has_succeeded(at_.absence)) see(Situation::cluster_restart);
    heal(at_.absence);
  });
  then(&Player::audit);
}

// Some damage shows only when its node leads. If the victim is away, this ends with the transfer that fails.
void Player::transfer_to_victim(std::size_t attempts) {
  suite::Scenario steps;
  steps.transfer_until(suite::Node(at_.victim), suite::Node(leader_), suite::group_of(reachable()),
                       static_cast<int>(attempts));
  take_steps(steps, [this](const suite::TestState& state) {
    if (!away_.empty() && nemesis_.has_succeeded(state.transfer)) see(Situation::transfer_with_absentee);
  });
}

}  // namespace faultline::composed
