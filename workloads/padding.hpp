// Large values for the system, and small ones for the history. Pure.
//
// The number 7 is sent as the text "7_SIZE_LETTERS", and so is each token of a string such as "7,8,". The letters follow
// from the number, so that a `cas` still finds its value, and a changed byte is noticed.
#pragma once

#include <faultline/workload.hpp>

namespace faultline {

inline constexpr std::size_t largest_value_size = 8 << 20;
// The field of an invocation that has another size than the others of its run.
inline constexpr const char* value_size_field = "value_size";

bool takes_value_size(const WorkloadInfo& workload);

// The argument of an operation, with about `size` bytes for each value in it.
Value padded(const std::string& f, const Value& argument, std::size_t size);
// The inverse, for any result. A value with wrong letters becomes "7 (damaged)", which no client has written.
Value unpadded(const Value& result);
// Whether the text begins as a padded value does.
bool looks_padded(std::string_view text);

}  // namespace faultline
