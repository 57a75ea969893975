// Protocol Buffers on the wire, read with a schema or by field numbers. Bad bytes raise Unreadable.
#pragma once

#include "schema.hpp"

namespace faultline::wire::formats {

struct WireField {
  enum class Encoding : std::uint8_t { varint = 0, fixed64 = 1, bytes = 2, fixed32 = 5 };
  std::uint64_t number = 0;
  Encoding encoding = Encoding::varint;
  std::uint64_t bits = 0;
  std::string_view bytes = {};
};
WireField next_field(Cursor& cursor);
// The last field with this number. If there is none, its number and bits are 0 and its bytes are empty.
WireField find_field(std::string_view message, std::uint64_t number);

// Fields that the type does not declare are skipped, as its receiver skips them.
Value protobuf_value(const ProtoType& type, std::string_view message);

}  // namespace faultline::wire::formats
