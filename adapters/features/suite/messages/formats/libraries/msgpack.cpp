#include "msgpack.hpp"

namespace faultline::wire::formats {
namespace {

// What an item's first byte says. Its count or value is `count` plus the number in the next `width` bytes.
struct MsgpackTag {
  enum Form : std::uint8_t { number, bytes, list, map };
  Form form = number;
  unsigned width = 0;
  std::uint64_t count = 0;

  [[nodiscard]] std::uint64_t children() const {
    if (form == map) return 2 * count;
    return form == list ? count : 0;
  }
};

MsgpackTag msgpack_tag(unsigned byte) {
  using enum MsgpackTag::Form;
  if (byte < 0x80) return {number, 0, byte};
  if (byte < 0x90) return {map, 0, byte - 0x80};
  if (byte < 0xa0) return {list, 0, byte - 0x90};
  if (byte < 0xc0) return {bytes, 0, byte - 0xa0};
  if (byte == 0xc1) unreadable("a message is not valid MessagePack");
  if (byte < 0xc4) return {number, 0, byte & 1U};                 // nil, false, true
  if (byte < 0xc7) return {bytes, 1U << (byte - 0xc4)};           // bin
  if (byte < 0xca) return {bytes, 1U << (byte - 0xc7), 1};        // ext
  if (byte < 0xd4) return {number, 1U << (byte & 3U)};            // float, uint, int
  if (byte < 0xd9) return {bytes, 0, 1 + (1U << (byte - 0xd4))};  // fixext
  if (byte < 0xdc) return {bytes, 1U << (byte - 0xd9)};           // str
  if (byte < 0xe0) return {byte < 0xde ? list : map, 2U << (byte & 1U)};
  return {number, 0, std::uint64_t{byte} - 0x100};
}

}  // namespace

MsgpackItem next_msgpack_item(Cursor& cursor) {
  MsgpackTag tag = msgpack_tag(cursor.byte());
  tag.count += cursor.big_endian(tag.width);
  if (tag.form == MsgpackTag::number) return {.number = tag.count};
  if (tag.form == MsgpackTag::bytes) return {.bytes = cursor.take(tag.count)};
  return {.children = tag.children()};
}

MsgpackItem next_msgpack_value(Cursor& cursor) {
  const MsgpackItem item = next_msgpack_item(cursor);
  for (std::uint64_t left = item.children; left > 0; --left) left += next_msgpack_item(cursor).children;
  return item;
}

std::size_t MsgpackPairScanner::size(std::string_view bytes) {
  for (Cursor cursor(bytes.substr(scanned_)); missing_ > 0; --missing_) {
    if (cursor.left() == 0) return 0;
    MsgpackTag tag = msgpack_tag(cursor.byte());
    if (cursor.left() < tag.width) return 0;
    tag.count += cursor.big_endian(tag.width);
    const std::uint64_t content = tag.form == MsgpackTag::bytes ? tag.count : 0;
    const std::size_t end = checked_size(scanned_ + 1 + tag.width + content);
    if (cursor.left() < content) return 0;
    cursor.take(content);
    scanned_ = end;
    missing_ = checked_size(missing_ + tag.children());
  }
  return std::exchange(*this, {}).scanned_;
}

}  // namespace faultline::wire::formats
