#include "gob.hpp"

#include <bit>

namespace faultline::wire::formats {
namespace {

enum GobBuiltIn : std::uint8_t {
  gob_bool = 1,
  gob_int,
  gob_uint,
  gob_float,
  gob_bytes,
  gob_string,
  gob_complex,
  gob_interface
};
constexpr std::int64_t first_gob_user_type = 64;
constexpr std::size_t most_gob_definitions = 8192, most_gob_frames = 64;

[[noreturn]] void invalid_gob() { unreadable("a message is not valid gob"); }

// The size of a number, by its first byte.
std::size_t gob_width(std::uint8_t first) { return first < 0x80 ? 1 : 257U - first; }

std::uint64_t gob_unsigned(Cursor& cursor) {
  const std::uint8_t first = cursor.byte();
  if (first < 0x80) return first;
  if (gob_width(first) > 9) invalid_gob();
  return cursor.big_endian(gob_width(first) - 1);
}

std::int64_t gob_signed(Cursor& cursor) {
  const std::uint64_t bits = gob_unsigned(cursor);
  return static_cast<std::int64_t>((bits & 1U) != 0 ? ~(bits >> 1U) : bits >> 1U);
}

bool has_gob_frame(Cursor cursor) {
  if (cursor.left() == 0) return false;
  const std::size_t width = gob_width(Cursor(cursor).byte());
  if (width > 9) invalid_gob();
  if (cursor.left() < width) return false;
  const std::size_t size = checked_size(gob_unsigned(cursor));
  return cursor.left() >= size;
}

}  // namespace

// One attempt to read a value. A value spans several frames if an interface in it has a type that is new to the stream,
// because each definition ends a frame. If a frame is missing, the attempt is repeated when that has arrived.
class GobStream::Parser {
 public:
  struct FrameMissing {};

  Parser(GobStream& stream, std::string_view bytes) : stream_(stream), size_(bytes.size()), later_(bytes) {}

  Piece piece() {
    next_frame();
    Piece piece;
    const std::int64_t id = gob_signed(frame_);
    if (id < 0) {
      define(id);
    } else {
      if (id >= first_gob_user_type) piece.type_name = type_of(id).name;
      piece.value = whole_value(id, 1);
      if (id == gob_interface) piece.type_name = text_of_bytes(concrete_name_);
    }
    if (frame_.left() != 0) invalid_gob();
    piece.size = used();
    return piece;
  }

  [[nodiscard]] std::size_t used() const { return size_ - later_.left(); }

 private:
  using Form = Type::Form;

  void next_frame() {
    if (++frames_ > most_gob_frames) unreadable("a gob message defines too many types");
    if (!has_gob_frame(later_)) throw FrameMissing();
    frame_ = Cursor(later_.take(gob_unsigned(later_)));
    checked_size(used());
    budget_.add_bytes(frame_.left());
  }

  std::string_view bytes() { return frame_.take(gob_unsigned(frame_)); }
  Value real() { return std::bit_cast<double>(__builtin_bswap64(gob_unsigned(frame_))); }

  // The number, from 1, of a struct's next field; 0 at its end.
  std::size_t field_after(std::size_t previous, std::size_t count) {
    const std::uint64_t delta = gob_unsigned(frame_);
    if (delta > count - previous) invalid_gob();
    return delta == 0 ? 0 : previous + delta;
  }

  Type::Field name_and_type() {
    Type::Field named;
    for (std::size_t field = field_after(0, 2); field != 0; field = field_after(field, 2)) {
      if (field == 1) named.name = text_of_bytes(bytes());
      if (field == 2) named.type = gob_signed(frame_);
    }
    return named;
  }

  // Reads a wireType, which has one field for each form. The last three are for types that encode themselves.
  void define(std::int64_t negated_id) {
    const std::size_t form = field_after(0, 7);
    if (form == 0 || negated_id > -first_gob_user_type || negated_id < INT32_MIN) invalid_gob();
    Type type;
    type.form = std::min(static_cast<Form>(form), Form::opaque);
    for (std::size_t field = field_after(0, 3); field != 0; field = field_after(field, 3)) {
      if (field == 1) {
        type.name = name_and_type().name.as_text();
      } else if (type.form == Form::structure) {
        const std::uint64_t count = gob_unsigned(frame_);
        if (count > most_gob_definitions) invalid_gob();
        for (std::size_t i = 0; i < count; ++i) type.fields.push_back(name_and_type());
      } else if (field == 2) {
        type.key = type.element = gob_signed(frame_);
      } else {
        const std::int64_t element_or_length = gob_signed(frame_);
        if (type.form == Form::map) type.element = element_or_length;
      }
    }
    if (frame_.byte() != 0) invalid_gob();
    // A repeated attempt defines its types again, and so does a sender with a new encoder for each message.
    const auto [known, is_new] = stream_.types_.try_emplace(-negated_id, type);
    if (!is_new && known->second != type) unreadable("a gob stream defines one type in two ways");
    if (is_new) stream_.definitions_ += 1 + type.fields.size();
    if (stream_.definitions_ > most_gob_definitions) unreadable("a gob stream defines too many types");
  }

  [[nodiscard]] const Type& type_of(std::int64_t id) const {
    const auto found = stream_.types_.find(id);
    if (found == stream_.types_.end()) unreadable("a gob message has a type that its connection has not defined");
    return found->second;
  }

  // At the top and in an interface, any value but a struct has a 0 in front.
  Value whole_value(std::int64_t id, std::size_t depth) {
    const bool is_struct = id >= first_gob_user_type && type_of(id).form == Form::structure;
    if (!is_struct && frame_.byte() != 0) invalid_gob();
    return value(id, depth);
  }

  Value value(std::int64_t id, std::size_t depth) {
    budget_.spend(1);
    switch (id) {
      case gob_bool: return gob_unsigned(frame_) != 0;
      case gob_int: return gob_signed(frame_);
      case gob_uint: return static_cast<std::int64_t>(gob_unsigned(frame_));
      case gob_float: return real();
      case gob_bytes:
      case gob_string: return text_of_bytes(bytes());
      case gob_complex: return Value::list({real(), real()});
      default: check_depth(depth);
    }
    if (id == gob_interface) return concrete_value(depth);
    const Type& type = type_of(id);
    if (type.form == Form::opaque) return text_of_bytes(bytes());
    if (type.form == Form::structure) return struct_value(type, depth);
    if (type.form == Form::map) return map_value(type, depth);
    std::vector<Value> items;
    for (auto left = gob_unsigned(frame_); left > 0; --left) items.push_back(value(type.element, depth + 1));
    return Value::list(std::move(items));
  }

  Value map_value(const Type& type, std::size_t depth) {
    std::vector<Value::Entry> entries;
    for (auto left = gob_unsigned(frame_); left > 0; --left) {
      Value key = text_key(value(type.key, depth + 1));
      entries.emplace_back(std::move(key), value(type.element, depth + 1));
    }
    return Value::map(std::move(entries));
  }

  Value struct_value(const Type& type, std::size_t depth) {
    const std::size_t count = type.fields.size();
    std::vector<Value::Entry> entries;
    entries.reserve(count);
    std::size_t sent = field_after(0, count);
    for (std::size_t number = 1; number <= count; ++number) {
      const Type::Field& field = type.fields[number - 1];
      entries.emplace_back(field.name, number == sent ? value(field.type, depth + 1) : zero(field.type));
      if (number == sent) sent = field_after(sent, count);
    }
    return Value::map(std::move(entries));
  }

  Value concrete_value(std::size_t depth) {
    const std::string_view name = bytes();
    if (name.empty()) return {};
    if (depth == 1) concrete_name_ = name;
    std::int64_t id = gob_signed(frame_);
    for (; id < 0; id = gob_signed(frame_)) {
      define(id);
      if (frame_.left() == 0) {
        next_frame();
      } else {
        gob_unsigned(frame_);  // Inside another interface, the next frame is nested in this one.
      }
    }
    gob_unsigned(frame_);  // the size of the value
    return whole_value(id, depth + 1);
  }

  // A struct or an array is left out only if it is a nil pointer.
  Value zero(std::int64_t id) {
    budget_.spend(1);
    switch (id) {
      case gob_bool: return false;
      case gob_int:
      case gob_uint: return 0;
      case gob_float: return 0.0;
      case gob_bytes:
      case gob_string: return "";
      case gob_complex: return Value::list({0.0, 0.0});
      default: break;
    }
    const auto found = stream_.types_.find(id);
    if (found == stream_.types_.end()) return {};
    if (found->second.form == Form::slice) return Value::list({});
    return found->second.form == Form::map ? Value::map({}) : Value();
  }

  GobStream& stream_;
  std::size_t size_, frames_ = 0;
  Cursor frame_, later_;
  ValueBudget budget_;
  std::string_view concrete_name_;
};

GobStream::Piece GobStream::next(std::string_view bytes) {
  if (!has_gob_frame(Cursor(bytes.substr(awaited_frame_)))) return {};
  awaited_frame_ = 0;
  Parser parser(*this, bytes);
  try {
    return parser.piece();
  } catch (const Parser::FrameMissing&) {
    awaited_frame_ = parser.used();
    return {};
  }
}

// After its length, the first frame defines a type, or holds an interface value or a string.
Match match_gob(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.empty()) return Match::undecided;
  const std::uint8_t first = Cursor(bytes).byte();
  const std::size_t width = gob_width(first);
  if (first < 4 || width > 4) return Match::no;
  if (bytes.size() <= width) return Match::undecided;
  const std::string_view frame = bytes.substr(width);
  switch (Cursor(frame).byte()) {
    case 0x7f: return match_start(frame, "??\1");
    case 0xff: return match_start(frame, "???\1");
    case 0xfe: return match_start(frame, "????\1");
    case 2 * gob_string:
    case 2 * gob_interface: return frame.size() > 2 && frame[2] == 0 ? Match::no : match_start(frame, "?\0?"sv);
    default: return Match::no;
  }
}

}  // namespace faultline::wire::formats
