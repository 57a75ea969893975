#include "json_items.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "read/bytes/ascii.hpp"

namespace faultline {

namespace {

// Goes through JSON byte by byte, minding strings and nesting alone.
class Nesting {
 public:
  // True once the bracket that opened first is closed, by this byte.
  bool take(char c) {
    if (quoted_) {
      if (escaped_) {
        escaped_ = false;
      } else if (c == '\\') {
        escaped_ = true;
      } else if (c == '"') {
        quoted_ = false;
      }
      return false;
    }
    if (c == '"') {
      quoted_ = true;
    } else if (c == '{' || c == '[') {
      ++depth_;
    } else if (c == '}' || c == ']') {
      return --depth_ <= 0;
    }
    return false;
  }
  [[nodiscard]] bool quoted() const { return quoted_; }
  [[nodiscard]] std::int64_t depth() const { return depth_; }

 private:
  std::int64_t depth_ = 0;
  bool quoted_ = false;
  bool escaped_ = false;
};

}  // namespace

std::optional<std::size_t> wrapped_list(std::string_view head) {
  constexpr std::array<std::string_view, 11> lists{"history", "events", "operations", "ops",     "records", "entries",
                                                   "log",     "items",  "data",       "results", "trace"};
  constexpr std::array<std::string_view, 9> of_events{"type",  "process", "client", "f",    "op",
                                                      "value", "input",   "call",   "start"};
  const std::string_view start = ascii::after_separators(head);
  if (!start.starts_with('{')) return std::nullopt;
  const std::size_t base = head.size() - start.size();
  Nesting nesting;
  std::size_t name_at = 0;
  std::string_view name;
  for (std::size_t i = 0; i < start.size(); ++i) {
    const bool was_quoted = nesting.quoted();
    if (nesting.take(start[i])) return std::nullopt;  // all of it, and no list
    if (nesting.depth() == 1 && nesting.quoted() && !was_quoted) name_at = i + 1;
    if (nesting.depth() == 1 && was_quoted && !nesting.quoted()) {
      name = start.substr(name_at, i - name_at);
      const bool is_name = ascii::after_separators(start.substr(i + 1)).starts_with(':');
      if (is_name && std::find(of_events.begin(), of_events.end(), name) != of_events.end()) return std::nullopt;
    }
    if (nesting.depth() == 2 && start[i] == '[' && !nesting.quoted() &&
        std::find(lists.begin(), lists.end(), name) != lists.end() &&
        ascii::after_separators(start.substr(i + 1)).starts_with('{')) {
      return base + i;
    }
  }
  return std::nullopt;
}

bool has_json_items(std::string_view head) {
  const std::string_view start = ascii::after_separators(head);
  if (start.starts_with('[')) {
    const std::string_view inside = ascii::after_separators(start.substr(1));
    return inside.starts_with('{') &&
           (ascii::after_separators(inside.substr(1)).starts_with('"') || inside.size() == 1);
  }
  if (!start.starts_with('{')) return false;
  if (wrapped_list(head)) return true;
  Nesting nesting;  // an object over several lines, whose strings have no line breaks
  bool over_lines = false;
  for (std::size_t i = 0; i < start.size(); ++i) {
    if (start[i] == '\n' && nesting.quoted()) return false;
    over_lines = over_lines || start[i] == '\n';
    // A comma behind it: a list without its brackets.
    if (nesting.take(start[i])) return over_lines || start.substr(i + 1).starts_with(',');
  }
  return false;
}

std::string_view after_json_comments(std::string_view head) {
  std::string_view rest = ascii::after_separators(head);
  if (!rest.starts_with('#')) return head;
  while (rest.starts_with('#')) rest = ascii::after_separators(rest.substr(std::min(rest.find('\n'), rest.size())));
  const std::string_view object = rest.starts_with('[') ? ascii::after_separators(rest.substr(1)) : rest;
  return object.starts_with('{') && ascii::after_separators(object.substr(1)).starts_with('"') ? rest : head;
}

void JsonItems::consume(std::size_t bytes) {
  const std::string_view taken = input_.window().substr(0, bytes);
  line_ += static_cast<std::uint64_t>(std::count(taken.begin(), taken.end(), '\n'));
  const std::size_t newline = taken.rfind('\n');
  column_ = newline == std::string_view::npos ? column_ + bytes : bytes - newline - 1;
  input_.consume(bytes);
}

Result<bool> JsonItems::skip_blanks() {
  for (bool in_comment = false;;) {
    const std::string_view window = input_.window();
    const std::size_t start = in_comment ? window.find('\n') : window.find_first_not_of(ascii::separators);
    consume(std::min(start, window.size()));
    if (start != std::string_view::npos) {
      if (!in_comment && input_.window().front() != '#') return true;
      in_comment = !in_comment;
      if (in_comment) ++comments_;
      continue;
    }
    auto more = input_.more();
    if (!more) return more.error();
    if (!more.value() && input_.at_end()) return false;
  }
}

Result<JsonItems::Item> JsonItems::next() {
  consume(std::exchange(item_size_, 0));
  for (;;) {
    auto any = skip_blanks();
    if (!any) return any.error();
    if (!any.value()) {
      if (!in_list_) return Item{};
      return error(
          {0,
           fmt::format("expected ']' to close the list that begins at line {}, found the end of the file", list_line_),
           "the file is cut short: record it again, or close the list after its last whole object"});
    }
    const char c = input_.window().front();
    if (!std::exchange(begun_, true)) {
      if (const auto list = wrapped_list(input_.window())) {
        const std::string_view before = input_.window().substr(1, *list - 1);
        ignored_ = std::count(before.begin(), before.end(), ':') > 1;
        consume(*list);
        wrapped_ = true;
        continue;
      }
    }
    if (c == '{') return object();
    if (c == '[' && !in_list_) {
      in_list_ = true;
      list_line_ = line_;
      consume(1);
    } else if (c == ']' && in_list_) {
      in_list_ = false;
      consume(1);
      if (wrapped_) {
        if (auto left = leave_wrapper(); !left) return left.error();
      }
    } else {
      return error({0, fmt::format("expected a JSON object, found {}", found(input_.window())),
                    "a history is a list of objects, or one object after the other"});
    }
  }
}

Result<JsonItems::Item> JsonItems::object() {
  Nesting nesting;
  for (std::size_t at = 0;;) {
    const std::string_view window = input_.window();
    for (; at < window.size(); ++at) {
      if (!nesting.take(window[at])) continue;
      item_size_ = at + 1;
      return Item{window.substr(0, item_size_), static_cast<std::uint32_t>(line_)};
    }
    auto more = input_.more();
    if (!more) return more.error();
    if (more.value()) continue;
    if (!input_.at_end()) {
      return error({0, fmt::format("expected an object of at most {} MiB, found a longer one", max_event_bytes >> 20),
                    "is a bracket or a quote never closed?"});
    }
    return error({0, "expected '}' to close this object, found the end of the file",
                  "the file is cut short: record it again, or remove the text after its last complete object"});
  }
}

// Past the object around the list, whatever else it holds.
Result<void> JsonItems::leave_wrapper() {
  wrapped_ = false;
  Nesting nesting;
  nesting.take('{');
  for (;;) {
    const std::string_view window = input_.window();
    for (std::size_t at = 0; at < window.size(); ++at) {
      ignored_ = ignored_ || window[at] == ':';
      if (!nesting.take(window[at])) continue;
      consume(at + 1);
      return {};
    }
    consume(window.size());
    auto more = input_.more();
    if (!more) return more.error();
    if (more.value() || !input_.at_end()) continue;
    return error({0, "expected '}' to close the object around the list, found the end of the file",
                  "the file is cut short: record it again"});
  }
}

Error JsonItems::error(const Complaint& complaint) const {
  return located(place_in(input_.name(), input_.window(), complaint.offset, line_, column_), complaint);
}

}  // namespace faultline
