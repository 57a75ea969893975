// How a value of the file is quoted in a complaint. Private to history/.
#pragma once

#include <faultline/text.hpp>
#include <faultline/value.hpp>

namespace faultline {

inline std::string shown(const Value& value) { return clip(value.to_string(), 80); }

}  // namespace faultline
