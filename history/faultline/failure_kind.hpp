// FailureKind: what went wrong with the nodes, where one class of findings covers several things. Pure.
#pragma once

#include <array>
#include <cstdint>

namespace faultline {

enum class FailureKind : std::uint8_t {
  other,
  two_leaders,
  lost_term,
  partial_stall,  // Only reads, or only some nodes, were not served.
};

inline constexpr std::array failure_kind_words{"other", "two-leaders", "lost-term", "partial-stall"};

}  // namespace faultline
