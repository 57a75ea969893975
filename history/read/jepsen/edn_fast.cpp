#include "edn_fast.hpp"

#include <fmt/format.h>

#include "edn.hpp"
#include "read/bytes/byte_set.hpp"
#include "read/json/scanning.hpp"
#include "read/recording/fields.hpp"
#include "words.hpp"

namespace faultline {
namespace {

using scanning::eat;
using scanning::natural;

// What strings, keywords and vectors are made of here. It has no escape, comment, tag, brace or line break.
constexpr ByteSet plain_edn_bytes("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./ ,:\"[]");

// Behind the string, keyword or vector that begins here, as far as quotes and brackets tell.
const char* past_plain_form(const char* at) {
  int depth = 0;
  for (bool is_quoted = false; plain_edn_bytes.contains(*at); ++at) {
    if (*at == '"') is_quoted = !is_quoted;
    if (is_quoted) continue;
    if (depth == 0 && (*at == ',' || *at == ' ')) break;
    depth += (*at == '[' ? 1 : 0) - (*at == ']' ? 1 : 0);
  }
  return at;
}

// Nullopt unless the text is exactly one form. The bracket ends a last token as the brace of its event would.
[[gnu::noinline]] std::optional<Value> whole_form(std::string_view text) {
  const std::string closed = fmt::format("{}]", text);
  EdnParser parser(closed);
  auto form = parser.value(1);
  return parser.at() == text.size() ? form : std::nullopt;
}

}  // namespace

[[gnu::flatten]] FastJsonl::Taken FastEdn::take(std::string_view window, std::uint64_t line) {
  FastJsonl::Taken taken;
  if (!recorder_.takes_rows() || recorder_.maps_events() || line + window.size() >= UINT32_MAX) return taken;
  for (const char* at = window.data(); eat(at, "\n") || eat(at, "\r\n");) {
    at = event(*at == ' ' ? at + 1 : at, static_cast<std::uint32_t>(line + taken.lines + 1));
    if (at == nullptr) break;
    taken = {static_cast<std::size_t>(at - window.data()), taken.lines + 1};
  }
  return taken;
}

const char* FastEdn::event(const char* at, std::uint32_t line) {
  const auto bit = [](Field field) { return 1U << static_cast<unsigned>(field); };
  History::Row row{.line = line, .time = no_time};
  std::int64_t index = -1, time = 0;
  Value key;
  unsigned seen = 0;
  if (!eat(at, "{")) return nullptr;
  do {
    Field field = Field::extra;
    const auto names = [&](const auto& name, Field named) { return eat(at, name) && (field = named, true); };
    if (names(":index ", Field::index)) {
      at = natural(at, index);
    } else if (names(":time ", Field::time)) {
      at = natural(at, time);
      row.time = Instant(Duration(time));
    } else if (names(":type ", Field::type)) {
      at = eat(at, ":") ? scanning::event_type_name(at, row.type) : nullptr;
    } else if (names(":process ", Field::process)) {
      at = natural(at, row.process);
    } else if (names(":f ", Field::f)) {
      at = function(at, row.function);
    } else if (names(":value ", Field::value)) {
      at = value(at, row.value);
    } else if (names(":key ", Field::key)) {
      at = value(at, key);
    } else {
      at = extras(at, row.extra_id);
    }
    if (at == nullptr || (seen & bit(field)) != 0) return nullptr;
    seen |= bit(field);
  } while (eat(at, ", ") || eat(at, " "));
  const unsigned needed = bit(Field::type) | bit(Field::process) | bit(Field::f);
  if ((seen & needed) != needed || !eat(at, "}")) return nullptr;
  if (!key.is_null()) row.key_id = recorder_.history().intern_key(key);
  return recorder_.add_row(row, index, (seen & bit(Field::value)) != 0) ? at : nullptr;
}

// The general reader gets the first event of each function.
const char* FastEdn::function(const char* at, FunctionId& id) const {
  constexpr std::size_t most_compared = 16;
  if (!eat(at, ":")) return nullptr;
  const char* past = at;
  while (*past != ',' && *past != ' ' && *past != '"' && *past != '[' && *past != ']' &&
         plain_edn_bytes.contains(*past))
    ++past;
  const auto known = recorder_.history().functions();
  for (std::size_t i = 0; past != at && i < std::min(known.size(), most_compared); ++i) {
    if (known[i] != std::string_view(at, past)) continue;
    id = static_cast<FunctionId>(i);
    return past;
  }
  return nullptr;
}

const char* FastEdn::value(const char* at, Value& value) {
  if (std::int64_t number = 0; const char* past = natural(at, number)) {
    value = number;
    return past;
  }
  if (eat(at, "nil")) return at;
  const std::string_view text(at, past_plain_form(at));
  if (text.empty()) return nullptr;
  if (const Value* known = values_.find(text)) {
    value = *known;
  } else if (auto form = whole_form(text)) {
    value = std::move(*form);
    values_.insert(text, value);
  } else {
    return nullptr;
  }
  return text.data() + text.size();
}

[[gnu::noinline]] const char* FastEdn::extras(const char* at, std::uint32_t& id) {
  const char* past = at;
  while (plain_edn_bytes.contains(*past)) ++past;
  const std::string_view text(at, past);
  if (*past != '}' || text.empty()) return nullptr;
  if (const std::uint32_t* known = extras_.find(text)) {
    id = *known;
    return past;
  }
  const auto map = whole_form(fmt::format("{{{}}}", text));
  if (!map || map->as_map().empty()) return nullptr;
  std::vector<Value::Entry> entries;
  for (const auto& [name, extra] : map->as_map()) {
    if (!name.is_keyword() || standard_field(name.as_text()) != Field::extra) return nullptr;
    entries.emplace_back(Value::string(name.as_text()), extra);
  }
  id = recorder_.history().intern_extra(Value::map(std::move(entries)));
  extras_.insert(text, id);
  return past;
}

}  // namespace faultline
