// Which nemesis events begin a fault and which end one, by the names that a history has. Private to history/.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <faultline/history.hpp>

namespace faultline {

struct FaultEventName {
  std::string begins;             // The kind of fault that the event begins unless it ends one, or empty.
  std::vector<std::string> ends;  // The kinds that it ends.
  bool is_guessed = false;        // Only the order of the events says that this stop begins a fault.
};

// By the `f` of a note. A name that is not understood is left out.
std::map<std::string, FaultEventName> fault_event_names(const History& history);

// A composed nemesis of Jepsen has a list as its `f`: [:store :kill] is named kill-store. Nullopt: it is no list of words.
std::optional<std::string> composed_nemesis_name(const Value& f);

}  // namespace faultline
