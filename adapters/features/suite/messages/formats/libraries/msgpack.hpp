// MessagePack, read item by item and without recursion. Bad bytes raise Unreadable.
#pragma once

#include "adapters/features/suite/messages/formats/reader.hpp"

namespace faultline::wire::formats {

struct MsgpackItem {
  std::uint64_t number = 0;    // an integer's bits, or a boolean
  std::uint64_t children = 0;  // the values that follow: a list's items, or a map's keys and values
  std::string_view bytes = {};
};
MsgpackItem next_msgpack_item(Cursor& cursor);
// The same, but it also skips the children.
MsgpackItem next_msgpack_value(Cursor& cursor);

// Finds the end of two values that arrive in pieces.
class MsgpackPairScanner {
 public:
  // Their size, or 0 as in Reader::step().
  std::size_t size(std::string_view bytes);

 private:
  std::uint64_t scanned_ = 0, missing_ = 2;
};

}  // namespace faultline::wire::formats
