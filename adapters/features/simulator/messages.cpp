#include <faultline/sim/messages.hpp>

#include <zlib.h>

#include <faultline/formats.hpp>

#include "history/txn/steps.hpp"

namespace faultline::sim {

namespace {

std::uint64_t seal_of(std::string_view bytes) {
  return bytes.size() << 32 | crc32_z(1, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

}  // namespace

void Wire::print(std::string_view word) {
  constexpr std::size_t longest = 200;
  if (way_ != printing || out_.size() > longest) return;
  if (!out_.empty() && out_.back() != '(' && out_.back() != '[' && word != ")" && word != "]") out_ += ' ';
  out_ += word;
}

std::uint64_t Wire::number(std::uint64_t value, bool is_printed) {
  if (way_ == writing) txn::put_number(out_, value);
  if (way_ == printing && is_printed) print(std::to_string(static_cast<std::int64_t>(value)));
  return way_ == reading ? txn::take_number(in_) : value;
}

void Wire::field(std::string& text) {
  const std::size_t size = number(text.size(), false);
  if (way_ != reading) return way_ == printing ? print(text) : void(out_ += text);
  text = in_.substr(0, size);
  in_.remove_prefix(size);
}

void Wire::field(Instant& time) {
  if (way_ == printing) return print(to_text(time.time_since_epoch()));
  const auto count = static_cast<std::int64_t>(number(static_cast<std::uint64_t>(time.time_since_epoch().count())));
  if (way_ == reading) time = Instant(Duration(count));
}

void Wire::field(Value& value) {
  if (way_ == printing) return print(value.is_string() ? std::string(value.as_text()) : value.to_string());
  const auto as = [&](auto plain, auto make) {
    field(plain);
    if (way_ == reading) value = make(plain);
  };
  const bool writes = way_ == writing;
  switch (static_cast<Value::Kind>(number(static_cast<std::uint64_t>(value.kind())))) {
    case Value::Kind::null: return;
    case Value::Kind::boolean: return as(writes && value.as_boolean(), std::identity());
    case Value::Kind::integer: return as(writes ? value.as_integer() : 0, std::identity());
    case Value::Kind::string: return as(std::string(writes ? value.as_text() : ""), std::identity());
    case Value::Kind::list:
      return as(writes ? std::vector(value.as_list().begin(), value.as_list().end()) : std::vector<Value>(),
                [](auto& items) { return Value::list(std::move(items)); });
    default: return as(writes ? to_edn(value) : "", [](const std::string& text) { return parse_edn(text).value(); });
  }
}

std::string seal(std::string_view bytes) {
  std::string sealed;
  for (std::uint64_t head = seal_of(bytes); sealed.size() < 8; head >>= 8) sealed += static_cast<char>(head);
  return sealed += bytes;
}

std::optional<std::string_view> unseal(std::string_view& sealed) {
  if (sealed.size() < 8) return std::nullopt;
  std::uint64_t head = 0;
  for (std::size_t i = 8; i-- > 0;) head = head << 8 | static_cast<unsigned char>(sealed[i]);
  const std::string_view bytes = sealed.substr(8, head >> 32);
  if (seal_of(bytes) != head) return std::nullopt;
  sealed.remove_prefix(8 + bytes.size());
  return bytes;
}

}  // namespace faultline::sim
