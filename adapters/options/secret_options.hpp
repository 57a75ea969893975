// The options that may hold a secret. Settings and campaign files keep a reference in its place, from the moment at
// which they are read; see adapters/live/secrets/secret_variables.hpp.
#pragma once

#include <string>
#include <string_view>

namespace faultline::cli {

// `key` is the name of an option, or a dotted key such as parameters.password.
std::string concealed_value(std::string_view key, const std::string& value);

// The same for each value of a campaign file. Its other bytes stay, except for secrets that a comment repeats.
// A text that is no TOML is returned as it is.
std::string concealed_toml(const std::string& text);

}  // namespace faultline::cli
