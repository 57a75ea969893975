// DecodedSource: the text of a file, whatever it was saved as. Private to history/.
//
// A file may be packed (gzip, zstd) and in UTF-16, with a byte-order mark or without; what comes out is UTF-8. The first
// bytes decide. A plain file is handed on as it is, its own byte-order mark included, and costs nothing.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <faultline/result.hpp>

#include "source.hpp"
#include "unpack.hpp"

namespace faultline {

enum class ByteOrder { little_endian, big_endian };

class DecodedSource {
 public:
  // Reads the first bytes.
  static Result<DecodedSource> open(ByteSource source);

  // Up to `size` bytes of text into `into`; 0 at the end.
  Result<std::size_t> read(char* into, std::size_t size);

  [[nodiscard]] const std::string& name() const { return source_.name(); }
  // How many bytes there will be, if that can be known; else 0.
  [[nodiscard]] std::uint64_t size_hint() const { return unpacker_ || utf16_ ? 0 : source_.size_hint(); }
  [[nodiscard]] bool was_utf16() const { return utf16_.has_value(); }

 private:
  explicit DecodedSource(ByteSource source) : source_(std::move(source)) {}

  Result<std::size_t> unpacked(char* into, std::size_t size);
  // As many bytes as tell what a file is, or all there are.
  using Reader = Result<std::size_t> (DecodedSource::*)(char*, std::size_t);
  Result<std::string> look(Reader reader);
  Result<std::size_t> raw(char* into, std::size_t size) { return source_.read(into, size); }
  Result<void> convert();  // more of the UTF-16 into text_

  ByteSource source_;
  std::unique_ptr<Unpacker> unpacker_;
  std::string head_;  // unpacked, and not yet given
  std::optional<ByteOrder> utf16_;
  std::string units_;  // UTF-16 not yet converted
  std::string text_;   // UTF-8 not yet given, from text_at_
  std::size_t text_at_ = 0;
  std::uint64_t line_ = 1, column_ = 1;  // in characters
};

}  // namespace faultline
