#include "alike.hpp"

#include <algorithm>
#include <cmath>
#include <vector>

#include <faultline/text.hpp>

#include "history/base/parse_number.hpp"

namespace faultline {

namespace {

Value number(double real) {
  constexpr double exact = 0x1p53;
  const bool whole = real > -exact && real < exact && real == std::trunc(real);
  return whole ? Value(static_cast<std::int64_t>(real)) : Value(real);
}

// Only what a writer of numbers writes: 007 is a name.
bool may_be_number(std::string_view text) {
  if (text.starts_with('-')) text.remove_prefix(1);
  if (text.empty() || text[0] < '0' || text[0] > '9') return false;
  return text[0] != '0' || text.size() == 1 || text[1] == '.';
}

Value word(std::string_view text) {
  if (text.starts_with(':')) text.remove_prefix(1);  // a keyword that went through JSON
  if (text == "true" || text == "false") return text == "true";
  if (!may_be_number(text)) return Value::string(text);
  if (const auto integer = parse_number<std::int64_t>(text)) return *integer;
  if (const auto real = parse_number<double>(text)) return number(*real);
  return Value::string(text);
}

Value list(std::span<const Value> items, bool sorted) {
  std::vector<Value> plain;
  plain.reserve(items.size());
  for (const Value& item : items) plain.push_back(plainly(item));
  if (sorted) std::sort(plain.begin(), plain.end());
  return Value::list(std::move(plain));
}

}  // namespace

Value plainly(const Value& value) {
  switch (value.kind()) {
    case Value::Kind::real: return number(value.as_real());
    case Value::Kind::string:
    case Value::Kind::keyword: return word(value.as_text());
    case Value::Kind::list: return list(value.as_list(), false);
    case Value::Kind::map: {
      std::vector<Value::Entry> entries;
      for (const auto& [name, inner] : value.as_map()) entries.emplace_back(plainly(name), plainly(inner));
      return Value::map(std::move(entries));
    }
    case Value::Kind::tagged: {
      const Value& inner = value.tagged_value();
      if (value.tag() == "set" && inner.is_list()) return Value::tagged("set", list(inner.as_list(), true));
      return inner.is_string() ? word(inner.as_text()) : Value::tagged(value.tag(), plainly(inner));
    }
    default: return value;
  }
}

}  // namespace faultline
