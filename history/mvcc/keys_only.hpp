// Finds the puts that keys-only ranges show. Pure; private to history/mvcc.
//
// Such a reply names a put by its key and revision instead of its value. Once the put is known, the range is checked
// like any other.
#pragma once

#include "operations.hpp"

namespace faultline::mvcc {

// `steps` are the indices of the answered keys-only ranges, whose entries may have no write yet. A range with an entry
// that several indeterminate puts can explain becomes a range of no keys. Returns the number of those.
std::size_t resolve_keys_only(Operations& all, std::span<const std::uint32_t> steps);

}  // namespace faultline::mvcc
