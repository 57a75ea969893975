// The episodes that are walks or tests of the Raft suite: a level cluster, their steps, and then the usual audits.
#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/scripts/catalogue.hpp"
#include "nemesis/suite/stage/calibration.hpp"
#include "nemesis/suite/walks/walk.hpp"
#include "player.hpp"

namespace faultline::composed {

void Player::play_test() {
  notes_.push_back(test_phase_note(TestPhase::preparation));
  load_ = episode_.load = Parts::Load::silence;
  episode_.restart_on = Parts::Restarted::all;
  // Each key costs the audit a read through every node, so a test begins with only two.
  at_.keys.assign(key_count, clients_.fresh_key());
  at_.keys[deleted] = clients_.fresh_key();
  // A status may need a moment to name the leader.
  script_.await([this] { return sees_roles_; }, begun_ == 1 ? options_.failover_limit : Duration());
  then(&Player::level_cluster);
  script_.then([this] {
    const NodeStatus* leader = status_of(leader_);
    if (!clients_.has_operations()) return skip_test("the workload has no reads and writes of keys");
    if (!sees_roles_ || (leader != nullptr && !leader->term)) return skip_test(std::string(suite::lack_of_roles));
    if (options_.nodes.size() == 1) return play_script();
    const suite::Needs needs = suite::needs_of(episode_).value();
    const suite::Calibration& known = stage_.calibration();
    if (known.request_size == 0) calibrate(suite::measure_heartbeats);
    if (needs.basics.contains(suite::Basic::reconnection)) {
      if (!knows_election_time_) then(&Player::measure_election);
      if (!known.knows_reconnection) calibrate(suite::measure_reconnection);
    }
    if (needs.working_transfer && !known.transfer_delay) calibrate(suite::measure_transfer);
    if (options_.are_clients_programs) script_.then([this, needs] { start_client_programs(needs); });
    then(&Player::play_script);
  });
}

void Player::skip_test(std::string reason) {
  notes_.push_back(test_result_note({TestResult::Reach::inapplicable, std::move(reason)}));
}

void Player::level_cluster() {
  expect_leader(options_.recovery_limit, [this](bool) {
    for (const Key key : {deleted, overwritten}) clients_.send({Request::Kind::put, at_.keys[key]});
    // A bug that strikes at a certain index must not meet the same step in each repeat.
    send_writes(episode_.seed % 4, {Request::Kind::put});
  });
  require_answers("its first writes");
  then(&Player::await_level_followers);
}

void Player::await_level_followers() {
  std::vector<std::function<bool()>> conditions;
  for (const NodeName& node : members()) conditions.push_back(catching_up(node));
  const auto is_level = [conditions] {
    return std::ranges::count_if(conditions, [](const auto& holds) { return !holds(); }) == 0;
  };
  script_.await(is_level, elections(10));
}

// A step that lacks programs says so. A walk has no tick to lose, and so does not wait long for them.
void Player::start_client_programs(const suite::Needs& needs) {
  const Duration limit = std::chrono::seconds(episode_.walk.empty() ? 20 : 2);
  std::vector<std::pair<NodeName, std::size_t>> wanted{{leader_, needs.leader_requests}};
  for (const NodeName& node : followers()) wanted.emplace_back(node, needs.follower_requests);
  std::erase_if(wanted, [](const auto& one) { return one.second == 0; });
  const auto have_started = [this, wanted] {
    return std::ranges::all_of(wanted,
                               [this](const auto& one) { return clients_.start_programs(one.first, one.second); });
  };
  script_.await(have_started, limit);
  then(&Player::await_level_followers);  // In some systems a read is an entry of the log.
}

void Player::measure_election() {
  const auto report = [this](Duration took) { measured_elections_.push_back(took); };
  for (std::size_t round = 0; round < 3; ++round) {
    script_.then([this, report, round] {
      if (measured_elections_.size() < round) return;
      use_stage([&] { stage_.then([this, report] { suite::measure_election(stage_, report); }); });
    });
    then(&Player::level_cluster);
  }
  script_.then([this] {
    knows_election_time_ = true;
    update_election_time();
    if (!measured_elections_.empty()) notes_.push_back(election_note(election_time_));
  });
}

void Player::calibrate(void (*measure)(suite::Stage&)) {
  script_.then([this, measure] { use_stage([&] { stage_.then([this, measure] { measure(stage_); }); }); });
  then(&Player::level_cluster);
}

suite::Setting Player::test_setting() const {
  Nodes nodes = options_.nodes;
  std::ranges::rotate(nodes, std::ranges::find(nodes, leader_));
  return {.episode = episode_,
          .nodes = nodes,
          .spare = options_.spares.empty() ? NodeName() : options_.spares.front(),
          .election_time = election_time_,
          .recovery_limit = options_.recovery_limit,
          .failover_limit = options_.failover_limit,
          .files = options_.files,
          .filler_keys = filler_keys_,
          .deleted_key = at_.keys[deleted],
          .overwritten_key = at_.keys[overwritten],
          .is_spare_free = !options_.spares.empty() && !has_non_voter_,
          .sees_positions = sees_positions_,
          .do_followers_write = watch_.does_every_node_serve(service::Need::writes),
          .do_followers_read = watch_.does_every_node_serve(service::Need::reads),
          .do_clients_resend = options_.do_clients_resend,
          .sees_digests = options_.compares_digests,
          .sees_members = options_.compares_members,
          .takes_snapshots_often = options_.takes_snapshots_often && episode_.is_scripted(),
          .changes_members_directly = options_.changes_members_directly,
          .calm_before_change = options_.calm_before_change,
          .large_value_size = options_.large_value_size,
          .versions = options_.versions,
          .clock_promise = options_.clock_promise};
}

void Player::use_stage(const std::function<void()>& add_steps) {
  stage_.begin(test_setting());
  add_steps();
  await_stage();
}

void Player::await_stage() {
  const auto has_ended = [this] {
    away_ = stage_.state().partitioned;
    has_voter_ = stage_.state().has_voter;
    watch_.see_laggard(stage_.state().laggard);
    return stage_.advance(now_);
  };
  script_.await(has_ended, Duration::max(), [this](bool) {
    stage_.end();
    away_.clear();
  });
  script_.await([this] { return nemesis_.is_idle(); }, Duration::max());
}

void Player::take_steps(const suite::Scenario& steps, const std::function<void(const suite::TestState&)>& next) {
  script_.then([this, steps] {
    stage_.begin(test_setting());
    steps.add_steps_to(stage_);
  });
  script_.await([this] { return stage_.advance(now_); }, Duration::max(),
                [this, next](bool) {
                  clients_.give_up();
                  next(stage_.state());
                });
}

void Player::play_script() {
  constexpr int elections_for_a_failover = 20;
  watch_.assume_raft(std::max<Duration>(elections(elections_for_a_failover), std::chrono::seconds(10)));
  use_stage([&] {
    if (!episode_.walk.empty()) return suite::play_walk(episode_, stage_);
    const suite::Scenario scenario = suite::script_of(episode_);
    if (sees_positions_ || !scenario.needs().commit_index) return scenario.play(stage_);
    stage_.tell("No commit index can be seen.");
    stage_.then([this] { stage_.rule_out("[node] status has neither `commit` nor `applied`"); });
  });
  script_.then([this] {
    suite::TestState& state = stage_.state();
    clients_.stop_programs();
    notes_.push_back(test_result_note(state.result));
    at_.keys.insert(at_.keys.end(), state.keys.begin(), state.keys.end());
    at_.doubtful = state.doubtful;
    has_voter_ = state.has_voter;
    has_non_voter_ = state.has_learner && state.doubtful.empty();  // It makes way for a founder that returns.
    audit();
    then(&Player::check_situation);
    if (may_hide_damage()) then(&Player::read_each_node_as_leader);
    // A node that may have been removed is not restarted. The others are, with the members that the test has left.
    if (state.doubtful.empty()) then(&Player::restart);
    then(&Player::undo_changes_of_test);
  });
}

// A message counts only once its receiver has shown that it has handled it, so this follows the audit.
void Player::check_situation() {
  TestResult& result = stage_.state().result;
  if (result.reach != TestResult::Reach::reached || stage_.has_met_situation()) return;
  const RaftSituation& missed = stage_.state().situations.front().situation();
  result = {TestResult::Reach::missed, fmt::format("no message was seen to meet the situation {}", missed.id)};
  notes_.push_back(test_result_note(result));
}

// A follower may refuse reads or pass them on, so without digests the audit has seen only the leader's state.
bool Player::may_hide_damage() const {
  const suite::TestState& state = stage_.state();
  const bool has_known_members = state.doubtful.empty();
  if (options_.compares_digests || options_.nodes.size() < 3 || !has_known_members) return false;
  if (!episode_.walk.empty()) return state.result.reach == TestResult::Reach::reached;
  const bool has_had_decisive_step = !state.facts.empty();
  const suite::Harms& harms = suite::find_test(episode_.test).value()->harms;
  const bool is_about_reads = suite::needs_of(episode_).value().reads;
  const bool can_damage_state =
      (harms.contains(suite::Harm::wrong_data) || harms.contains(suite::Harm::lag)) && !is_about_reads;
  return has_had_decisive_step && can_damage_state;
}

// This follows the audit, because an election would free a follower that is stuck.
void Player::read_each_node_as_leader() {
  const bool was_reached = stage_.state().result.reach == TestResult::Reach::reached;
  stage_.resume();
  suite::Scenario steps;
  steps.expose_all();
  steps.add_steps_to(stage_);
  await_stage();
  script_.then([this, was_reached] {
    const TestResult& result = stage_.state().result;
    if (!was_reached || result.reach == TestResult::Reach::reached || !episode_.walk.empty()) return;
    const std::string reason = "without a `digest` in the status, each node must be read as the leader, but ";
    notes_.push_back(test_result_note({TestResult::Reach::missed, reason + result.detail}));
  });
  expect_leader(options_.recovery_limit);
  // Each election has cut a node off. If that one stays behind, the final reads would only call it stale.
  script_.then([this] { await_marker(3); });
}

// The spare node leaves last, which keeps the majority large. If it leads, a founder that returns may not find it.
void Player::undo_changes_of_test() {
  for (const Id upgrade : stage_.state().upgrades) script_.then([this, upgrade] { heal(upgrade); });
  // Large values would slow every later snapshot down.
  for (const std::uint64_t key : stage_.state().large_keys) clients_.send({Request::Kind::put, key});
  if (!clients_.is_done()) require_answers("the write that replaces a large value");
  std::vector<Id> changes = stage_.state().member_changes;
  if (std::ranges::count(options_.spares, leader_) == 0) std::ranges::reverse(changes);
  std::ranges::stable_partition(changes, [this](Id change) { return change == stage_.state().learner; });
  for (const Id change : changes) script_.then([this, id = change]() mutable { undo(id); });
  if (changes.empty() && stage_.state().large_keys.empty()) return;
  // The final reads of the run may follow.
  script_.then([this] {
    is_polling_ = false;
    await_marker(3);
  });
}

}  // namespace faultline::composed
