// The waits for something that the system may owe. The ServiceWatch decides them.
#include <fmt/format.h>

#include <algorithm>

#include "history/base/phrases.hpp"
#include "player.hpp"

namespace faultline::composed {

// The requests of a late step normally break an expectation of their own, long before this.
Duration Player::longest_step() const {
  const service::Duty& duty = watch_.duty();
  const Duration limit = duty.is_promised ? duty.limit : options_.recovery_limit;
  return std::max(duty.grace_until - now_, Duration()) + limit + limit / 3 + service::time_for_proof;
}

void Player::expect(Expected expected, Script::Outcome next) {
  script_.then([this, expected = std::move(expected), next = std::move(next)] {
    const Duration limit = expected.is_of_processes ? expected.pace : std::max(longest_step(), expected.pace);
    watch_.begin_step({"episodes", expected.text, limit});
    const auto result = std::make_shared<WaitResult>(WaitResult::waiting);
    const auto is_decided = [this, expected, result, began = now_] {
      *result = judge_expected(expected, now_ - began);
      return *result != WaitResult::waiting;
    };
    script_.await(is_decided, Duration::max(),
                  [this, expected, next, result](bool) { conclude_wait(expected, *result, next); });
  });
}

WaitResult Player::judge_expected(const Expected& expected, Duration waited) {
  const WaitResult result = watch_.judge_step(expected.holds());
  if (result == WaitResult::met || expected.is_of_processes) return result;
  const bool is_owed = watch_.duty().is_promised && !is_waiting_for_damaged_nodes();
  if (!is_owed) return waited >= expected.pace ? WaitResult::not_owed : WaitResult::waiting;
  is_step_late_ = waited >= std::min(expected.pace, watch_.duty().limit / 3);
  return result;
}

void Player::conclude_wait(const Expected& expected, WaitResult result, const Script::Outcome& next) {
  const bool was_late = std::exchange(is_step_late_, false);
  const bool is_excused_by_damage = is_waiting_for_damaged_nodes();
  const std::string last_error = clients_.is_done() ? "" : clients_.last_error();
  if (expected.is_of_clients) clients_.give_up();
  if (result == WaitResult::met) {
    if (was_late) watch_.end_step(result);
    return next(true);
  }
  if (result == WaitResult::not_owed && !expected.is_essential) {
    watch_.end_step(result, watch_.duty().excuse);
    return next(false);
  }
  if (is_excused_by_damage) return stop_for_damage();
  std::string reason = fmt::format("episode {} waited in vain for {}", begun_, expected.text);
  if (!last_error.empty()) reason += "; the last answer was: " + last_error;
  stop(WaitResult::undecided, reason);
}

void Player::expect_leader(Duration pace, const Script::Outcome& next) {
  if (!sees_roles_) return find_leader_by_a_write(pace, next);
  // The status may name no leader although the cluster serves, and only that is owed.
  const auto is_led = [this, writes = std::optional<std::uint64_t>()]() mutable {
    if (!writes && is_step_late_) writes = clients_.acknowledged_writes() + members().size();
    return !seen_leader().empty() || (writes && clients_.acknowledged_writes() > *writes);
  };
  expect({.text = "a leader", .holds = is_led, .pace = pace}, [this, next](bool) { next(!seen_leader().empty()); });
}

void Player::expect_leader(Duration pace) {
  expect_leader(pace, [](bool) {});
}

void Player::expect_answers(std::string text, Duration pace, const Script::Outcome& next) {
  expect({.text = std::move(text), .holds = [this] { return clients_.is_done(); }, .pace = pace, .is_of_clients = true},
         next);
}

void Player::require_answers(std::string text) {
  const auto are_done = [this] { return clients_.is_done(); };
  expect({.text = std::move(text),
          .holds = are_done,
          .pace = options_.recovery_limit,
          .is_essential = true,
          .is_of_clients = true},
         [](bool) {});
}

// The retries of an awaited request slow down, and go to one node at a time. These go to each node that could answer.
void Player::repeat_late_request() {
  next_repetition_ = now_ + watch_.duty().limit / 12;
  Request request = clients_.lowest_awaited().value_or(Request{Request::Kind::put, filler_keys_.front()});
  const Nodes nodes = request.node.empty() ? watch_.duty().nodes : Nodes{request.node};
  // A check would have to try every order of appends that stay indeterminate.
  const auto kind = request.kind == Request::Kind::read ? Request::Kind::read : Request::Kind::put;
  send_to_nodes(nodes, {.kind = kind,
                        .key = request.key,
                        .effort = Request::Effort::if_free,
                        .stays = request.stays,
                        .counts = request.counts});
}

bool Player::is_waiting_for_damaged_nodes() const {
  const auto is_damaged = [this](const NodeName& node) { return std::ranges::count(damaged_, node) > 0; };
  if (std::ranges::any_of(damaged_, [this](const NodeName& node) { return is_down(node) && !away_.contains(node); }))
    return true;
  if (damaged_.empty()) return false;
  const Nodes late = clients_.is_done() ? silent_members() : clients_.awaited_nodes();
  return 2 * damaged_.size() >= options_.nodes.size() || (!late.empty() && std::ranges::all_of(late, is_damaged));
}

// A node may refuse its damaged files, also after it has run for a while. That completes the episode, but no other
// follows, since one more fault would take the majority.
void Player::stop_for_damage() {
  if (episode_.corrupts()) notes_.push_back(episode_end_note());
  stop(WaitResult::not_owed, "the files of " + join(damaged_, ", ") + " were corrupted");
}

void Player::stop(WaitResult result, std::string reason) {
  is_step_late_ = is_polling_ = false;
  watch_.end_step(result, std::move(reason));
  script_.abandon();
}

}  // namespace faultline::composed
