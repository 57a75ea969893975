// The victim's return, and the strikes at its file calls.
#include <algorithm>

#include "history/notes/stored_fields.hpp"
#include "nemesis/suite/episodes/words.hpp"
#include "player.hpp"

namespace faultline::composed {

void Player::come_back() {
  // These wait in the connections of a paused node, beside the news that it was deposed.
  if (episode_.disruption == Parts::Disruption::pause || episode_.cuts_links()) {
    for (const Key key : {polled, overwritten, appended})
      clients_.send({Request::Kind::read, at_.keys[key], at_.victim, Request::Effort::if_free});
    script_.sleep(election_time_ / 30);
  }
  if (episode_.wake == Parts::Wake::cut_off) {
    const Id stopped = at_.absence;
    at_.absence = at_.cut != 0 ? at_.cut : inject(faults_.absence(Parts::Disruption::partition, at_.victim, members()));
    script_.then([this, stopped] { heal(stopped); });
    script_.await([this] { return status_of(at_.victim) != nullptr; }, election_time_);
  }
  std::optional<bool> needs_snapshot;
  if (const auto view = views_.find(leader_);
      view != views_.end() && view->second.status && view->second.status->snapshot)
    needs_snapshot = at_.left_position && view->second.status->snapshot >= at_.left_position;
  const bool is_struck = episode_.strikes_at(Parts::Transition::comeback) && at_.is_serving;
  if (is_struck) then(&Player::arm_strike);
  script_.then([this, is_struck, needs_snapshot] {
    // TCP may wait as long again as the link was cut before it sends.
    const Duration limit = elections(5) + (now_ - at_.left_at);
    const auto before = disk_of(at_.victim);
    if (faults_.latency() > election_time_ / 10) end_condition();
    heal(at_.absence);
    script_.then([this] { away_.erase(at_.victim); });
    if (is_struck) land_strike(catching_up(at_.victim), limit);
    script_.await(catching_up(at_.victim), limit,
                  [=, this](bool has_caught_up) { note_comeback(before, needs_snapshot, has_caught_up); });
  });
  if (at_.second_absence == 0) return;
  script_.then([this] { clients_.send({Request::Kind::append, at_.keys[appended]}); });
  expect_answers("a write with the victim that has returned", elections(5), [this](bool is_served) {
    if (is_served && at_.is_serving && episode_.sequel == Parts::Sequel::thin_quorum) see(Situation::thin_quorum);
    away_.clear();
    heal(at_.second_absence);
  });
}

// Unless the status tells, a node has installed a snapshot if it has caught up with a new file and with far less in its
// log than the leader wrote meanwhile. A snapshot of its own makes new files too.
void Player::note_comeback(const std::optional<DiskActivity>& before, std::optional<bool> needs_snapshot,
                           bool has_caught_up) {
  if (!has_caught_up) return note_strike(struck_situation(episode_));
  const bool is_long = episode_.length == Parts::Length::snapshot && at_.has_missed_writes;
  std::optional<bool> is_by_snapshot = is_long ? needs_snapshot : false;
  if (const auto after = disk_of(at_.victim); !is_by_snapshot.has_value() && before && after && sees_positions_)
    is_by_snapshot =
        after->new_files > before->new_files && 3 * (after->logged_bytes - before->logged_bytes) <= at_.missed_bytes;
  // A mute node hears the leader, and so misses nothing.
  const bool was_behind = at_.has_missed_writes && episode_.disruption != Parts::Disruption::mute;
  const Situation comeback =
      was_behind && is_by_snapshot == true ? Situation::return_by_snapshot : Situation::return_by_log;
  note_strike(comeback);
  // A leader may send a snapshot although it still has the entries, so only their lack proves the way.
  const bool is_certain = is_long && needs_snapshot == true;
  if (was_behind && is_by_snapshot.has_value() && sees_positions_)
    notes_.push_back(situation_note(comeback, at_.victim, is_certain));
  if (is_long && was_behind && is_by_snapshot != true)
    snapshot_writes_ = std::min(4 * episode_.writes, most_writes_for_a_snapshot / 8);

  if (at_.has_missed_voter) see(Situation::missed_member_change);
  if (!at_.was_deposed || !sees_roles_) return;
  if (at_.has_lost_backlog && at_.has_missed_writes) see(Situation::replaced_entries);
  if (episode_.disruption == Parts::Disruption::pause && episode_.sequel != Parts::Sequel::victim_restart)
    see(Situation::deposed_while_paused);
  const bool is_unconfirmed =
      !nemesis_.is_settled(at_.request) || !nemesis_.report(at_.request).get("unconfirmed").is_null();
  if (is_unconfirmed && episode_.cuts_links()) see(Situation::abandoned_member_change);
}

// Other writes would shift the numbers of the calls.
void Player::arm_strike() {
  if (episode_.call == 0) return;
  load_ = Parts::Load::silence;
  at_.strike = inject(faults_.strike(at_.victim));
}

void Player::land_strike(const std::function<bool()>& is_transition_over, Duration limit) {
  if (episode_.call == 0) {
    script_.sleep(faults_.time("strike", 1, 60));
    return script_.then([this] {
      using How = Parts::Disruption;
      constexpr std::array by_strike{How::absent, How::kill, How::power, How::absent, How::partition};
      const How how = by_strike[static_cast<std::size_t>(episode_.strike)];
      const Id id = inject(faults_.absence(how, at_.victim, members()));
      if (how == How::partition) script_.sleep(faults_.time("struck", 30, 150));
      script_.then([this, id] { heal(id); });
    });
  }
  script_.await([this, is_transition_over] { return is_down(at_.victim) || is_transition_over(); }, limit);
  // A node that has overlooked an error writes on behind the gap.
  script_.then([this] {
    if (episode_.strike == Parts::Strike::error)
      clients_.send({Request::Kind::append, at_.keys[appended], {}, Request::Effort::if_free});
  });
  // The last calls of a transition may come after it has shown its result.
  script_.await([this] { return is_down(at_.victim); }, election_time_ / 4 + faults_.strike_hold());
  script_.then([this] { heal(at_.strike); });
}

void Player::note_strike(Situation transition) {
  if (!nemesis_.has_succeeded(at_.strike)) return;
  const Value report = nemesis_.report(at_.strike);
  const bool has_hit = !report.get("call").is_null();
  // The writes that lead to a snapshot are the first calls of its sweep, which has to get beyond them.
  const Situation swept =
      has_hit && episode_.strike_at == Parts::Transition::snapshot ? Situation::own_snapshot : transition;
  notes_.push_back(strike_note({name_of(swept), stored_fields::as_count(report.get("file_calls")), has_hit}));
  if (has_hit && episode_.strike == Parts::Strike::error) see(Situation::failed_call);
  if (has_hit && episode_.strike_at != Parts::Transition::comeback) see(transition);
}

// Returns the condition for its end. A fault that it needs is left in `absence`.
std::function<bool()> Player::begin_transition() {
  switch (episode_.strike_at) {
    case Parts::Transition::vote:
      at_.absence = inject(fault_on({leader_}, "pause"));
      away_.insert(leader_);
      return [this] { return !seen_leader().empty(); };
    case Parts::Transition::start: heal(at_.absence); return [this] { return status_of(at_.victim) != nullptr; };
    case Parts::Transition::member_change:
      at_.voter = nemesis_.start(fault_on({}, "membership", {{"change", "grow"}}));
      return [this] { return nemesis_.is_settled(at_.voter); };
    case Parts::Transition::snapshot:
      if (!episode_.compaction.empty()) {
        const Fault action =
            fault_on(addressees(episode_.compaction, at_.victim), "action", {{"name", episode_.compaction}});
        return [this, id = nemesis_.start(action, Duration())] { return nemesis_.is_settled(id); };
      }
      send_writes(episode_.writes, {Request::Kind::put});
      break;
    case Parts::Transition::write:
    case Parts::Transition::comeback: clients_.send({Request::Kind::append, at_.keys[appended]}); break;
  }
  return [this] { return clients_.is_done(); };
}

void Player::strike_in_transition() {
  if (episode_.strike == Parts::Strike::absent || episode_.strike_at == Parts::Transition::comeback) return;
  if (episode_.strike_at == Parts::Transition::member_change) undo(at_.voter);
  script_.then([this] {
    const bool must_follow = episode_.strike_at == Parts::Transition::vote && at_.victim == leader_;
    if (must_follow || std::ranges::count(members(), at_.victim) == 0) at_.victim = followers().front();
    if (episode_.strike_at == Parts::Transition::snapshot && !episode_.compaction.empty())
      at_.victim = addressees(episode_.compaction, at_.victim).front();
    if (episode_.strike_at == Parts::Transition::start) at_.absence = inject(fault_on({at_.victim}, "kill"));
  });
  then(&Player::arm_strike);
  script_.then([this] {
    const std::uint64_t files = disk_of(at_.victim).value_or(DiskActivity()).new_files;
    const bool relies_on_writes = episode_.strike_at == Parts::Transition::snapshot && episode_.compaction.empty();
    land_strike(begin_transition(), elections(relies_on_writes ? 10 : 4));
    script_.then([this, files, relies_on_writes] {
      clients_.give_up();
      // Without a new file, the writes have not led to a snapshot.
      const bool lacks_snapshot = relies_on_writes && disk_of(at_.victim).value_or(DiskActivity()).new_files == files;
      const bool has_missed = nemesis_.report(at_.strike).get("call").is_null();
      if (lacks_snapshot && has_missed)
        snapshot_writes_ = std::min(4 * episode_.writes, most_writes_for_a_snapshot / 8);
      note_strike(lacks_snapshot ? Situation::write : struck_situation(episode_));
      away_.clear();
      heal(at_.absence);
    });
  });
  if (episode_.strike_at == Parts::Transition::member_change) {
    script_.then([this] { await_fault(at_.voter); });
    script_.then([this] { has_voter_ = nemesis_.has_succeeded(at_.voter); });
  }
  then(&Player::audit);
}

}  // namespace faultline::composed
