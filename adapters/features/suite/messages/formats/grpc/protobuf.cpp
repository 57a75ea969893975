#include "protobuf.hpp"

#include <bit>

namespace faultline::wire::formats {
namespace {

using Encoding = WireField::Encoding;

WireField field_content(Cursor& cursor, std::uint64_t number, Encoding encoding) {
  switch (encoding) {
    case Encoding::varint: return {number, encoding, cursor.varint()};
    case Encoding::fixed64: return {number, encoding, cursor.little_endian(8)};
    case Encoding::fixed32: return {number, encoding, cursor.little_endian(4)};
    case Encoding::bytes: return {number, encoding, 0, cursor.take(cursor.varint())};
  }
  unreadable("a message is not valid protobuf");
}

class ProtobufValues {
 public:
  explicit ProtobufValues(std::size_t bytes) : budget_(bytes) {}

  Value message(const ProtoType& type, std::string_view bytes, std::size_t depth) {
    check_depth(depth);
    const std::size_t count = type.fields.size();
    budget_.spend(count);
    std::vector<Sent> sent(count);
    for (Cursor cursor(bytes); cursor.left() > 0;) {
      const WireField found = next_field(cursor);
      const auto place = type.places.find(found.number);
      if (place != type.places.end()) add(sent[place->second], type.fields[place->second], found, depth);
    }
    std::vector<Value::Entry> entries;
    entries.reserve(count);
    for (std::size_t place = 0; place < count; ++place) {
      const ProtoField& field = type.fields[place];
      if (field.is_repeated) {
        entries.emplace_back(field.name, collection(*field.of.type, std::move(sent[place].items)));
      } else if (!sent[place].last.is_null()) {
        entries.emplace_back(field.name, sent[place].last);
      } else if (!field.has_presence && field.of.type->form < Form::message) {
        entries.emplace_back(field.name, value(*field.of.type, {}, depth));
      }
    }
    return Value::map(std::move(entries));
  }

 private:
  using Form = ProtoType::Form;
  struct Sent {
    Value last;
    std::vector<Value> items;
  };

  static Encoding encoding_of(Form form) {
    if (form <= Form::enumeration) return Encoding::varint;
    if (form <= Form::real32) return Encoding::fixed32;
    return form <= Form::real64 ? Encoding::fixed64 : Encoding::bytes;
  }

  void add(Sent& sent, const ProtoField& field, const WireField& found, std::size_t depth) {
    const ProtoType& type = *field.of.type;
    const Encoding encoding = encoding_of(type.form);
    if (found.encoding == encoding) {
      budget_.spend(1);
      sent.last = value(type, found, depth);
      if (field.is_repeated) sent.items.push_back(sent.last);
    } else if (field.is_repeated && found.encoding == Encoding::bytes) {
      for (Cursor packed(found.bytes); packed.left() > 0;)
        add(sent, field, field_content(packed, found.number, encoding), depth);
    } else {
      unreadable("the field " + std::string(field.name.as_text()) +
                 " is not sent with its declared type; name the system's current .proto file in [messages] proto");
    }
  }

  Value value(const ProtoType& type, const WireField& field, std::size_t depth) {
    const std::uint64_t bits = field.bits;
    switch (type.form) {
      case Form::int32:
      case Form::sfixed32: return static_cast<std::int32_t>(bits);
      case Form::zigzag: return static_cast<std::int64_t>((bits & 1U) != 0 ? ~(bits >> 1U) : bits >> 1U);
      case Form::boolean: return bits != 0;
      case Form::real32: return static_cast<double>(std::bit_cast<float>(static_cast<std::uint32_t>(bits)));
      case Form::real64: return std::bit_cast<double>(bits);
      case Form::bytes: return text_of_bytes(field.bytes);
      case Form::message:
      case Form::map_entry: return message(type, field.bytes, depth + 1);
      case Form::enumeration: {
        const auto name = type.names.find(static_cast<std::int32_t>(bits));
        return name == type.names.end() ? Value(static_cast<std::int32_t>(bits)) : name->second;
      }
      default: return static_cast<std::int64_t>(bits);
    }
  }

  static Value collection(const ProtoType& type, std::vector<Value> items) {
    if (type.form != Form::map_entry) return Value::list(std::move(items));
    std::vector<Value::Entry> entries;
    entries.reserve(items.size());
    for (const Value& item : items) entries.emplace_back(text_key(item.get("key")), item.get("value"));
    return Value::map(std::move(entries));
  }

  ValueBudget budget_;
};

}  // namespace

WireField next_field(Cursor& cursor) {
  const std::uint64_t tag = cursor.varint();
  if (tag < 8) unreadable("a message is not valid protobuf");
  return field_content(cursor, tag >> 3U, static_cast<Encoding>(tag & 7U));
}

WireField find_field(std::string_view message, std::uint64_t number) {
  WireField last;
  for (Cursor cursor(message); cursor.left() > 0;) {
    if (const WireField field = next_field(cursor); field.number == number) last = field;
  }
  return last;
}

Value protobuf_value(const ProtoType& type, std::string_view message) {
  return ProtobufValues(message.size()).message(type, message, 1);
}

}  // namespace faultline::wire::formats
