// The words of a file that are understood without a mapping, and how a word of a mapping matches a value. Not installed.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "history/value_parts.hpp"
#include "history/words.hpp"
#include "mapping.hpp"

namespace faultline::mapped {

using faultline::is_listed;
using faultline::is_word;
using faultline::squeezed;
// A value as a mapping spells it: a text, keyword or symbol without its marks, anything else as EDN.
std::string word_of(const Value& value);
// Whether the word of an entry, in which * stands for any text, matches the value.
bool matches(std::string_view pattern, const Value& value);
// Whether the value is nil or the empty text, which recorders write for a field that does not apply.
bool is_blank(const Value& value);

// Role::ok, fail or info for a usual status, such as "Success", false or "timed out".
std::optional<Role> usual_outcome(const Value& status);
// Whether a return time or a duration is one of the words for "it never returned": nil, "", "never", "NaN", Go's zero time.
bool says_never(const Value& time);
// Whether the content of an error field says that there was no error: "OK", "<nil>", 0.
bool says_no_error(const Value& error);
// The text within an error that says that the key does not exist, such as "ErrNoKey"; empty if there is none.
std::string missing_key_text(const Value& error);

// The first of an operation's other fields that holds such a text, with its name; null if there is none.
const Value::Entry* missing_key_field(const History& history, OperationIndex operation);

inline bool is_read(std::string_view f) { return f == "read" || f == "get"; }
// Whether a correct system may answer the operation with "no".
inline bool is_refusable(std::string_view f) { return is_listed(" cas cad acquire release transfer txn ", f); }
// Whether the operation returns nil when it finds nothing.
inline bool may_find_nothing(std::string_view f) {
  return is_read(f) || f == "dequeue" || f == "pop" || f == "peek" || f == "learn";
}
// Whether the operation answers false when it finds no room, or nothing to remove.
inline bool may_answer_false(std::string_view f) { return is_listed(" enqueue push delete remove ", f); }

}  // namespace faultline::mapped
