// Errors about one event of a history. Private to checker/.
#pragma once

#include <faultline/history.hpp>

namespace faultline {

// Bad input, at the event's line if it was read from a file, else at its index.
inline Error input_error(const History& history, EventIndex event, std::string problem, std::string remedy = {}) {
  if (history.line(event) != 0) return Error::at_line(history.line(event), std::move(problem), std::move(remedy));
  return Error::bad_input("event " + std::to_string(event) + ": " + problem, std::move(remedy));
}

}  // namespace faultline
