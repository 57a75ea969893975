#include "decode.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

namespace faultline {

Result<DecodedSource> DecodedSource::open(ByteSource source) {
  DecodedSource made(std::move(source));
  auto packed = made.look(&DecodedSource::raw);
  if (!packed) return packed.error();
  made.head_ = std::move(packed).value();
  if (const auto packing = packing_of(made.head_)) {
    made.unpacker_ = std::make_unique<Unpacker>(*packing, made.head_);
    auto text = made.look(&DecodedSource::unpacked);
    if (!text) return text.error();
    made.head_ = std::move(text).value();
  }
  if (const auto order = utf16_mark(made.head_)) {
    made.utf16_.emplace(*order);
    if (auto done = made.convert(made.head_.substr(2)); !done) return done.error();
  }
  return made;
}

Result<std::string> DecodedSource::look(Reader reader) {
  constexpr std::size_t look_bytes = 4;
  std::string head(look_bytes, '\0');
  std::size_t size = 0;
  while (size < look_bytes) {
    auto got = (this->*reader)(head.data() + size, look_bytes - size);
    if (!got) return got.error();
    if (got.value() == 0) break;
    size += got.value();
  }
  head.resize(size);
  return head;
}

Result<std::size_t> DecodedSource::unpacked(char* into, std::size_t size) {
  return unpacker_ ? unpacker_->read(source_, into, size) : source_.read(into, size);
}

Result<std::size_t> DecodedSource::read(char* into, std::size_t size) {
  while (utf16_ && head_.empty()) {
    // The caller's buffer has room for the bytes before they are converted.
    auto got = unpacked(into, size);
    if (!got) return got;
    if (auto done = convert({into, got.value()}); !done) return done.error();
    if (got.value() == 0) return 0;
  }
  const std::size_t known = head_.copy(into, size);
  head_.erase(0, known);
  if (known == size || utf16_) return known;
  auto more = unpacked(into + known, size - known);
  if (!more) return more;
  return known + more.value();
}

Result<void> DecodedSource::convert(std::string_view piece) {
  auto text = utf16_->add(piece, piece.empty());
  if (!text) {
    const Error& error = text.error();
    return Error::bad_input(fmt::format("{}:{}: error: {}", escape_controls(name()), error.line, error.problem),
                            error.remedy);
  }
  head_ = std::move(text).value();
  return {};
}

}  // namespace faultline
