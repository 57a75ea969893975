// A set of bytes, for the inner loops of readers. std::string_view::find_first_of calls memchr for every byte of the
// text; this takes one lookup in a table.
#pragma once

#include <array>
#include <cstddef>
#include <string_view>

namespace faultline {

class ByteSet {
 public:
  constexpr explicit ByteSet(std::string_view members) {
    for (const char c : members) add(c);
  }

  constexpr void add(char c) { is_member_[static_cast<unsigned char>(c)] = true; }
  [[nodiscard]] constexpr bool contains(char c) const { return is_member_[static_cast<unsigned char>(c)]; }

  // The position of the first member at or after `from`, or the size of the text if there is none.
  [[nodiscard]] constexpr std::size_t find(std::string_view text, std::size_t from = 0) const {
    while (from < text.size() && !contains(text[from])) ++from;
    return from;
  }
  // The position of the first other byte at or after `from`, or the size of the text if there is none.
  [[nodiscard]] constexpr std::size_t skip(std::string_view text, std::size_t from = 0) const {
    while (from < text.size() && contains(text[from])) ++from;
    return from;
  }

 private:
  std::array<bool, 256> is_member_{};
};

}  // namespace faultline
