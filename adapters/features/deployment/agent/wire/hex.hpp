// Bytes as hexadecimal digits, for what JSON cannot hold.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "history/base/sha256.hpp"

namespace faultline::live::agent {

inline std::string to_hex(std::string_view bytes) {
  return hexadecimal({reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()});
}

inline std::optional<std::string> from_hex(std::string_view text) {
  constexpr std::string_view digits = "0123456789abcdef";
  if (text.size() % 2 != 0) return std::nullopt;
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); i += 2) {
    const auto high = digits.find(text[i]);
    const auto low = digits.find(text[i + 1]);
    if (high == std::string_view::npos || low == std::string_view::npos) return std::nullopt;
    bytes += static_cast<char>(high * 16 + low);
  }
  return bytes;
}

}  // namespace faultline::live::agent
