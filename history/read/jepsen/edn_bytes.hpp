// The classes of bytes that the reader and the writer of EDN must agree on.
#pragma once

#include "read/bytes/byte_set.hpp"

namespace faultline {

inline constexpr ByteSet edn_whitespace(" \t\n\r,\f\v");

// The bytes that end a symbol, keyword or number.
inline constexpr ByteSet edn_delimiters = [] {
  ByteSet delimiters("\",;()[]{}\\^@`~\x7f");
  for (char c = 0; c <= ' '; ++c) delimiters.add(c);
  return delimiters;
}();

}  // namespace faultline
