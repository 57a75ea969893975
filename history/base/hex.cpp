#include "hex.hpp"

#include <cctype>

#include "parse_number.hpp"
#include "sha256.hpp"

namespace faultline {

std::string to_hex(std::string_view bytes) {
  return hexadecimal({reinterpret_cast<const std::uint8_t*>(bytes.data()), bytes.size()});
}

std::optional<std::string> from_hex(std::string_view digits) {
  if (digits.size() % 2 != 0) return std::nullopt;
  const auto digit = [](char c) { return c >= '0' && c <= '9' ? c - '0' : c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1; };
  std::string out;
  out.reserve(digits.size() / 2);
  for (std::size_t i = 0; i < digits.size(); i += 2) {
    const int high = digit(digits[i]);
    const int low = digit(digits[i + 1]);
    if (high < 0 || low < 0) return std::nullopt;
    out += static_cast<char>(high << 4 | low);
  }
  return out;
}

std::string percent_encoded(std::string_view bytes, std::string_view kept, bool in_upper_case) {
  const std::string_view digits = in_upper_case ? "0123456789ABCDEF" : "0123456789abcdef";
  std::string text;
  for (const char c : bytes) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = std::isalnum(byte) != 0 || kept.contains(c);
    text += is_plain ? std::string{c} : std::string{'%', digits[byte >> 4], digits[byte & 15]};
  }
  return text;
}

std::string percent_decoded(std::string_view text) {
  std::string bytes;
  while (!text.empty()) {
    const bool may_be_escape = text.size() >= 3 && text.front() == '%';
    const auto byte = may_be_escape ? parse_number<std::uint8_t>(text.substr(1, 2), 16) : std::nullopt;
    bytes += byte ? static_cast<char>(*byte) : text.front();
    text.remove_prefix(byte ? 3 : 1);
  }
  return bytes;
}

}  // namespace faultline
