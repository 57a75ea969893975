// Verdicts on transactions in words, the same in every format.
#pragma once

#include <faultline/report.hpp>

#include "history/difference.hpp"

namespace faultline::reports {

// Null: the verdict is about something else.
const Isolation* isolation_of(const ReportInput& input);

struct LevelRow {
  const Level* level;
  std::string_view state;  // "holds", "broken", "undecided"
  std::string anomaly;     // if it is broken
};
std::vector<LevelRow> level_rows(const Isolation& isolation);
// Of the levels in that state those from which the others follow: the strongest that hold, the weakest that do not. Empty: there are none.
std::string levels_text(const Isolation& isolation, std::string_view state);

// "r x [1 2], append y 3"
std::string steps_text(const Value& steps, std::size_t difference, const LongTexts& keys);

}  // namespace faultline::reports
