#include "restarts.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace faultline::runner {

void Restarts::see(const std::string& member, bool is_up, Instant time) {
  // A server that shuts down refuses new connections while it still answers on old ones.
  constexpr Duration one_stop = std::chrono::seconds(3);
  Member& seen = members_[member];
  const bool has_stopped = std::exchange(seen.is_up, is_up) && !is_up;
  if (has_stopped && (seen.stops.empty() || time - seen.stops.back() >= one_stop)) seen.stops.push_back(time);
}

std::optional<SystemEvent> Restarts::crash_loop() const {
  // A rollout may take several rounds, as for a new CA, but it leaves out no member.
  const bool may_be_rollout = std::ranges::none_of(members_, [](const auto& one) { return one.second.stops.empty(); });
  const std::size_t too_often = may_be_rollout ? 5 : 3;
  for (const auto& [name, member] : members_) {
    const std::vector<Instant>& stops = member.stops;
    if (stops.size() < too_often) continue;
    SystemEvent event{.kind = SystemEvent::Kind::stalled,
                      .nodes = {name},
                      .time = stops.front(),
                      .what = "crash-loop",
                      .cause = "crash-loop"};
    event.line = fmt::format(
        "{} stopped {} times within {} after the command or action had ended, and served in between. Read its log.",
        name, stops.size(), to_text(stops.back() - stops.front()));
    for (const Instant stop : stops)
      event.log.push_back(fmt::format("{} stopped at {}", name, to_text(stop.time_since_epoch())));
    return event;
  }
  return std::nullopt;
}

}  // namespace faultline::runner
