// StepChange: what one step of a test or a walk has done to nodes. Reports draw it on their lifelines. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace faultline {

struct StepChange {
  enum class Kind : std::uint8_t {
    nothing,
    leader,
    caught_up,
    cut_off,
    all_cut_off,
    killed,
    paused,
    power_loss,
    started,
    runs_again,
    restart,
    snapshot,
    clock_skewed,
    clock_right,
    version,
    disk_fails,
    disk_works,
    slow_disk,
    struck,
  };
  Kind kind = Kind::nothing;
  std::vector<std::string> nodes = {};
  std::int64_t number = 0;  // the leader's term, the index that was reached, or the version
};

struct StepChangeWords {
  std::string_view id;     // Histories store it.
  std::string_view label;  // `{}` stands for the number.
};

// By StepChange::Kind.
inline constexpr auto step_change_words = std::to_array<StepChangeWords>({
    {"nothing", ""},
    {"leader", "leader, term {}"},
    {"caught-up", "at index {}"},
    {"cut-off", "cut off"},
    {"all-cut-off", "all cut off"},
    {"killed", "killed"},
    {"paused", "paused"},
    {"power-loss", "power loss"},
    {"started", "started"},
    {"runs-again", "runs again"},
    {"restart", "restart"},
    {"snapshot", "snapshot"},
    {"clock-skewed", "clock skewed"},
    {"clock-right", "right time"},
    {"version", "version {}"},
    {"disk-fails", "disk fails"},
    {"disk-works", "disk works"},
    {"slow-disk", "slow disk"},
    {"struck", "was struck"},
});
static_assert(step_change_words.size() == static_cast<std::size_t>(StepChange::Kind::struck) + 1);

}  // namespace faultline
