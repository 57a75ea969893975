// Small text conversions of the command line: sizes, rates, lists.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/value.hpp>

#include "adapters/platform/spelling.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {

// true, yes, on, 1, t or y, and their opposites, in any letter case.
std::optional<bool> parse_flag(std::string_view text);
// "512MiB", "4GiB", "64KiB", "2GB" in bytes.
std::optional<std::uint64_t> parse_size(std::string_view text);
// "200/s" per second.
std::optional<double> parse_rate(std::string_view text);
// "0.01", from 0 to 1.
std::optional<double> parse_share(std::string_view text);
// A value as a person types it: nil, true, 7, 1.5, "text", :keyword; a list, map or set in JSON or EDN; anything else is a string.
Value parse_value(std::string_view text);
// Whether the text opens a list, a map or a set.
bool opens_collection(std::string_view text);

}  // namespace faultline::cli
