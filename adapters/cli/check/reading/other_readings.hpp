// The rule for everything that a file leaves in doubt: there is no verdict that another plausible reading of it overturns.
//
// Where the file's own words suggest such a reading, the history is checked that way too. If the verdict stays, nothing
// more is needed. If not, there is no verdict, and the error names the entry of --fields that settles the question. Words
// whose meaning is plain are no question; see plain_words.hpp.
#pragma once

#include "check/checking.hpp"

namespace faultline::cli {

// Bad input if the verdict depends on how the file was read. Otherwise a remark on the verdict, which may be empty: a hint
// for a violation, or what a pass does not cover.
Result<std::string> question_reading(const Loaded& loaded, const Verdict& verdict, const Request& asked,
                                     const Limits& limits);

}  // namespace faultline::cli
