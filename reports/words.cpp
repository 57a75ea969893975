#include "words.hpp"
#include "isolation.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "history/base/lower_case.hpp"
#include "history/base/phrases.hpp"
#include "history/client_names.hpp"
#include "history/difference.hpp"
#include "history/finding_classes.hpp"
#include "history/mvcc/operations.hpp"

namespace faultline::reports {

namespace {

// Length of the character that starts at the front of text which is known to be well-formed UTF-8.
std::size_t character_length(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text.front());
  const std::size_t length = lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
  return std::min(length, text.size());
}

}  // namespace

std::uint32_t character_code(std::string_view character) {
  const auto lead = static_cast<unsigned char>(character.front());
  if (character.size() == 1) return lead;
  std::uint32_t code = lead & (0x7fU >> character.size());
  for (const char c : character.substr(1)) code = code << 6 | (static_cast<unsigned char>(c) & 0x3fU);
  return code;
}

std::string harmless(std::string_view text) { return escape_all_but_backslashes(text); }

std::string cut(std::string_view text, std::size_t limit) {
  if (text.size() <= limit) return std::string(text);
  std::size_t end = 0;
  for (std::size_t characters = 0; characters < limit && end < text.size(); ++characters) {
    end += character_length(text.substr(end));
  }
  if (end == text.size()) return std::string(text);
  return fmt::format("{}… ({} bytes)", text.substr(0, end), text.size());
}

std::string outside(std::string_view text, std::size_t limit) {
  // Escaping first keeps the cut on well-formed text; a head of the bytes is enough, since escaping never shortens.
  const std::size_t head = std::min(text.size(), limit * 4 + 4);
  const std::string shown = cut(harmless(text.substr(0, head)), limit);
  if (head == text.size()) return shown;
  const std::string_view kept = std::string_view(shown).substr(0, shown.find("… ("));
  return fmt::format("{}… ({} bytes)", kept, text.size());
}

namespace {

// What was several lines, as an error with its remedy or the end of a log.
std::string in_one_line(std::string_view text) {
  std::string line;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string_view part = text.substr(0, end);
    while (part.starts_with(' ')) part.remove_prefix(1);
    while (part.ends_with(' ') || part.ends_with('\r')) part.remove_suffix(1);
    const bool is_ended = line.empty() || std::string_view(".:;,!?|").find(line.back()) != std::string_view::npos;
    if (!part.empty()) line += (line.empty() ? "" : is_ended ? " " : "; ") + std::string(part);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return line;
}

}  // namespace

std::string spoken(std::string_view text) {
  constexpr std::size_t sentence_limit = 2000;
  return text.find('\n') == std::string_view::npos ? outside(text, sentence_limit)
                                                   : outside(in_one_line(text), sentence_limit);
}

std::string show(const Value& value, std::size_t limit, std::size_t difference) {
  if (auto part = around_difference(value, difference, limit)) return std::move(*part);
  return cut(value.to_string(), limit);
}

std::string show_key(const Value& key, std::size_t limit) {
  return key.is_string() || key.is_keyword() ? outside(key.as_text(), limit) : show(key, limit);
}

bool only_observes(std::string_view f) {
  constexpr std::array<std::string_view, 7> observers{"range", "read", "get", "dequeue", "pop", "peek", "poll"};
  return std::find(observers.begin(), observers.end(), f) != observers.end();
}

namespace {

// " (lease 30 s) → token 2". Only in histories of runs, which name nodes, is the argument of `acquire` known to be milliseconds.
std::string lock_text(const Operation& o, bool is_of_a_run) {
  constexpr std::int64_t longest_lease = 1'000'000'000;
  const bool has_lease = (o.f == "grant" || o.f == "keep" || (o.f == "acquire" && is_of_a_run)) &&
                         o.input.is_integer() && o.input.as_integer() >= 100 && o.input.as_integer() < longest_lease;
  if (!has_lease && (o.f != "acquire" || !o.input.is_null())) return {};
  std::string text = has_lease ? " (lease " + to_text(std::chrono::milliseconds(o.input.as_integer())) + ")" : "";
  if (o.is_ok() && !o.output.is_null() && o.output != o.input)
    text += (o.f == "acquire" && o.output.is_integer() ? " → token " : " → ") + show(o.output);
  return o.outcome == Outcome::fail ? text + " failed" : text;
}

}  // namespace

std::string operation_text(const History& history, OperationIndex operation, bool with_key, std::size_t limit,
                           std::size_t difference) {
  const Operation o = history.operation(operation);
  const auto shown = [&](const Value& value) { return show(value, limit, difference); };
  if (mvcc::is_mvcc_operation(o)) return outside(mvcc::describe(o), limit);
  if (o.f == "txn")
    return cut(steps_text(o.is_ok() && !o.output.is_null() ? o.output : o.input, difference,
                          long_keys_of(history, {&operation, 1})),
               limit) +
           (o.outcome == Outcome::fail ? " failed" : "");
  std::string text = outside(o.f, 40);
  if (with_key && !o.key.is_null()) text += " " + show_key(o.key, limit);
  if (const std::string meant = lock_text(o, !node_text(history, operation).empty()); !meant.empty())
    return text + meant;
  const bool observes = only_observes(o.f);
  const bool takes_input = !o.input.is_null() && o.f != "read";
  if (takes_input && o.f == "cas" && o.input.is_pair()) {
    const auto pair = o.input.as_list();
    text += " " + shown(pair[0]) + "→" + shown(pair[1]);
  } else if (takes_input) {
    text += " " + shown(o.input);
  }
  if (o.is_ok() && !(takes_input && (o.output.is_null() || o.output == o.input)) && (observes || !o.output.is_null())) {
    text += (takes_input ? " = " : " → ") + shown(o.output);
  } else if (observes && o.is_open()) {
    text += " → ?";
  }
  if (o.outcome == Outcome::fail) text += " failed";
  return text;
}

std::string operation_text(const History& history, const Anomaly& anomaly, OperationIndex operation,
                           std::size_t limit) {
  return operation_text(history, operation, anomaly.key.is_list(), limit, first_difference(history, anomaly.core));
}

std::string process_text(const History& history, OperationIndex operation) {
  const EventIndex invoked = history.invoked(operation);
  return (client_name(history, invoked).is_null() ? "client " : "") + client_text(history, invoked);
}

std::string node_text(const History& history, OperationIndex operation) {
  const Value& node = history.operation_extra(operation, "node");
  if (node.is_null()) return {};
  return show_key(node);
}

std::string event_text(const History& history, EventIndex event) {
  const std::uint32_t line = history.line(event);
  return line != 0 ? fmt::format("line {}", line) : fmt::format("event {}", event);
}

std::string_view outcome_glyph(Outcome outcome) {
  switch (outcome) {
    case Outcome::ok: return "✓";
    case Outcome::fail: return "–";
    case Outcome::info:
    case Outcome::open: return "?";
  }
  FL_ASSERT(false && "unknown outcome");
}

std::string counted(std::uint64_t n, std::string_view singular, std::string_view plural) {
  if (n == 1) return fmt::format("1 {}", singular);
  return plural.empty() ? fmt::format("{} {}s", grouped(n), singular) : fmt::format("{} {}", grouped(n), plural);
}

std::string grouped(std::uint64_t n) {
  std::string digits = fmt::format("{}", n);
  for (std::size_t place = digits.size(); place > 3;) {
    place -= 3;
    digits.insert(place, ",");
  }
  return digits;
}

std::string bytes_text(std::uint64_t bytes) {
  constexpr std::array<std::string_view, 5> units{"bytes", "KiB", "MiB", "GiB", "TiB"};
  double amount = static_cast<double>(bytes);
  std::size_t unit = 0;
  for (; unit + 1 < units.size() && amount >= 1023.5; ++unit) amount /= 1024;
  return amount < 9.95 && unit > 0 ? fmt::format("{:.1f} {}", amount, units[unit])
                                   : fmt::format("{:.0f} {}", amount, units[unit]);
}

std::string percent(std::uint64_t part, std::uint64_t whole) {
  if (part == 0 || whole == 0) return "0 %";
  if (part >= whole) return "100 %";
  const double share = 100.0 * static_cast<double>(part) / static_cast<double>(whole);
  if (share < 0.1) return "< 0.1 %";
  if (share > 99.9) return "> 99.9 %";
  return share < 9.95 || share > 99 ? fmt::format("{:.1f} %", share) : fmt::format("{:.0f} %", share);
}

std::string to_ascii(std::string_view text) {
  constexpr std::array<std::pair<std::string_view, std::string_view>, 12> spellings{{{"✗", "X"},
                                                                                     {"✓", "OK"},
                                                                                     {"→", "->"},
                                                                                     {"·", "-"},
                                                                                     {"–", "-"},
                                                                                     {"×", "x"},
                                                                                     {"…", "..."},
                                                                                     {"‹", "<"},
                                                                                     {"›", ">"},
                                                                                     {"“", "\""},
                                                                                     {"”", "\""},
                                                                                     {"±", "+-"}}};
  std::string out;
  while (!text.empty()) {
    const std::string_view character = text.substr(0, character_length(text));
    text.remove_prefix(character.size());
    const auto* const found = std::find_if(spellings.begin(), spellings.end(),
                                           [&](const auto& spelling) { return spelling.first == character; });
    if (character.size() == 1) {
      out += character;
    } else if (found != spellings.end()) {
      out += found->second;
    } else {
      out += fmt::format("<U+{:04X}>", character_code(character));
    }
  }
  return out;
}

std::size_t columns(std::string_view text) {
  std::size_t width = 0;
  while (!text.empty()) {
    const std::string_view character = text.substr(0, character_length(text));
    text.remove_prefix(character.size());
    const std::uint32_t code = character_code(character);
    const bool wide = (code >= 0x1100 && code <= 0x115f) || (code >= 0x2e80 && code <= 0xa4cf) ||
                      (code >= 0xac00 && code <= 0xd7a3) || (code >= 0xf900 && code <= 0xfaff) ||
                      (code >= 0xff00 && code <= 0xff60) || code >= 0x1f300;
    width += wide ? 2 : 1;
  }
  return width;
}

Duration elapsed(std::int64_t from, std::int64_t to) {
  std::int64_t difference = 0;
  if (!__builtin_sub_overflow(to, from, &difference)) return Duration(difference);
  return to > from ? Duration::max() : Duration::min();
}

std::string fitted(std::string_view text, std::size_t room) {
  std::string whole = outside(text, 1000);
  std::vector<std::size_t> starts;
  for (std::size_t at = 0; at < whole.size(); at += character_length(std::string_view(whole).substr(at)))
    starts.push_back(at);
  if (starts.size() <= room) return whole;
  return whole.substr(0, starts[room - room / 3 - 1]) + "…" + whole.substr(starts[starts.size() - room / 3]);
}

std::string class_text(std::string_view name) {
  if (name == "H") return "no legal order";
  if (const FindingClass* row = find_class(name); row != nullptr && row->part == FindingClass::Part::simulator)
    return lower_case(row->title.substr(0, 1)) + std::string(row->title.substr(1));
  return name.starts_with("I:") ? outside(name.substr(2)) + " is violated"
                                : outside(name.substr(name.starts_with("H:") ? 2 : 0));
}

}  // namespace faultline::reports
