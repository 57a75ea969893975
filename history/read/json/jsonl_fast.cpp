#include "jsonl_fast.hpp"

#include <algorithm>

#include "numbers.hpp"
#include "scanning.hpp"
#include "txn/steps.hpp"
#include "words.hpp"

namespace faultline {

namespace {

using scanning::eat;
using scanning::natural;
using scanning::word_at;

// As libraries leave one behind a comma or a colon.
const char* past_blank(const char* at) { return *at == ' ' ? at + 1 : at; }

// Past the brace that ends a line, and its line break. nullptr otherwise.
const char* past_line(const char* at) { return eat(at, "}\n") || eat(at, "}\r\n") ? at : nullptr; }

[[gnu::always_inline]] inline const char* integer(const char* at, std::int64_t& out) {
  if (*at != '-') return natural(at, out);
  const char* past = natural(at + 1, out);
  out = -out;
  return past;
}

// Past the closing quote of text without escapes, control characters and bytes beyond ASCII. nullptr otherwise.
const char* plain_text(const char* at) {
  if (*at != '"') return nullptr;
  for (++at; *at != '"'; ++at) {
    const auto c = static_cast<unsigned char>(*at);
    if (c < 0x20 || c >= 0x7f || c == '\\') return nullptr;
  }
  return at + 1;
}

// Past "[1,-2,3]", filling `items`. nullptr otherwise.
const char* flat_list(const char* at, std::vector<Value>& items) {
  if (*at != '[') return nullptr;
  do {
    std::int64_t number = 0;
    at = integer(past_blank(at + 1), number);
    if (at == nullptr) return nullptr;
    items.emplace_back(number);
  } while (*at == ',');
  return *at == ']' ? at + 1 : nullptr;
}

[[gnu::always_inline]] inline const char* event_type(const char* at, EventType& type) {
  if (!eat(at, "\"") || (at = scanning::event_type_name(at, type)) == nullptr || !eat(at, "\"")) return nullptr;
  return at;
}

// Past "[1,2,3]", whose count, size and elements go to `out`. nullptr if it is something else, or they would go beyond `full`.
const char* packed_list(const char* at, char*& out, const char* full) {
  char* const elements = out + 2;  // count and size mostly take a byte each
  char* end = elements;
  std::uint64_t count = 0;
  if (at[1] == ']') ++at;
  for (; *at == (count == 0 ? '[' : ','); ++count) {
    // Most have one digit or two, which costs less than the way for any number.
    const unsigned first = static_cast<unsigned char>(at[1]) - '0', second = static_cast<unsigned char>(at[2]) - '0';
    std::int64_t number = second < 10 ? first * 10 + second : first;
    const char* past = at + (second < 10 ? 3 : 2);
    at = first - 1 < 9 && !is_digit(*past) ? past : natural(past_blank(at + 1), number);
    if (at == nullptr || end > full) return nullptr;
    end = txn::put_number(end, 2 * static_cast<std::uint64_t>(number));
  }
  const auto size = static_cast<std::size_t>(end - elements);
  std::array<char, 2 * txn::longest_number> head;
  if (size >= 0x80)
    std::memmove(out + (txn::put_number(txn::put_number(head.data(), count), size) - head.data()), elements, size);
  out = txn::put_number(txn::put_number(out, count), size) + size;
  return *at == ']' ? at + 1 : nullptr;
}

// The same for a step whose key and values are whole numbers from 0.
const char* packed_step(const char* at, char*& out, const char* full) {
  using txn::Step;
  const int kind = eat(at, "[\"r\",")        ? Step::read
                   : eat(at, "[\"append\",") ? Step::append
                   : eat(at, "[\"w\",")      ? Step::write
                                             : -1;
  std::int64_t number = 0;
  if (kind < 0 || out > full || (at = natural(past_blank(at), number)) == nullptr || *at != ',') return nullptr;
  at = past_blank(at + 1);
  const Step::Form form = kind != Step::read ? Step::one
                          : eat(at, "null")  ? Step::nothing
                          : *at == '['       ? Step::list
                                             : Step::one;
  *out++ = static_cast<char>(kind + 4 * form);
  out = txn::put_number(out, 2 * static_cast<std::uint64_t>(number));
  if (form == Step::list) at = packed_list(at, out, full);
  if (form == Step::one && (at = natural(at, number)) != nullptr)
    out = txn::put_number(out, 2 * static_cast<std::uint64_t>(number));
  return at != nullptr && *at == ']' ? at + 1 : nullptr;
}

std::string_view between(const char* at, const char* past) { return {at, static_cast<std::size_t>(past - at)}; }

}  // namespace

[[gnu::flatten]] FastJsonl::Taken FastJsonl::take(std::string_view window, std::uint64_t first_line) {
  const char* const start = window.data();
  const char* const end = start + window.size();
  const char* at = start;
  std::uint64_t number = first_line;
  if (recorder_.takes_rows() && first_line + window.size() < UINT32_MAX) {
    Parsed parsed;
    const bool is_mapped = recorder_.maps_events();
    if (is_mapped) update_renaming(recorder_.event_mapper()->mapping());
    while (at < end) {
      const auto line_number = static_cast<std::uint32_t>(number);
      const char* past = is_mapped ? renamed_line(at, end, line_number, parsed) : line(at, end, line_number, parsed);
      if (past == nullptr && !is_mapped) past = loose_line(at, end, parsed);
      if (past == nullptr) break;
      at = past;
      ++number;
    }
  }
  return {static_cast<std::size_t>(at - start), number - first_line};
}

// A newline is only ever found within the window, since zeros follow it; so is everything before it.
// `parsed` is what was left of the line before.
const char* FastJsonl::line(const char* at, const char* end, std::uint32_t number, Parsed& parsed) {
  parsed.row.line = number;
  parsed.row.key_id = parsed.row.extra_id = 0;
  parsed.row.time = no_time;
  at = head(at, parsed);
  if (at == nullptr || (at = own_value(at, parsed.row)) == nullptr) return nullptr;
  if (*at == ',') {
    at = extras(at, end, parsed);
  } else {
    at = past_line(at);
  }
  return at != nullptr && intern(parsed) && recorder_.add_row(parsed.row, parsed.index, true) ? at : nullptr;
}

// Fields in any order, each once, and extras behind them. REQUIRES: line() has just refused the same line.
const char* FastJsonl::loose_line(const char* at, const char* end, Parsed& parsed) {
  enum : unsigned {
    has_type = 1,
    has_process = 2,
    has_f = 4,
    has_value = 8,
    has_key = 16,
    has_time = 32,
    has_index = 64
  };
  constexpr unsigned needed = has_type | has_process | has_f;
  if (at[0] != '{' || at[1] != '"') return nullptr;
  parsed.new_function = parsed.new_key = parsed.new_extras = {};
  parsed.row.key_id = parsed.row.extra_id = 0;
  parsed.row.value = Value();
  parsed.row.packed = {};
  parsed.index = -1;
  std::int64_t time = 0;
  unsigned seen = 0;
  do {
    const char* next = past_blank(at + 1);
    const auto is = [&](unsigned field, const auto& name) {
      if ((seen & field) != 0 || !eat(next, name)) return false;
      seen |= field;
      next = past_blank(next);
      return true;
    };
    if (is(has_type, "\"type\":")) {
      at = event_type(next, parsed.row.type);
    } else if (is(has_process, "\"process\":")) {
      at = natural(next, parsed.row.process);
    } else if (is(has_f, "\"f\":")) {
      at = function(next, parsed);
    } else if (is(has_value, "\"value\":")) {
      at = own_value(next, parsed.row);
    } else if (is(has_key, "\"key\":")) {
      at = key(next, parsed);
    } else if (is(has_time, "\"time\":")) {
      at = natural(next, time);
    } else if (is(has_index, "\"index\":")) {
      at = natural(next, parsed.index);
    } else {
      break;
    }
  } while (at != nullptr && *at == ',');
  if (at == nullptr || (seen & needed) != needed) return nullptr;
  parsed.row.time = (seen & has_time) != 0 ? Instant(Duration(time)) : no_time;
  at = *at == ',' ? extras(at, end, parsed) : past_line(at);
  return at != nullptr && intern(parsed) && recorder_.add_row(parsed.row, parsed.index, (seen & has_value) != 0)
             ? at
             : nullptr;
}

[[gnu::noinline]] void FastJsonl::update_renaming(const mapped::Mapping& mapping) {
  const std::ptrdiff_t used = std::ranges::count_if(mapping.entries, &mapped::Entry::is_used);
  if (std::exchange(used_entries_, used) != used) renaming_ = Renaming::of(mapping);
}

// A line whose fields all have an entry, each once.
[[gnu::noinline]] const char* FastJsonl::renamed_line(const char* at, const char* end, std::uint32_t number,
                                                      Parsed& parsed) {
  using mapped::Role;
  const auto bit = [](auto position) { return std::uint64_t{1} << static_cast<unsigned>(position); };
  const std::vector<Renaming::Name>& names = renaming_.names;
  if (*at != '{' || names.empty() || names.size() > 64) return nullptr;
  parsed = {};
  parsed.row.line = number;
  parsed.row.time = no_time;
  std::uint64_t seen_names = 0, seen_roles = 0;
  do {
    const std::string_view rest = between(past_blank(at + 1), end);
    std::size_t i = 0;
    while (i < names.size() && ((seen_names & bit(i)) != 0 || !rest.starts_with(names[i].text))) ++i;
    if (i == names.size()) return nullptr;
    seen_names |= bit(i);
    seen_roles |= bit(names[i].role);
    at = renamed_field(names[i].role, past_blank(rest.data() + names[i].text.size()), end, parsed);
  } while (at != nullptr && *at == ',');
  const std::uint64_t needed = bit(Role::type) | bit(Role::process) | bit(Role::f);
  if (at == nullptr || (seen_roles & needed) != needed || (at = past_line(at)) == nullptr) return nullptr;
  if (parsed.row.type != EventType::invoke && (seen_roles & bit(Role::result)) != 0) {
    // Whether the value stands in for a result of nil depends on the invocation.
    if (parsed.result.is_null() && !parsed.row.value.is_null()) return nullptr;
    parsed.row.value = std::move(parsed.result);
  }
  const bool names_value = (seen_roles & bit(Role::value)) != 0;
  return intern(parsed) && recorder_.add_row(parsed.row, parsed.index, names_value) ? at : nullptr;
}

const char* FastJsonl::renamed_field(mapped::Role role, const char* at, const char* end, Parsed& parsed) {
  using mapped::Role;
  switch (role) {
    case Role::index: return natural(at, parsed.index);
    case Role::process: return natural(at, parsed.row.process);
    case Role::f: return eat(at, "\"\"") ? nullptr : function(at, parsed);
    case Role::key: return key(at, parsed);
    case Role::value: return value(at, parsed.row.value);
    case Role::result: return value(at, parsed.result);
    case Role::error: return eat(at, "null") || eat(at, "\"\"") ? at : nullptr;
    case Role::time: {
      std::int64_t time = 0;
      at = natural(at, time);
      parsed.row.time = Instant(Duration(time));
      return at;
    }
    case Role::type:
      for (const auto& [text, type] : renaming_.types) {
        if (!between(at, end).starts_with(text)) continue;
        parsed.row.type = type;
        return at + text.size();
      }
      return event_type(at, parsed.row.type);
    default: {
      Value ignored;
      return value(at, ignored);
    }
  }
}

const char* FastJsonl::head(const char* at, Parsed& parsed) {
  std::int64_t time = -1;
  if (!eat(at, "{\"index\":") || (at = natural(at, parsed.index)) == nullptr || *at != ',') return nullptr;
  if (eat(at, ",\"time\":")) {
    if ((at = natural(at, time)) == nullptr) return nullptr;
    parsed.row.time = Instant(Duration(time));
  }
  if (!eat(at, ",\"type\":") || (at = event_type(at, parsed.row.type)) == nullptr) return nullptr;
  if (!eat(at, ",\"process\":") || (at = natural(at, parsed.row.process)) == nullptr) return nullptr;
  if (!eat(at, ",\"f\":") || (at = function(at, parsed)) == nullptr) return nullptr;
  if (eat(at, ",\"key\":") && (at = key(at, parsed)) == nullptr) return nullptr;
  return eat(at, ",\"value\":") ? at : nullptr;
}

const char* FastJsonl::function(const char* at, Parsed& parsed) const {
  if (*at != '"') return nullptr;
  const std::uint64_t word = word_at(at + 1);
  for (const ShortFunction& known : short_functions_) {
    if ((word & known.mask) != known.text) continue;
    parsed.row.function = known.id;
    return at + 1 + known.size;
  }
  const char* past = plain_text(at);
  if (past == nullptr) return nullptr;
  const std::string_view text = between(at, past);
  if (const FunctionId* known = functions_.find(text)) {
    parsed.row.function = *known;
  } else {
    parsed.new_function = text;
  }
  return past;
}

const char* FastJsonl::key(const char* at, Parsed& parsed) const {
  if (*at == '"') {
    const char* past = plain_text(at);
    if (past == nullptr) return nullptr;
    const std::string_view text = between(at, past);
    if (const std::uint32_t* known = keys_.find(text)) {
      parsed.row.key_id = *known;
    } else {
      parsed.new_key = text;
    }
    return past;
  }
  std::int64_t number = 0;
  const char* past = integer(at, number);
  if (past == nullptr) return nullptr;
  const NumberedKey& recent = numbered_keys_[place_of(number)];
  if (recent.id != 0 && recent.number == number) {
    parsed.row.key_id = recent.id;
  } else {
    parsed.new_key = between(at, past);
  }
  return past;
}

// Only once the whole line is known to be good, so that nothing of a torn line gets into the history.
bool FastJsonl::intern(Parsed& parsed) {
  History& history = recorder_.history();
  if (const std::string_view text = std::exchange(parsed.new_function, {}); !text.empty()) {
    std::string_view name = text.substr(1, text.size() - 2);
    if (recorder_.maps_events()) name = recorder_.event_mapper()->renamed(name).value_or(name);
    const auto id = history.intern_function(name);
    if (!id) return false;
    remember_function(text, *id);
    parsed.row.function = *id;
  }
  if (const std::string_view text = std::exchange(parsed.new_key, {}); !text.empty()) {
    if (text.front() == '"') {
      parsed.row.key_id = history.intern_key(Value::string(text.substr(1, text.size() - 2)));
      keys_.insert(text, parsed.row.key_id);
    } else {
      std::int64_t number = 0;
      integer(text.data(), number);
      parsed.row.key_id = history.intern_key(Value(number));
      numbered_keys_[place_of(number)] = {number, parsed.row.key_id};
    }
  }
  if (const std::string_view text = std::exchange(parsed.new_extras, {}); !text.empty()) {
    parsed.row.extra_id = history.intern_extra(parsed.extra);
    extras_.insert(text, parsed.row.extra_id);
  }
  return true;
}

// What follows the opening quote, closing quote included, if that fits a word; else among the other texts.
[[gnu::noinline]] void FastJsonl::remember_function(std::string_view text, FunctionId id) {
  constexpr std::size_t most_short = 8;
  const std::size_t size = text.size() - 1;
  if (size > 8 || short_functions_.size() == most_short) {
    functions_.insert(text, id);
    return;
  }
  const std::uint64_t mask = ~std::uint64_t{0} >> (8 * (8 - size));
  short_functions_.push_back({word_at(text.data() + 1) & mask, mask, size, id});
}

const char* FastJsonl::own_value(const char* at, History::Row& row) {
  row.packed = {};
  return at[0] == '[' && at[1] == '[' ? steps(at, row) : value(at, row.value);
}

[[gnu::noinline, gnu::flatten]] const char* FastJsonl::steps(const char* at, History::Row& row) {
  if (steps_.empty()) steps_.resize(detail::PackedValues::most_bytes);
  char* out = steps_.data();
  const char* const full = out + steps_.size() - 4 * txn::longest_number;
  do {
    at = packed_step(past_blank(at + 1), out, full);
  } while (at != nullptr && *at == ',');
  row.value = Value();
  row.packed = between(steps_.data(), out);
  return at != nullptr && *at == ']' ? at + 1 : nullptr;
}

const char* FastJsonl::value(const char* at, Value& value) {
  if (is_digit(*at) || *at == '-') {
    std::int64_t number = 0;
    const char* past = integer(at, number);
    if (past == nullptr) return nullptr;
    value = Value(number);
    return past;
  }
  if (eat(at, "null")) {
    value = Value();
    return at;
  }
  if (*at == '"') {
    const char* past = plain_text(at);
    if (past == nullptr || remembered(at, past, value) != nullptr) return past;
    const std::string_view text = between(at, past);
    value = Value::string(text.substr(1, text.size() - 2));
    values_.insert(text, value);
    return past;
  }
  if (*at == '[') {
    const char* past = at + 1;
    while (is_digit(*past) || *past == ',' || *past == ' ' || *past == '-') ++past;
    if (*past == ']' && remembered(at, past + 1, value) != nullptr) return past + 1;
    std::vector<Value> items;
    past = flat_list(at, items);
    if (past == nullptr) return nullptr;
    value = Value::list(std::move(items));
    values_.insert(between(at, past), value);
    return past;
  }
  if (eat(at, "true")) {
    value = Value(true);
    return at;
  }
  if (eat(at, "false")) {
    value = Value(false);
    return at;
  }
  return nullptr;
}

const char* FastJsonl::remembered(const char* at, const char* past, Value& value) {
  const Value* known = values_.find(between(at, past));
  if (known == nullptr) return nullptr;
  value = *known;
  return past;
}

[[gnu::noinline]] const char* FastJsonl::extras(const char* at, const char* end, Parsed& parsed) {
  const auto* newline = static_cast<const char*>(std::memchr(at, '\n', static_cast<std::size_t>(end - at)));
  if (newline == nullptr) return nullptr;
  const std::string_view text = between(at, newline);
  if (const std::uint32_t* known = extras_.find(text)) {
    parsed.row.extra_id = *known;
    return newline + 1;
  }
  std::vector<Value::Entry> entries;
  while (*at == ',') {
    Value::Entry& entry = entries.emplace_back();
    at = extra_name(past_blank(at + 1), entry.first);
    if (at == nullptr || *at != ':' || (at = value(past_blank(at + 1), entry.second)) == nullptr) return nullptr;
  }
  if (past_line(at) == nullptr) return nullptr;
  const std::size_t written = entries.size();
  parsed.extra = Value::map(std::move(entries));
  if (parsed.extra.as_map().size() != written) return nullptr;
  parsed.new_extras = text;
  return newline + 1;
}

const char* FastJsonl::extra_name(const char* at, Value& name) {
  const char* past = plain_text(at);
  if (past == nullptr) return nullptr;
  const std::string_view text = between(at, past);
  if (const Value* known = names_.find(text)) {
    name = *known;
    return past;
  }
  const std::string_view bare = text.substr(1, text.size() - 2);
  if (is_field_name(bare)) return nullptr;
  name = Value::string(bare);
  names_.insert(text, name);
  return past;
}

}  // namespace faultline
