// Bytes as hexadecimal digits, and as the percent escapes of URLs. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace faultline {

std::string to_hex(std::string_view bytes);
// Nullopt unless it is an even number of digits in lower case.
std::optional<std::string> from_hex(std::string_view digits);

// Escapes all bytes but letters, digits and those in `kept`.
std::string percent_encoded(std::string_view bytes, std::string_view kept, bool in_upper_case = true);
// A '%' that begins no escape stays.
std::string percent_decoded(std::string_view text);

}  // namespace faultline
