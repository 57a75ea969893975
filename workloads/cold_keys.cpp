#include "cold_keys.hpp"

#include <fmt/format.h>

namespace faultline {
namespace {

// Every key is read at the end of a run, so there must not be many.
constexpr std::uint64_t most_cold_keys = 200;
// These are written first. As many stay undeleted, so that a deleted key has been in a snapshot.
constexpr std::uint64_t first_cold_keys = 10;

}  // namespace

// The hot keys count up from r0 and k0. These differ from them by a leading zero, and for a store that takes a key as a
// number they begin at 1000.
Value ColdKeys::key(std::uint64_t number) const {
  return fmt::format("{}0{}", has_strings_ ? 'k' : 'r', 1000 + number);
}

Invocation ColdKeys::next(Rng& rng) {
  if (written_ < first_cold_keys || (written_ < most_cold_keys && rng.chance(0.2))) {
    const auto value = static_cast<std::int64_t>(++written_);
    if (has_strings_) return {"put", fmt::format("{},", value), key(written_ - 1)};
    return {"write", value, key(written_ - 1)};
  }
  if (deletes_ && next_to_delete_ + first_cold_keys < written_ && rng.chance(0.2)) {
    const std::uint64_t deleted = next_to_delete_;
    next_to_delete_ += 2;
    return {"delete", {}, key(deleted)};
  }
  return {has_strings_ ? "get" : "read", {}, key(rng.below(written_))};
}

}  // namespace faultline
