// Drains: a queue emptied by one operation, as the dequeues it consists of. Private to history/.
//
// Jepsen records a drain in three ways: it answers with the list of what it took; or each dequeue is recorded while the
// drain goes on, with an invocation of its own or with the drain's. A drain is not atomic: others may enqueue and dequeue
// meanwhile. So its dequeues may have happened in any order between its invocation and its completion, and so did one
// that found nothing, if the drain says that it emptied the queue; that one shows what was lost.
//
// A drain that never returned may have taken any element that no other operation took. One that took as many elements
// as its argument allows need not have emptied the queue.
#pragma once

#include <map>
#include <vector>

#include <faultline/history.hpp>

#include "rewritten.hpp"

namespace faultline {

// While a history is read: takes dequeues out of the drain that they were recorded in.
class DrainSteps {
 public:
  // Whether the event may be part of a drain, so that untangle() has to see it.
  [[nodiscard]] bool concerns(const Event& event, const History& history) const;
  // The events to record in its place.
  std::vector<Event> untangle(Event event, const History& history);
  [[nodiscard]] bool idle() const { return draining_.empty(); }

 private:
  // A client whose drain has begun and contains other operations.
  struct Draining {
    bool found_nothing = false;  // its open dequeue has failed: what that means is the drain's to say
  };
  std::vector<Event> invoke(Event event, Draining& state, std::string_view open_f);
  std::vector<Event> complete(Event event, Draining& state, std::string_view open_f);
  std::map<Process, Draining> draining_;
};

// Once it is read: drains as dequeues, each on a client of its own.
std::optional<Rewritten> without_drains(const History& history);

}  // namespace faultline
