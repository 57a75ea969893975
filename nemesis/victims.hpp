// Relative victims: a decision that hits the same nodes as an earlier one, or the others. Private to nemesis/.
#pragma once

#include <faultline/schedule.hpp>

#include <array>

namespace faultline {

inline constexpr std::array<std::string_view, 5> victims_words{"own", "same", "others", "another", "inbound"};

// What the decision waits for, if that is of this type; else null.
template <class Trigger>
const Trigger* trigger_of(const Decision& decision) {
  const auto* event = std::get_if<EventTrigger>(&decision.when);
  return event == nullptr ? nullptr : std::get_if<Trigger>(&event->what);
}

// The relative victims of a decision; `own` if it has none.
HealTrigger::Victims victims_in(const Decision& decision);

// The nodes that a resolved fault singles out: its own, or the smaller side of a partition. Empty if there are none.
Nodes nodes_hit_by(const Fault& resolved);

// The fault with exactly these nodes instead of its own target. A partition cuts them off from the others.
Fault aimed_at_nodes(Fault fault, const Nodes& victims, const Nodes& all);

// The same with victims relative to `earlier`; a random node stands in if that is empty. REQUIRES: `all` is not empty.
Fault aimed_relative_to(Fault fault, HealTrigger::Victims victims, Nodes earlier, const Nodes& all, Rng& rng);

}  // namespace faultline
