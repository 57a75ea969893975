#include "packing.hpp"

#include <cstdint>
#include <cstring>

namespace faultline::model {

void Packer::transfer_bytes(void* data, std::size_t size) {
  if (!is_reading_) {
    written_.append(static_cast<const char*>(data), size);
    return;
  }
  FL_ASSERT(size <= unread_.size());
  std::memcpy(data, unread_.data(), size);
  unread_.remove_prefix(size);
}

void Packer::transfer(std::string& text) {
  text.resize(transferred(text.size()));
  transfer_bytes(text.data(), text.size());
}

// JSON would not keep a string that is not UTF-8.
void Packer::transfer(Value& value) {
  using enum Value::Kind;
  // The part of the value, which a reader does not have yet.
  const auto part = [this]<class T>(const auto& of_value, T empty) {
    return transferred(is_reading_ ? std::move(empty) : T(of_value()));
  };
  const auto text = [&] { return part([&] { return value.as_text(); }, std::string()); };
  const auto copy_of = [](auto items) { return std::vector(items.begin(), items.end()); };
  switch (transferred(value.kind())) {
    case null: break;
    case boolean: value = part([&] { return value.as_boolean(); }, false); break;
    case integer: value = part([&] { return value.as_integer(); }, std::int64_t{0}); break;
    case real: value = part([&] { return value.as_real(); }, 0.0); break;
    case string: value = Value::string(text()); break;
    case keyword: value = Value::keyword(text()); break;
    case list: value = Value::list(part([&] { return copy_of(value.as_list()); }, std::vector<Value>())); break;
    case map: value = Value::map(part([&] { return copy_of(value.as_map()); }, std::vector<Value::Entry>())); break;
    case tagged: {
      const std::string tag = part([&] { return value.tag(); }, std::string());
      value = Value::tagged(tag, part([&] { return value.tagged_value(); }, Value()));
      break;
    }
  }
}

}  // namespace faultline::model
