// What a fault did, as the value of its completion.
#pragma once

#include <map>
#include <string>

#include <faultline/value.hpp>

namespace faultline::live {

using Fields = std::map<std::string, Value>;

inline Value to_value(const Fields& fields) { return Value::map({fields.begin(), fields.end()}); }

}  // namespace faultline::live
