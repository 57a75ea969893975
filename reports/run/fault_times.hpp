// Questions about the faults of a RunAccount at some time. The faults are in the order of their start. Pure.
#pragma once

#include <algorithm>
#include <ranges>
#include <span>

#include "run_account.hpp"

namespace faultline::reports {

// The indices of the last faults that had begun by then, the latest first.
inline auto faults_begun_by(std::span<const FaultAccount> faults, Instant time) {
  // No more faults than this are in force at once, except in a file that was made to be slow.
  constexpr std::size_t most_overlapping = 256;
  const auto end =
      static_cast<std::size_t>(std::ranges::upper_bound(faults, time, {}, &FaultAccount::from) - faults.begin());
  return std::views::iota(end - std::min(end, most_overlapping), end) | std::views::reverse;
}

inline bool is_in_force(const FaultAccount& fault, Instant time) {
  return fault.from <= time && (fault.to == no_time || time <= fault.to);
}

inline bool takes_node_away(const FaultBand& band) {
  const bool splits_cluster = band.kind == FaultKind::partition && band.cut != Cut::some_links;
  return splits_cluster || band.kind == FaultKind::kill || band.kind == FaultKind::pause ||
         band.kind == FaultKind::wipe;
}

// A skew, or a change of the load, stops no correct cluster.
inline bool can_stop_service(const FaultBand& band) {
  return !band.is_idle && band.kind != FaultKind::clock && band.kind != FaultKind::load;
}

// Whether it can make even a correct cluster slow.
inline bool can_delay(const FaultBand& band) {
  return (can_stop_service(band) || (band.upsets_timers && !band.was_unread)) &&
         (!band.had_no_effect || takes_node_away(band));
}

}  // namespace faultline::reports
