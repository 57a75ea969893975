// What the fast readers of JSON lines and EDN share. Private to history/. Each looks at a few bytes beyond its text, and so
// REQUIRES the padding of ChunkReader.
#pragma once

#include <array>
#include <bit>
#include <cstring>

#include <faultline/history.hpp>

#include "numbers.hpp"

namespace faultline::scanning {

template <std::size_t N>
bool eat(const char*& at, const char (&word)[N]) {
  if (std::memcmp(at, word, N - 1) != 0) return false;
  at += N - 1;
  return true;
}

// `invoke`, `ok`, `fail` or `info`. nullptr otherwise; does not look at what follows.
[[gnu::always_inline]] inline const char* event_type_name(const char* at, EventType& type) {
  if (eat(at, "invoke")) {
    type = EventType::invoke;
  } else if (eat(at, "ok")) {
    type = EventType::ok;
  } else if (eat(at, "fail")) {
    type = EventType::fail;
  } else if (eat(at, "info")) {
    type = EventType::info;
  } else {
    return nullptr;
  }
  return at;
}

// The next eight bytes, the first of them lowest.
inline std::uint64_t word_at(const char* at) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, 8);
  if constexpr (std::endian::native == std::endian::big) word = __builtin_bswap64(word);
  return word;
}

// Eight bytes at a time: how many of them are digits, and their number. The method is that of Lemire, "Quickly parsing
// eight digits" (2018), shifted for fewer than eight.
struct Digits {
  std::size_t count = 0;
  std::uint64_t number = 0;
};
[[gnu::always_inline]] inline Digits up_to_eight_digits(const char* at) {
  std::uint64_t word = word_at(at) ^ 0x3030303030303030ULL;
  const std::uint64_t other = ((word + 0x0606060606060606ULL) | word) & 0xf0f0f0f0f0f0f0f0ULL;
  const std::size_t count = other == 0 ? 8 : static_cast<std::size_t>(std::countr_zero(other)) / 8;
  if (count == 0) return {};
  word <<= 8 * (8 - count);
  word = word * 10 + (word >> 8);
  word = ((word & 0x000000ff000000ffULL) * 0x000f424000000064ULL +
          (word >> 16 & 0x000000ff000000ffULL) * 0x0000271000000001ULL) >>
         32;
  return {count, word};
}

// An integer without sign and leading zeros, below 10^18. nullptr otherwise; does not look at what follows.
[[gnu::always_inline]] inline const char* natural(const char* at, std::int64_t& out) {
  constexpr std::array<std::uint64_t, 9> power{1, 10, 100, 1000, 10'000, 100'000, 1'000'000, 10'000'000, 100'000'000};
  Digits part = up_to_eight_digits(at);
  if (part.count == 0 || (*at == '0' && part.count > 1)) return nullptr;
  std::uint64_t number = part.number;
  if (part.count < 8) {
    at += part.count;
  } else {
    part = up_to_eight_digits(at += 8);
    number = number * power[part.count] + part.number;
    at += part.count;
    for (int more = 0; part.count == 8 && is_digit(*at); ++more, ++at) {
      if (more == 2) return nullptr;
      number = number * 10 + static_cast<std::uint64_t>(*at - '0');
    }
  }
  out = static_cast<std::int64_t>(number);
  return at;
}

}  // namespace faultline::scanning
