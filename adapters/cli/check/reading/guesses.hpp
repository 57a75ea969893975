// The other readings that unread fields and assumed outcomes suggest. Their question is a complete mapping to edit.
#pragma once

#include "suggestions.hpp"

namespace faultline::cli {

// Bad input, with a complete mapping to edit, if the verdict depends on an unread field or an assumed outcome, or the level
// on clients that the file does not name. Where the user has named every field, a violation stands, and the result is a
// hint to add to it; otherwise the result is empty.
Result<std::string> refuse_guesses(const CheckedFile& file);

// The error of a history that cannot be checked, with a complete mapping as its remedy if values are in unread fields.
Error with_complete_mapping(Error error, const History& history, const mapped::Layout& layout);

}  // namespace faultline::cli
