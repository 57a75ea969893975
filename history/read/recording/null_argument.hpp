// Some recorders give the argument of a write only in its completion, so a null argument alone says nothing.
#pragma once

#include <string_view>

namespace faultline {

// If this extra field of an invocation is true, its null value is really the argument.
inline constexpr std::string_view null_argument_field = "null-argument";

}  // namespace faultline
