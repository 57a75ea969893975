// Operations without a key in a history whose client values name theirs (--independent). Private to history/.
//
// Such an operation belongs to every key. What that means hangs on what it says:
//   - its answer is a map of keys, or a list of [key value]: one read of each;
//   - it is a read whose answer is one [key value]: a read of that key;
//   - it neither asked nor was told anything, and its function reads, or is never used with a key: it says nothing about
//     any one key, is left out, and counted;
//   - else it happened to each key: one such operation on each.
#pragma once

#include <variant>

#include "rewritten.hpp"

namespace faultline {

// REQUIRES: some operation has no key. The doubt: no operation has a key, or one without has a value that says nothing
// about keys.
std::variant<Rewritten, Doubt> with_every_key(const History& history);

}  // namespace faultline
