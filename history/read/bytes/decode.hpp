// DecodedSource: the text of a file, whatever it was saved as. Private to history/.
//
// A file may be packed (gzip, zstd) and in UTF-16 with a byte-order mark; what comes out is UTF-8. The first
// bytes decide. A plain file is handed on as it is, its own byte-order mark included, and costs nothing.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include <faultline/result.hpp>

#include "source.hpp"
#include "unicode.hpp"
#include "unpack.hpp"

namespace faultline {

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
  Result<void> convert(std::string_view piece);  // UTF-16 into head_; an empty piece is the end

  ByteSource source_;
  std::unique_ptr<Unpacker> unpacker_;
  std::string head_;  // text that is not yet given
  std::optional<Utf16Decoder> utf16_;
};

}  // namespace faultline
