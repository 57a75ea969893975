// The order of events by their times, for logs of several recorders put together. Private to history/.
#pragma once

#include <cstdint>
#include <vector>

#include <faultline/event.hpp>

namespace faultline {

// What the order of an event hangs on.
struct Stamp {
  Instant time;
  Process process = 0;  // negative: a note
  EventType type = EventType::invoke;
  std::uint32_t event = 0;
};

struct TimeOrder {
  std::vector<std::uint32_t> events;
  // Operations of which no clock could tell whether they came one after the other: several clients completed one and
  // began another at the same time.
  std::uint64_t undecided = 0;
};

// Sorts by time; what has the same time stays as it is, but that operations overlap wherever they may: invocations come
// before completions. Each client completes what it invoked before it invokes again.
TimeOrder order_by_time(std::vector<Stamp> stamps);

}  // namespace faultline
