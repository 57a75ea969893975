// A key of a kv store with appends, checked as a register. Private to checker/.
//
// Let no text be appended twice, and let no text that is put or appended begin another one. Then the result of a get
// splits in only one way into a put and appends, so it says which text each of these appends found. Take the texts as the
// values of a register:
//
//   - An append that a get shows is a cas from the text that it found to the longer one.
//   - An append that no get shows leaves a text that nobody reads, and so do all after it up to the next put. It is a
//     write of a value of its own, and need not happen at all if it is open.
//   - A get whose result does not split, or shows an append behind another text than an earlier get did, reads a value
//     that nobody stores.
//
// The two problems have the same legal orders. If no text is put twice either, the register needs no search (zones.hpp).
#pragma once

#include <optional>
#include <string_view>

#include "../problem.hpp"

namespace faultline {

// Nullopt unless the texts are as described above. REQUIRES: the items are of the model Kv.
std::optional<SearchResult> search_appends(const Items& items, std::string_view initial, const Budget& budget);

}  // namespace faultline
