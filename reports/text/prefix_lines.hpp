// The longest legal prefix of a counterexample as plain text. Pure; not installed.
#pragma once

#include <string>

#include <faultline/verdict.hpp>

namespace faultline::reports {

// A line for each step with the state after it, and for each operation that cannot come next. Empty if there is none.
std::string prefix_lines(const History& history, const Anomaly& anomaly);

}  // namespace faultline::reports
