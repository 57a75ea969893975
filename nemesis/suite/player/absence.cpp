// The steps of an episode up to the victim's return.
#include <algorithm>

#include "nemesis/suite/episodes/words.hpp"
#include "player.hpp"

namespace faultline::composed {

void Player::prepare() {
  load_ = episode_.load;
  while (at_.keys.size() < key_count) at_.keys.push_back(clients_.fresh_key());
  if (episode_.command == Parts::Command::voter_leaves) change_voters();
  if (episode_.command == Parts::Command::non_voter && !has_non_voter_) {
    suite::Scenario steps;
    steps.add_learner();
    take_steps(steps, [this](const suite::TestState& state) {
      has_non_voter_ = true;
      for (const Id change : state.member_changes) heal(change);
    });
  }
  expect_leader(options_.recovery_limit, [this](bool) {
    for (const Key key : {polled, deleted}) clients_.send({Request::Kind::put, at_.keys[key]});
    clients_.send({.kind = Request::Kind::put, .key = at_.keys[overwritten], .receipt = at_.first_write});
    clients_.send({Request::Kind::append, at_.keys[appended]});
  });
  require_answers("its first writes");
  script_.then([this] {
    Nodes candidates = options_.nodes;
    if (candidates.size() > 1) std::erase(candidates, leader_);
    // Without a disruption, the victim is only the node that is struck or restarted.
    const bool is_leader = episode_.disruption == Parts::Disruption::absent
                               ? faults_.chance("role").chance(0.5)
                               : episode_.victim != Parts::Victim::follower;
    at_.first_leader = leader_;
    at_.victim = is_leader ? leader_ : faults_.chance("victim").pick(candidates);
    script_.await(catching_up(at_.victim), elections(2), [this](bool) { is_polling_ = true; });
  });
}

void Player::begin_condition() {
  const Nodes others = followers();
  const NodeName follower = at_.victim != leader_ ? at_.victim : faults_.chance("follower").pick(others);
  const std::array<Nodes, 4> by_scope{Nodes{leader_}, Nodes{follower}, others, members()};
  // A disk fails only for a moment, since that stops most nodes.
  const auto lasts = faults_.is_disk_failing() ? std::optional(faults_.time("failing time", 20, 200)) : std::nullopt;
  for (const Fault& fault : faults_.condition(by_scope[static_cast<std::size_t>(episode_.condition_on)]))
    at_.conditions.push_back(inject(fault, fault.kind == "slow_disk" ? std::nullopt : lasts));

  const bool is_once =
      episode_.command == Parts::Command::add_member || episode_.command == Parts::Command::remove_member;
  const bool cuts_leader_off = episode_.cuts_links() && at_.victim == leader_;
  const bool commands_first = is_once ? !cuts_leader_off : episode_.command_at == Parts::Timing::before;
  script_.then([this] {
    // Further requests are then queued behind the one that fails.
    const bool needs_writes = faults_.is_disk_failing() && episode_.command == Parts::Command::absent;
    if (episode_.load == Parts::Load::burst || needs_writes)
      send_writes(needs_writes ? 24 : 60, {.kind = Request::Kind::append, .effort = Request::Effort::if_free});
  });
  // What comes next should meet messages and file calls that are already late.
  if (!faults_.is_disk_failing())
    script_.sleep(faults_.time("lead-in", 3, 30) + faults_.latency() * faults_.chance("lateness").between(1, 10) / 4);
  if (commands_first) script_.then([this] { give_command(leader_); });
}

void Player::end_condition() {
  std::ranges::reverse(at_.conditions);
  for (const Id id : std::exchange(at_.conditions, {})) {
    script_.then([this, id] { heal(id); });
    script_.then([this, id] {
      const auto has = [&](const char* counter) {
        return nemesis_.report(id).get(counter).is_integer() && nemesis_.report(id).get(counter) != Value(0);
      };
      if (has("delayed_packets")) see(Situation::late_messages);
      if (has("io_errors") || has("failed_syncs")) see(Situation::failed_call);
    });
  }
}

// A severe condition would keep the rest of the episode from happening.
void Player::end_condition_unless(std::function<bool()> makes_progress) {
  if (at_.conditions.empty()) return;
  script_.await(std::move(makes_progress), elections(2) + faults_.latency(), [this](bool has_made_progress) {
    if (!has_made_progress) end_condition();
  });
}

// Nothing waits for the answer: a command may hang, and what follows should land inside it.
void Player::give_command(const NodeName& preferred) {
  if (episode_.command != Parts::Command::action) {
    at_.request = nemesis_.start(faults_.command({preferred}));
    if (episode_.command == Parts::Command::remove_member) at_.doubtful = {preferred};
    return script_.await([this] { return nemesis_.is_settled(at_.request); }, faults_.time("gap", 10, 60));
  }
  Rng rng = faults_.chance("repetitions");
  for (std::int64_t left = rng.chance(0.5) ? 1 : rng.between(2, 4); left > 0; --left) {
    script_.then([this, preferred] {
      at_.commands.push_back(nemesis_.start(faults_.command(addressees(episode_.action, preferred)), Duration()));
    });
    script_.sleep(faults_.time("gap", 10, 100));
  }
}

// The spare node joins as a voter, or leaves if it has joined.
void Player::change_voters() {
  if (options_.spares.empty() || has_non_voter_) return;
  const bool joins = at_.voter == 0;
  if (joins) {
    suite::Scenario steps;
    steps.add_voter();
    take_steps(steps, [this](const suite::TestState& state) { at_.voter = state.member_changes.front(); });
  } else {
    heal(at_.voter);
  }
  script_.then([this, joins] {
    const bool has_changed = nemesis_.has_succeeded(at_.voter);
    has_voter_ = joins && has_changed;
    at_.has_missed_voter = has_changed && !away_.empty();
    at_.is_serving = at_.is_serving && has_changed;
    if (has_changed && !joins) at_.voter = 0;
  });
}

// Writes are acknowledged just before, and also while syncs are held if the system does not wait for those.
void Player::lose_power(const Nodes& nodes, Id& id) {
  clients_.send({Request::Kind::append, at_.keys[appended], {}, Request::Effort::once});
  await_clients(election_time_ / 2, [this, nodes, &id](bool) {
    id = nemesis_.start(faults_.power_loss(nodes));
    if (episode_.loss == Parts::Loss::held_syncs) {
      script_.sleep(election_time_ / 20);
      script_.then([this] { send_writes(2, {.kind = Request::Kind::append, .effort = Request::Effort::if_free}); });
    }
    await_fault(id);
  });
}

void Player::take_away(const NodeName& node, Id& id) {
  Nodes all = members();
  if (!has_voter_ && episode_.command == Parts::Command::voter_joins)
    all.insert(all.end(), options_.spares.begin(), options_.spares.end());
  if (episode_.disruption == Parts::Disruption::power) {
    lose_power({node}, id);
  } else {
    id = inject(faults_.absence(episode_.disruption, node, all));
  }
  script_.then([this, node, &id] {
    if (nemesis_.has_succeeded(id)) away_.insert(node);
  });
}

// A race gets several tries. A chain of leaders is lost one by one, each as the one before returns.
void Player::go_away() {
  std::int64_t rounds = episode_.length == Parts::Length::race ? faults_.chance("rounds").between(1, 4) : 1;
  if (episode_.victim == Parts::Victim::each_leader) rounds = faults_.chance("rounds").between(3, 6);
  // The followers have this write, and do not know yet that it is committed.
  clients_.send({Request::Kind::put, at_.keys[polled], {}, Request::Effort::once});
  await_clients(election_time_ / 10);
  for (std::int64_t round = 0; round < rounds; ++round) {
    script_.then([this, round] {
      if (round > 0 && episode_.victim != Parts::Victim::each_leader) {
        away_.clear();
        heal(at_.absence);
        script_.sleep(faults_.time("between " + std::to_string(round), 10, 100));
      }
      // A node that its disk has stopped cannot be stopped again.
      if (faults_.is_disk_failing() && !episode_.cuts_links()) then(&Player::end_condition);
      if (at_.is_serving) then(&Player::depose_victim);
    });
  }
}

void Player::depose_victim() {
  const Id earlier = at_.absence;
  if (episode_.victim != Parts::Victim::follower) at_.victim = leader_;
  const bool leads = at_.victim == leader_;
  const auto term = views_.contains(leader_) ? views_.at(leader_).status.value_or(NodeStatus()).term : std::nullopt;
  take_away(at_.victim, at_.absence);
  script_.then([this, earlier, leads, term] {
    std::erase_if(away_, [this](const NodeName& node) { return node != at_.victim; });
    nemesis_.stop(earlier);
    at_.left_at = now_;
    at_.is_serving = !away_.empty();
    at_.earlier_backlog = clients_.unanswered_backlog();
    const bool is_burst = episode_.backlog == Parts::Backlog::burst && earlier == 0;
    Rng rng = faults_.chance("backlog");
    if (episode_.backlog != Parts::Backlog::absent)
      send_writes(is_burst ? 40 + rng.below(120) : 1 + rng.below(4),
                  {Request::Kind::append, 0, at_.victim, Request::Effort::backlog});
    const bool is_once =
        episode_.command == Parts::Command::add_member || episode_.command == Parts::Command::remove_member;
    if (is_once ? at_.request == 0 : episode_.command_at == Parts::Timing::at_victim && episode_.cuts_links())
      give_command(at_.victim);
    if (episode_.length == Parts::Length::race && episode_.victim != Parts::Victim::each_leader) {
      script_.sleep(faults_.time("away " + std::to_string(clients_.acknowledged_writes() % 4), 20, 150));
    } else if (leads && at_.is_serving) {
      // The news of its successor would otherwise wait for it in its connections.
      if (episode_.wake == Parts::Wake::cut_off && episode_.disruption == Parts::Disruption::pause &&
          episode_.victim == Parts::Victim::leader)
        at_.cut = inject(faults_.absence(Parts::Disruption::partition, at_.victim, members()));
      at_.deposed_term = term;
      then(&Player::await_successor);
    } else {
      script_.sleep(episode_.length == Parts::Length::election ? elections(2) : election_time_ / 4);
    }
  });
}

void Player::await_successor() {
  const bool is_first = !std::exchange(knows_election_time_, true) && options_.nodes.size() > 2;
  const bool is_timed = is_first || episode_.length == Parts::Length::failover;
  if (sees_roles_) end_condition_unless([this] { return !seen_leader().empty(); });
  const Duration timed_limit = std::max(options_.failover_limit, options_.first_election_limit);
  expect_leader(is_timed ? timed_limit : elections(5), [this](bool is_elected) {
    at_.deposed_term.reset();
    at_.is_serving = at_.was_deposed = is_elected;
    if (!is_elected) return;
    if (sees_roles_) see(Situation::new_leader);
    const bool was_unheard = episode_.cuts_links() && episode_.disruption != Parts::Disruption::deaf;
    at_.has_lost_backlog = was_unheard && clients_.unanswered_backlog() > at_.earlier_backlog;
    const bool is_undisturbed = episode_.condition == Parts::Condition::absent && at_.commands.empty() &&
                                at_.request == 0 && episode_.victim == Parts::Victim::leader &&
                                episode_.disruption != Parts::Disruption::deaf;
    if (!is_undisturbed || (!sees_roles_ && now_ - at_.left_at < election_time_ / 5)) return;
    measured_elections_.push_back(now_ - at_.left_at);
    notes_.push_back(election_note(now_ - at_.left_at));
  });
}

void Player::act_meanwhile() {
  if (!at_.is_serving) return;
  if (episode_.command == Parts::Command::voter_joins || episode_.command == Parts::Command::voter_leaves) {
    // Such a change takes several rounds, which a severe condition would only stall.
    if (faults_.latency() > election_time_ / 10) end_condition();
    then(&Player::change_voters);
  } else if (episode_.action == "transfer" && at_.commands.empty() && !away_.empty()) {
    transfer_to_victim(2 * members().size());
  } else if (episode_.command == Parts::Command::action && at_.commands.empty()) {
    const Nodes all = reachable();
    give_command(faults_.chance("at leader").chance(0.6) ? leader_ : faults_.chance("addressee").pick(all));
  }
  if (!away_.empty() || at_.conditions.empty()) return;
  // One burst becomes one batch. A stream of small ones keeps several messages in flight when a call fails.
  const int batches = faults_.is_disk_failing() && episode_.command == Parts::Command::absent ? 30 : 0;
  for (int n = 0; n < batches; ++n) {
    script_.then([this] { send_writes(3, {.kind = Request::Kind::append, .effort = Request::Effort::if_free}); });
    script_.sleep(election_time_ / 100);
  }
  script_.sleep(faults_.time("condition", 50, 200));
}

void Player::miss_writes() {
  if (!at_.is_serving || episode_.length == Parts::Length::election || episode_.length == Parts::Length::race) return;
  const NodeName leader = leader_;
  const std::uint64_t logged = disk_of(leader).value_or(DiskActivity()).logged_bytes;
  for (const Key key : {polled, overwritten, created}) clients_.send({Request::Kind::put, at_.keys[key]});
  // A store may refuse to delete a key that is absent, however often it is asked.
  clients_.send({Request::Kind::remove, at_.keys[deleted], NodeName(), Request::Effort::once});
  clients_.send({Request::Kind::append, at_.keys[appended]});
  end_condition_unless([this] { return clients_.is_done(); });
  // Even where no failover is promised, the mere loss of a follower should not stop the writes unnoticed.
  const bool has_lost_follower =
      episode_.victim == Parts::Victim::follower && sees_roles_ && watch_.duty().kind == service::Duty::Kind::failover;
  const bool is_timed = has_lost_follower || episode_.length == Parts::Length::failover;
  expect_answers("the writes that its victim misses",
                 is_timed ? std::max(options_.failover_limit, elections(5)) : elections(5), [this](bool are_written) {
                   at_.is_serving = at_.has_missed_writes = are_written;
                   if (!are_written) return;
                   if (at_.was_deposed && faults_.chance("same value").chance(0.3)) repeat_first_write();
                   // A deposed leader that still runs gets the time to answer a read by what is on its way to it.
                   if (at_.was_deposed && episode_.cuts_links()) script_.sleep(faults_.latency() + election_time_ / 5);
                   if (episode_.length != Parts::Length::snapshot) return;
                   if (faults_.latency() > election_time_ / 20 || episode_.condition == Parts::Condition::loss)
                     then(&Player::end_condition);
                   // Many leaders keep the entries that a follower lacks until it has been silent for a while.
                   script_.await([this] { return now_ - at_.left_at >= election_time_ * 3 / 2; }, elections(2));
                   then(&Player::force_snapshot);
                 });
  script_.then(
      [this, leader, logged] { at_.missed_bytes = disk_of(leader).value_or(DiskActivity()).logged_bytes - logged; });
}

// The victim still has that value, and may take it for a sign that the write is done.
void Player::repeat_first_write() {
  clients_.send({.kind = Request::Kind::put,
                 .key = at_.keys[overwritten],
                 .node = at_.victim,
                 .effort = Request::Effort::if_free,
                 .stays = true,
                 .repeats = at_.first_write->written});
}

void Player::force_snapshot() {
  at_.left_position = position_of(leader_);
  // Any of them may lead when the victim returns.
  std::set<NodeName> asked;
  for (const NodeName& node : reachable())
    std::ranges::copy(addressees(episode_.compaction, node), std::inserter(asked, asked.end()));
  suite::Scenario steps;
  steps.write_for_snapshot(suite::Node(leader_), suite::group_of({asked.begin(), asked.end()}));
  take_steps(steps, [this](const suite::TestState&) {
    // The log then continues behind the snapshot.
    if (load_ != Parts::Load::silence)
      clients_.send({Request::Kind::append, at_.keys[appended], {}, Request::Effort::once});
    await_clients(election_time_);
    script_.await(catching_up(leader_), election_time_);
  });
}

void Player::play_sequel() {
  if (!at_.is_serving) return;
  switch (episode_.sequel) {
    case Parts::Sequel::absent: break;
    case Parts::Sequel::next_leader: take_away(leader_, at_.second_absence); break;
    case Parts::Sequel::victim_restart:
      if (!is_down(at_.victim)) inject(fault_on({at_.victim}, "kill"), Duration());
      break;
    case Parts::Sequel::leader_restart:
      inject(fault_on({leader_}, "kill"), Duration());
      expect_leader(elections(5));
      break;
    case Parts::Sequel::thin_quorum:
      // The followers that have the last write lose power, and the leader is gone before they return.
      lose_power(followers(), at_.second_absence);
      script_.then([this] {
        const Id power = at_.second_absence;
        at_.is_serving = nemesis_.has_succeeded(power);
        away_.insert(leader_);
        at_.second_absence = inject(faults_.absence(Parts::Disruption::partition, leader_, members()));
        script_.then([this, power] { heal(power); });
      });
      break;
  }
}

}  // namespace faultline::composed
