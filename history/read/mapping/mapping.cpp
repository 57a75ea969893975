#include "mapping.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include "history/base/phrases.hpp"
#include "read/bytes/ascii.hpp"
#include "read/bytes/clean.hpp"
#include "words.hpp"

namespace faultline::mapped {

namespace {

constexpr std::array<std::string_view, 27> role_names{
    "index", "time",     "call",   "return", "type",     "status",  "process", "f",         "key",
    "value", "expected", "result", "error",  "node",     "version", "ttl",     "duration",  "invoke",
    "ok",    "fail",     "info",   "absent", "mismatch", "skip",    "ignore",  "time-unit", "duration-unit"};

std::optional<std::int64_t> nanoseconds_in(std::string_view unit) {
  std::int64_t nanoseconds = 1;
  for (const std::string_view name : {"ns", "us", "ms", "s"}) {
    if (name == unit) return nanoseconds;
    nanoseconds *= 1000;
  }
  return std::nullopt;
}

std::optional<Role> role_named(std::string_view name) {
  if (name == "unknown") return Role::info;
  const auto found = std::ranges::find(role_names, name);
  if (found == role_names.end()) return std::nullopt;
  return static_cast<Role>(found - role_names.begin());
}

// The position of the first `wanted` outside double quotes, or the size of the text.
std::size_t find_unquoted(std::string_view text, char wanted) {
  bool is_quoted = false;
  for (std::size_t at = 0; at < text.size(); ++at) {
    if (!is_quoted && text[at] == wanted) return at;
    if (text[at] == '"') is_quoted = !is_quoted;
    if (is_quoted && text[at] == '\\') ++at;
  }
  return text.size();
}

// Removes the text up to the next separator, and returns it without the spaces around it.
std::string_view take_until(std::string_view& text, char separator) {
  const std::size_t end = find_unquoted(text, separator);
  const std::string_view taken = text.substr(0, end);
  text.remove_prefix(std::min(end + 1, text.size()));
  return ascii::without_blanks(taken);
}

Result<std::string> unquoted(std::string_view text) {
  if (!text.starts_with('"')) return std::string(text);
  const auto parsed = parse_json(text);
  if (parsed) return std::string(parsed.value().as_text());
  return Error::bad_input(fmt::format("expected one text in double quotes, found {}", escape_controls(clip(text, 60))),
                          "close the quote, and write a quote or backslash within it as \\\" or \\\\");
}

Error unknown_name(std::string_view name) {
  const std::string entry = escape_controls(clip(name, 60));
  if (name.find("OUTCOME") != std::string_view::npos) {
    return Error::bad_input(fmt::format("the entry {} is not filled in", entry),
                            "replace OUTCOME with fail, mismatch, info or absent, or delete the entry for a success");
  }
  if (name.ends_with("FIELD")) {
    return Error::bad_input(fmt::format("the entry {} is not filled in", entry),
                            "replace FIELD with key, value, expected, result or ignore");
  }
  const std::string_view similar = nearest(name, role_names);
  const std::string question = similar.empty() ? "" : fmt::format("did you mean {}? ", similar);
  return Error::bad_input(
      fmt::format("expected a field or an outcome before =, found \"{}\"", entry),
      fmt::format("{}f.put=SET names an operation; the other names are {}", question, fmt::join(role_names, ", ")));
}

Result<Entry> parse_left(std::string_view left) {
  Entry entry{.is_given = true};
  std::string_view rest = left;
  const std::string_view first = take_until(rest, '.');
  std::optional<Role> role = role_named(first);
  if (role == Role::f && !rest.empty())
    return Entry{.role = Role::operation_name, .operation = std::string(rest), .is_given = true};
  if (first == "OUTCOME") return unknown_name(left);
  if (!role) {
    entry.operation = first;
    role = role_named(take_until(rest, '.'));
  }
  if (!role || (!rest.empty() && !is_outcome(*role))) return unknown_name(left);
  // These are read before the name of the operation is known.
  constexpr std::array general{Role::index,  Role::time, Role::process,   Role::f,
                               Role::invoke, Role::skip, Role::time_unit, Role::duration_unit};
  if (!entry.operation.empty() && std::ranges::count(general, *role) > 0) {
    return Error::bad_input(fmt::format("{} cannot be set for one operation", name_of(*role)),
                            fmt::format("list the alternatives instead: {}=A|B", name_of(*role)));
  }
  auto path = unquoted(rest);
  if (!path) return path.error();
  entry.role = *role;
  entry.path = std::move(path).value();
  return entry;
}

bool takes_path(Role role) { return is_field(role) || role == Role::ignore; }

std::string left_side(const Entry& entry) {
  if (entry.role == Role::operation_name) return "f." + escape_controls(entry.operation);
  std::string left = entry.operation.empty() ? "" : escape_controls(entry.operation) + ".";
  left += name_of(entry.role);
  if (is_outcome(entry.role) && !entry.path.empty()) left += "." + quoted_word(entry.path);
  return left;
}

}  // namespace

std::string_view name_of(Role role) {
  return role == Role::operation_name ? "f" : role_names[static_cast<std::size_t>(role)];
}

Result<Mapping> Mapping::make(std::span<const FieldName> fields) {
  Mapping mapping;
  for (const auto& [left, right] : fields) {
    const auto common = parse_left(left);
    if (!common) return common.error();
    std::string_view rest = right;
    do {
      const std::string_view alternative = take_until(rest, '|');
      if (alternative.empty()) {
        return Error::bad_input(fmt::format("expected a path or a word after {}=, found none", escape_controls(left)),
                                "write \"\" for the empty text, or - for a field that the file does not have");
      }
      auto text = unquoted(alternative);
      if (!text) return text.error();
      Entry& entry = mapping.entries.emplace_back(common.value());
      std::string& target = takes_path(entry.role) ? entry.path : entry.word;
      target = std::move(text).value();
      const bool is_unit = entry.role == Role::time_unit || entry.role == Role::duration_unit;
      entry.is_used = is_unit;
      if (is_unit && !nanoseconds_in(entry.word)) {
        return Error::bad_input(
            fmt::format("expected a unit after {}=, found {}", left, quoted_word(clip(entry.word, 60))),
            "write ns, us, ms or s");
      }
    } while (!rest.empty());
  }
  return mapping;
}

const Entry* Mapping::find(Role role) const {
  const auto is_it = [&](const Entry& entry) { return entry.role == role && entry.operation.empty(); };
  const auto found = std::ranges::find_if(entries, is_it);
  return found == entries.end() ? nullptr : &*found;
}

bool Mapping::tells(Role role) const {
  return std::ranges::any_of(entries, [&](const Entry& entry) { return entry.is_given && entry.role == role; });
}

std::optional<std::int64_t> Mapping::unit(Role role) const {
  const Entry* entry = find(role);
  return entry == nullptr ? std::nullopt : nanoseconds_in(entry->word);
}

bool Mapping::is_standard() const {
  return std::ranges::all_of(entries, [](const Entry& entry) {
    const std::string_view usual = entry.role == Role::result ? "value" : name_of(entry.role);
    return entry.operation.empty() && entry.path == usual && is_field_name(usual);
  });
}

std::string Mapping::advice(std::string_view additions) const {
  std::vector<Entry> given;
  std::ranges::copy_if(entries, std::back_inserter(given), &Entry::is_given);
  return as_option(given.empty() ? std::string(additions) : fmt::format("{},{}", spelled(given), additions));
}

std::vector<std::string> key_parts(const Entry& entry) {
  if (entry.role != Role::key || entry.path.find('+') == std::string::npos) return {};
  return split(entry.path, '+');
}

Value joined_key(std::span<const Value> parts) {
  std::vector<std::string> texts;
  for (const Value& part : parts) {
    // A text keeps its quotes if it could be taken for two parts, or for a value of another type.
    const std::string_view text = part.is_string() ? part.as_text() : "";
    const bool is_word = !text.empty() && text.find_first_of("0123456789-:#[{(") != 0 &&
                         text.find_first_of("/\"") == std::string_view::npos;
    const bool is_bare = is_word && text != "nil" && text != "true" && text != "false";
    texts.push_back(is_bare ? std::string(text) : part.to_string());
  }
  return join(texts, "/");
}

std::vector<std::string_view> split_items(std::string_view line, bool has_comments) {
  if (has_comments) line = line.substr(0, find_unquoted(line, '#'));
  std::vector<std::string_view> items;
  while (!line.empty()) {
    if (const std::string_view item = take_until(line, ','); !item.empty()) items.push_back(item);
  }
  return items;
}

Result<FieldName> parse_item(std::string_view item) {
  if (find_unquoted(item, '=') == item.size()) {
    return Error::bad_input(fmt::format("expected NAME=VALUE, found {}", escape_controls(clip(item, 60))),
                            "write entries such as key=input.key, and alternatives as fail=Busy|Refused");
  }
  const std::string_view left = take_until(item, '=');
  const std::array field{FieldName{std::string(left), std::string(ascii::without_blanks(item))}};
  if (const auto checked = Mapping::make(field); !checked) return checked.error();
  return field[0];
}

Result<std::vector<FieldName>> parse_file(std::string text) {
  if (text.find('\n') == std::string::npos) std::ranges::replace(text, '\r', '\n');
  text = cleaned(text, Quoting::lines);
  std::vector<FieldName> fields;
  std::string_view rest = text;
  for (std::uint32_t number = 1; !rest.empty(); ++number) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(std::min(line.size() + 1, rest.size()));
    for (const std::string_view item : split_items(line, true)) {
      if (printable(item) != item) return Error::at_line(number, "expected UTF-8", "save the file as UTF-8");
      auto field = parse_item(item);
      if (!field) return Error::at_line(number, field.error().message, field.error().remedy);
      fields.push_back(std::move(field).value());
    }
  }
  return fields;
}

std::string spelled(std::span<const Entry> entries) {
  std::string text;
  std::string previous;
  for (const Entry& entry : entries) {
    const std::string left = left_side(entry);
    if (left == previous) {
      text += '|';
    } else {
      text += fmt::format("{}{}=", text.empty() ? "" : ",", left);
    }
    text += quoted_word(takes_path(entry.role) ? entry.path : entry.word);
    previous = left;
  }
  return text;
}

std::string quoted_word(std::string_view word) {
  const std::string escaped = escape_controls(word, '"');
  const bool is_bare = !word.empty() && escaped == word && word.find_first_of(",|=#") == std::string_view::npos &&
                       ascii::without_blanks(word) == word;
  return is_bare ? escaped : '"' + escaped + '"';
}

std::string as_option(std::string_view text) { return "--fields " + shell_word(text); }

}  // namespace faultline::mapped
