#include "copier.hpp"

#include <algorithm>
#include <limits>

namespace faultline {

namespace {

// The number before a long row of numbers that no process of the history has: the largest, unless there is no room
// behind it.
Process before_free_numbers(const History& history) {
  constexpr Process room = Process{1} << 33;
  Process below = std::numeric_limits<Process>::max();
  for (;;) {
    Process largest = nemesis_process;
    for (EventIndex i = 0; i < history.size(); ++i) {
      if (history.process(i) < below) largest = std::max(largest, history.process(i));
    }
    if (below - largest > room) return largest;
    below = largest;
  }
}

}  // namespace

Copier::Copier(const History& from, Duration later)
    : from_(from),
      later_(later),
      functions_(from.functions().size(), none),
      keys_(from.keys().size(), none),
      last_process_(before_free_numbers(from)) {
  to_.reserve(from.size());
}

void Copier::copy(EventIndex i) {
  const Process process = from_.process(i);
  if (process < 0) return add(from_.event(i));  // notes have no rows
  std::uint32_t& function = functions_[from_.function(i)];
  if (function == none) {
    const auto id = to_.intern_function(from_.functions()[from_.function(i)]);
    if (!id) return add(from_.event(i));  // which says why
    function = *id;
  }
  std::uint32_t& key = keys_[from_.key_id(i)];
  if (key == none) key = to_.intern_key(from_.key(i));
  const Instant time = from_.time(i);
  History::Row row{.type = from_.type(i),
                   .function = static_cast<FunctionId>(function),
                   .process = process,
                   .key_id = key,
                   .extra_id = to_.intern_extra(from_.extra(i)),
                   .line = from_.line(i),
                   .value = from_.value(i),
                   .time = time == no_time ? time : time + later_};
  if (to_.append_row(row) == none) add(from_.event(i));
}

void Copier::add(Event event) {
  if (event.time != no_time) event.time += later_;
  if (auto added = to_.append(std::move(event)); !added && !refusal_) refusal_ = added.error();
}

}  // namespace faultline
