// Answers in the spelling of C++ or Redis, rewritten as the models know them. Private to history/ and checker/.
//
//   a cas or cad that is ok and answers false     fails with precondition-failed
//   a contains that answers 1 or 0                answers true or false
//   a delete that answers 1 or 0                  answers true or false
//
// The copy has the same events and operations, by the same numbers.
#pragma once

#include <cstdint>
#include <optional>

#include <faultline/history.hpp>

namespace faultline {

// A reader keeps the numbers of deletes, because stored certificates have a digest of them.
enum class DeleteCounts : std::uint8_t { kept, rewritten };

// Nullopt if the history has no such answer.
std::optional<History> with_plain_answers(const History& history, DeleteCounts counts);

}  // namespace faultline
