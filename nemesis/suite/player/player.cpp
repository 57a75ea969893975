#include "player.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "drawing/draw.hpp"
#include "nemesis/suite/episodes/words.hpp"

namespace faultline::composed {
namespace {

using std::chrono::milliseconds;

constexpr Duration assumed_election = milliseconds(500), shortest_election = milliseconds(100);
constexpr std::uint64_t first_snapshot_writes = 32, filler_key_count = 24;

Nodes with_spares(const PlayerOptions& options) {
  Nodes all = options.nodes;
  all.insert(all.end(), options.spares.begin(), options.spares.end());
  return all;
}

}  // namespace

Player::Player(const Schedule& schedule, PlayerOptions options, service::ServiceWatch& watch)
    : episodes_(schedule.episodes),
      options_(std::move(options)),
      watch_(watch),
      clients_(options_.workload, options_.deletes, with_spares(options_), options_.are_clients_programs),
      leader_(options_.nodes.front()),
      election_time_(schedule.election_time > Duration() ? schedule.election_time : assumed_election),
      knows_election_time_(schedule.election_time > Duration()),
      snapshot_writes_(first_snapshot_writes) {
  if (knows_election_time_) measured_elections_.push_back(election_time_);
  while (filler_keys_.size() < filler_key_count) filler_keys_.push_back(clients_.fresh_key());
  then(&Player::begin_episode);
}

void Player::observe(const std::vector<NodeView>& views) {
  for (const NodeView& view : views) {
    views_.insert_or_assign(view.name, view);
    if (!view.status) continue;
    sees_status_ = true;
    sees_roles_ = sees_roles_ || view.status->leads();
    sees_positions_ = sees_positions_ || view.status->applied || view.status->commit;
  }
  if (const NodeName seen = seen_leader(); !seen.empty()) leader_ = seen;
}

void Player::complete(const Event& completion) {
  if (completion.process == nemesis_process) return nemesis_.complete(completion);
  clients_.complete(completion);
}

std::vector<Event> Player::advance(Instant now) {
  now_ = now;
  if (watch_.has_broken() && !script_.is_done())
    stop(WaitResult::broken, fmt::format("episode {} stopped at a limit that was broken", begun_));
  // The next step could be a fault, or its end.
  if (!watch_.is_late()) script_.advance(now);
  if (is_late() && watch_.duty().is_promised && now >= next_repetition_) repeat_late_request();
  if (is_polling_ && now >= next_poll_) poll_clients();
  std::vector<Event> events = std::exchange(notes_, {});
  std::ranges::move(nemesis_.take(now), std::back_inserter(events));
  std::ranges::move(clients_.take(now, leader_, reachable(), elections(2)), std::back_inserter(events));
  return events;
}

std::optional<Duration> Player::workload_interval() const {
  // The workload's reads may be stale, which only the tests of reads are about.
  if (episode_.is_scripted() && clients_.has_operations()) return std::nullopt;
  if (load_ == Parts::Load::steady || clients_.needs_workload() || (is_late() && !clients_.has_operations()))
    return Duration();
  return load_ == Parts::Load::silence ? std::nullopt : std::optional(election_time_ / 4);
}

void Player::update_election_time() {
  std::ranges::sort(measured_elections_);
  if (!measured_elections_.empty())
    election_time_ = std::max(rounded(measured_elections_[(measured_elections_.size() - 1) / 2]), shortest_election);
  election_time_ = std::min(election_time_, options_.longest_election);
}

void Player::begin_episode() {
  if (begun_ == episodes_.size()) return;
  update_election_time();
  episode_ = episodes_[begun_++];
  if (episode_.writes == 0) episode_.writes = snapshot_writes_;
  faults_ = EpisodeFaults(episode_, election_time_, options_.files);
  at_ = {};
  notes_.push_back(episode_note(episode_, election_time_));
  if (episode_.is_scripted()) {
    then(&Player::play_test);
    return then(&Player::end_episode);
  }

  then(&Player::preload);
  then(&Player::prepare);
  then(&Player::begin_condition);
  if (episode_.disruption != Parts::Disruption::absent) {
    for (const StepFunction step :
         {&Player::go_away, &Player::act_meanwhile, &Player::miss_writes, &Player::play_sequel, &Player::come_back})
      then(step);
  } else {
    then(&Player::act_meanwhile);
  }
  then(&Player::end_condition);
  then(&Player::audit);
  script_.then([this] { undo(at_.request); });
  then(&Player::strike_in_transition);
  then(&Player::restart);
  script_.then([this] { undo(at_.voter); });
  then(&Player::end_episode);
}

void Player::end_episode() {
  old_keys_.insert(old_keys_.end(), at_.keys.begin() + deleted, at_.keys.begin() + key_count);
  notes_.push_back(episode_end_note());
  then(&Player::begin_episode);
}

Nodes Player::members() const {
  Nodes all = options_.nodes;
  if (has_voter_) all.push_back(options_.spares.front());
  return all;
}

Nodes Player::reachable() const {
  Nodes all = members();
  std::erase_if(all, [this](const NodeName& node) { return away_.contains(node); });
  return all.empty() ? members() : all;
}

Nodes Player::followers() const {
  Nodes all = reachable();
  if (all.size() > 1) std::erase(all, leader_);
  return all;
}

const NodeStatus* Player::status_of(const NodeName& node) const {
  const auto view = views_.find(node);
  if (view == views_.end() || !view->second.is_up || view->second.sampled < nemesis_.last_change()) return nullptr;
  const auto& status = view->second.status;
  return status ? &*status : nullptr;
}

std::optional<std::int64_t> Player::position_of(const NodeName& node) const {
  const NodeStatus* status = status_of(node);
  if (status == nullptr) return std::nullopt;
  return status->applied ? status->applied : status->commit;
}

std::optional<DiskActivity> Player::disk_of(const NodeName& node) const {
  return views_.contains(node) ? views_.at(node).disk : std::nullopt;
}

bool Player::is_down(const NodeName& node) const { return views_.contains(node) && !views_.at(node).is_up; }

// A deposed leader may answer before its successor does, so the older samples of the others count against it.
NodeName Player::seen_leader() const {
  NodeName newest;
  for (const NodeName& node : reachable()) {
    const auto view = views_.find(node);
    if (view == views_.end() || !view->second.is_up || !view->second.status || !view->second.status->leads()) continue;
    if (newest.empty() || view->second.status->term > views_.at(newest).status->term) newest = node;
  }
  const NodeStatus* status = status_of(newest);
  return status != nullptr && (!status->term || status->term >= at_.deposed_term) ? newest : NodeName();
}

// The world bounds each of its steps.
void Player::await_fault(Id id) {
  script_.await([this, id] { return nemesis_.is_settled(id); }, Duration::max());
}

Player::Id Player::inject(const Fault& fault, std::optional<Duration> lasts) {
  const Id id = nemesis_.start(fault, lasts);
  await_fault(id);
  return id;
}

void Player::heal(Id id) {
  nemesis_.stop(id);
  await_fault(id);
}

void Player::find_leader_by_a_write(Duration pace, const Script::Outcome& next) {
  script_.then([this] { clients_.send({Request::Kind::put, filler_keys_.front()}); });
  expect_answers("a write", pace, [this, next](bool is_served) {
    const Id question = nemesis_.ask(find_leaders_f);
    await_fault(question);
    script_.then([this, next, is_served, question] {
      const Nodes candidates = reachable();
      const Value claims = nemesis_.report(question);
      const auto claimed = std::ranges::find_if(candidates, [&](const NodeName& node) {
        return claims.is_list() && std::ranges::count(claims.as_list(), Value(node)) > 0;
      });
      leader_ = claimed != candidates.end() ? *claimed : faults_.chance("leader").pick(candidates);
      next(is_served);
    });
  });
}

void Player::await_clients(Duration limit, const Script::Outcome& next) {
  script_.await([this] { return clients_.is_done(); }, limit,
                [this, next](bool are_done) {
                  clients_.give_up();
                  if (next) next(are_done);
                });
}

std::function<bool()> Player::catching_up(const NodeName& node) const {
  return [this, node, since = no_time, goal = std::optional<std::int64_t>()]() mutable {
    if (since == no_time) since = now_;
    if (!sees_positions_) return now_ - since >= election_time_ / 2 && (!sees_status_ || status_of(node) != nullptr);
    const NodeName leader = sees_roles_ ? seen_leader() : leader_;
    if (!goal && views_.contains(leader) && views_.at(leader).sampled >= since) goal = position_of(leader);
    return goal && position_of(node) >= goal;
  };
}

// These clients do not wait for each other, so a request is there when a node wins or wakes, and a stale read has a newer
// write to miss. In many systems a read is an entry of the log, which would end a silence.
void Player::poll_clients() {
  constexpr std::size_t most_reads_in_flight = 24;
  if (load_ == Parts::Load::silence) return;
  // A late message opens a window that may close before the status shows who leads.
  const bool is_race =
      load_ == Parts::Load::steady && !at_.conditions.empty() && episode_.condition == Parts::Condition::delay_in;
  next_poll_ = now_ + election_time_ / (load_ == Parts::Load::steady ? 10 : 4) / (is_race ? 3 : 1);
  for (const NodeName& node : options_.nodes) {
    const bool can_answer =
        !is_down(node) && (!away_.contains(node) || episode_.disruption != Parts::Disruption::pause);
    if (can_answer && !episode_.is_scripted() && clients_.in_flight(node, Request::Kind::read) < most_reads_in_flight)
      clients_.send({Request::Kind::read, at_.keys[polled], node, Request::Effort::if_free});
  }
  for (const NodeName& node : is_race ? members() : Nodes{leader_}) {
    if (!away_.contains(node) && !is_down(node) && clients_.in_flight(node, Request::Kind::put) < (is_race ? 3U : 1U))
      clients_.send({Request::Kind::put, at_.keys[polled], node, Request::Effort::if_free});
  }
}

void Player::send_to_nodes(const Nodes& nodes, Request request) {
  for (const NodeName& node : nodes) {
    request.node = node;
    clients_.send(request);
  }
}

// Writes that may stay indeterminate are spread over fresh keys, since each doubles the states that a check must keep.
void Player::send_writes(std::uint64_t count, const Request& like) {
  constexpr std::uint64_t most_per_key = 3;
  Request request = like;
  for (std::uint64_t n = 0; n < count; ++n) {
    if (like.effort == Request::Effort::until_ok) {
      request.key = filler_keys_[n % filler_keys_.size()];
    } else if (n % most_per_key == 0) {
      request.key = clients_.fresh_key();
      if (n == 0) at_.keys.push_back(request.key);
    }
    clients_.send(request);
  }
}

// A cluster performs an action on the first of the fault's nodes that its description allows.
Nodes Player::addressees(const std::string& action, const NodeName& preferred) const {
  const auto described = std::ranges::find(options_.actions, action, &NamedAction::name);
  std::string on = action == "transfer" ? "leader" : "any";
  if (described != options_.actions.end()) on = described->on;
  if (on == "leader") return {away_.contains(preferred) && preferred == at_.first_leader ? preferred : leader_};
  return on == "any" ? Nodes{preferred} : reachable();
}

}  // namespace faultline::composed
