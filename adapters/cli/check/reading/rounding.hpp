// Guards against a violation that only the rounding of recorded times has made.
#pragma once

#include "check/checking.hpp"

namespace faultline::cli {

// A call at 1.9 ms that took 1.9 ms is recorded as 1 and 1, and so seems to end before a call at 3 ms. Bad input if the
// verdict is invalid, but the history passes with each such return as late as it may have been.
Result<void> refuse_rounded_violation(const Loaded& loaded, const Verdict& verdict, const Settings& settings,
                                      const Limits& limits);

}  // namespace faultline::cli
