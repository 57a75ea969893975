// The rule for guesses: there is no verdict that another plausible reading of the file would overturn.
#pragma once

#include "check/checking.hpp"

namespace faultline::cli {

// Bad input, with a complete mapping to edit, if the verdict depends on an unread field or an assumed outcome, or the level
// on clients that the file does not name. Where the user has named every field, a violation stands, and the result is a
// hint to add to it; otherwise the result is empty.
Result<std::string> refuse_guesses(const Loaded& loaded, const Verdict& verdict, const Settings& settings,
                                   const Limits& limits);

// The error of a history that cannot be checked, with a complete mapping as its remedy if values are in unread fields.
Error with_complete_mapping(Error error, const History& history, const mapped::Layout& layout);

}  // namespace faultline::cli
