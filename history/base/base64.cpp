#include "base64.hpp"

#include <array>

namespace faultline {
namespace {

// The six bits of a base64 character of either alphabet, or -1.
constexpr std::array<std::int8_t, 256> sextets = [] {
  std::array<std::int8_t, 256> table{};
  table.fill(-1);
  for (std::size_t i = 0; i < base64_alphabet.size(); ++i) {
    table[static_cast<unsigned char>(base64_alphabet[i])] = static_cast<std::int8_t>(i);
  }
  table['-'] = 62;
  table['_'] = 63;
  return table;
}();

}  // namespace

void append_base64(std::string& out, std::string_view bytes) {
  const std::size_t begin = out.size();
  out.resize(begin + (bytes.size() + 2) / 3 * 4);
  char* to = out.data() + begin;
  const auto byte = [&bytes](std::size_t i) {
    return static_cast<std::uint32_t>(static_cast<unsigned char>(bytes[i]));
  };
  std::size_t i = 0;
  for (; i + 3 <= bytes.size(); i += 3) {
    const std::uint32_t bits = byte(i) << 16 | byte(i + 1) << 8 | byte(i + 2);
    *to++ = base64_alphabet[bits >> 18];
    *to++ = base64_alphabet[bits >> 12 & 63];
    *to++ = base64_alphabet[bits >> 6 & 63];
    *to++ = base64_alphabet[bits & 63];
  }
  const std::size_t left = bytes.size() - i;
  if (left == 0) return;
  const std::uint32_t bits = byte(i) << 16 | (left == 2 ? byte(i + 1) << 8 : 0);
  *to++ = base64_alphabet[bits >> 18];
  *to++ = base64_alphabet[bits >> 12 & 63];
  *to++ = left == 2 ? base64_alphabet[bits >> 6 & 63] : '=';
  *to = '=';
}

std::string to_base64(std::string_view bytes) {
  std::string text;
  append_base64(text, bytes);
  return text;
}

std::string to_base64(std::span<const std::uint8_t> bytes) {
  return to_base64(std::string_view(reinterpret_cast<const char*>(bytes.data()), bytes.size()));
}

std::optional<std::string> from_base64(std::string_view text) {
  std::size_t padding = 0;
  while (!text.empty() && text.back() == '=' && padding < 2) {
    text.remove_suffix(1);
    ++padding;
  }
  if (text.size() % 4 == 1 || (padding != 0 && (text.size() + padding) % 4 != 0)) return std::nullopt;
  std::string bytes(text.size() * 3 / 4, '\0');
  char* to = bytes.data();
  // The -1 of a character that is no base64 makes all the bits of its group negative.
  const auto six = [text](std::size_t i) -> std::int32_t { return sextets[static_cast<unsigned char>(text[i])]; };
  std::size_t i = 0;
  for (; i + 4 <= text.size(); i += 4) {
    const std::int32_t bits = six(i) << 18 | six(i + 1) << 12 | six(i + 2) << 6 | six(i + 3);
    if (bits < 0) return std::nullopt;
    *to++ = static_cast<char>(bits >> 16);
    *to++ = static_cast<char>(bits >> 8);
    *to++ = static_cast<char>(bits);
  }
  const std::size_t left = text.size() - i;
  if (left == 0) return bytes;
  const std::int32_t bits = six(i) << 18 | six(i + 1) << 12 | (left == 3 ? six(i + 2) << 6 : 0);
  if (bits < 0) return std::nullopt;
  *to++ = static_cast<char>(bits >> 16);
  if (left == 3) *to = static_cast<char>(bits >> 8);
  return bytes;
}

}  // namespace faultline
