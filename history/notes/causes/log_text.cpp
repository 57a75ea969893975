#include "log_text.hpp"

#include <algorithm>
#include <cctype>

#include <faultline/text.hpp>

#include "history/base/lower_case.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/node_cause.hpp"

namespace faultline::causes {
namespace {

bool is_in_word(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; }
bool is_in_path(char c) { return is_in_word(c) || has("/.-+@~", {&c, 1}); }
bool has_digit(std::string_view text) { return text.find_first_of(digits) != std::string_view::npos; }

std::string_view leading(std::string_view text, bool (*belongs)(char)) {
  return {text.begin(), std::ranges::find_if_not(text, belongs)};
}

// `list` has a space on both sides of each word.
bool is_listed(std::string_view word, std::string_view list) { return has(list, " " + std::string(word) + " "); }

bool is_variable(std::string_view word) {
  const bool is_hexadecimal_id = word.size() >= 8 && word.find_first_not_of("abcdef") == std::string_view::npos;
  return has_digit(word) || is_hexadecimal_id ||
         is_listed(word, " Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun ");
}

std::vector<std::string> constant_words(std::string_view text) {
  std::vector<std::string> words;
  while (!text.empty()) {
    const std::string_view word = leading(text, is_in_word);
    if (word.size() > 1 && !is_variable(word)) words.push_back(lower_case(word));
    text.remove_prefix(std::max<std::size_t>(word.size(), 1));
  }
  return words;
}

// A text field of a JSON line. The line may have been cut off, so no parser would take it.
std::string_view json_field(std::string_view line, Phrases names) {
  if (!line.starts_with('{')) return {};
  for (const std::string_view name : names) {
    const std::string_view value = trimmed(after(line, "\"" + std::string(name) + "\":"));
    if (!value.starts_with('"')) continue;
    std::size_t end = 1;
    while (end < value.size() && value[end] != '"') end += value[end] == '\\' ? 2 : 1;
    return value.substr(1, end - 1);
  }
  return {};
}

std::string json_message(std::string_view line) {
  std::string message(json_field(line, {"msg", "message", "@message"}));
  const std::string_view error = json_field(line, {"error", "err"});
  if (!message.empty() && !error.empty()) message.append(": ").append(error);
  return message;
}

// Drops the leading timestamps, process ids, source locations and bracketed names of threads.
std::string_view without_header(std::string_view line) {
  for (line = trimmed(line);;) {
    const std::string_view token = before(line, line.starts_with('[') ? "]" : " ");
    const bool is_mark = token.size() == 1 && token != "a";
    const bool is_header = line.starts_with('[') || is_mark || is_variable(token);
    if (!is_header || token.size() + 1 >= line.size()) return line;
    line = trimmed(line.substr(token.size() + 1));
  }
}

Level level_named(std::string_view word) {
  if (is_listed(word, " fatal panic dpanic crit critical emerg ")) return Level::fatal;
  if (is_listed(word, " error err severe ")) return Level::error;
  if (is_listed(word, " warn warning ")) return Level::warning;
  return is_listed(word, " info debug trace notice ") ? Level::info : Level::none;
}

// A timestamp, an address or a list gets one mark, however many parts it has. A sign is a part of its number.
std::string with_mask(std::string text) {
  const std::size_t last = text.find_last_not_of(" -:.,+/");
  if (last != std::string::npos && text[last] == '#') {
    text.resize(last);
  } else if (text.ends_with('-') && (text.size() == 1 || !is_in_word(text[text.size() - 2]))) {
    text.pop_back();
  }
  return std::move(text) + '#';
}

std::string without_directories(std::string_view text) {
  std::string kept;
  while (!text.empty()) {
    const std::string_view token = text.substr(0, std::max<std::size_t>(leading(text, is_in_path).size(), 1));
    const std::string_view name = after_last(token, "/");
    // A name without an extension may be the user's directory, unless it lies in a node's data.
    const bool is_file = !after(name, ".").empty() || has(token, "/faultline-");
    const bool is_path = token.size() > 1 && (token.starts_with('/') || std::ranges::count(token, '/') > 1);
    if (is_file) {
      kept += name;
    } else {
      kept += is_path ? "#" : token;
    }
    text.remove_prefix(token.size());
  }
  return kept;
}

std::size_t node_name_length(std::string_view text, const std::vector<std::string>& node_names) {
  std::size_t longest = 0;
  for (const std::string& name : node_names) {
    if (text.starts_with(name) && leading(text.substr(name.size()), is_in_word).empty())
      longest = std::max(longest, name.size());
  }
  return longest;
}

// The length of the UUID that the text begins with, or 0. Its short groups may have no digit.
std::size_t uuid_length(std::string_view text) {
  constexpr std::size_t length = 36;
  const std::string_view start = text.substr(0, length);
  const bool is_hexadecimal = start.find_first_not_of("0123456789abcdef-") == std::string_view::npos;
  return start.size() == length && is_hexadecimal && std::ranges::count(start, '-') == 4 ? length : 0;
}

}  // namespace

bool has(std::string_view text, std::string_view part) { return text.find(part) != std::string_view::npos; }

bool has_any(std::string_view text, Phrases parts) {
  return std::ranges::any_of(parts, [text](std::string_view part) { return has(text, part); });
}

bool starts_with_any(std::string_view text, Phrases prefixes) {
  return std::ranges::any_of(prefixes, [text](std::string_view prefix) { return text.starts_with(prefix); });
}

std::string_view before(std::string_view text, std::string_view mark) { return text.substr(0, text.find(mark)); }

std::string_view after(std::string_view text, std::string_view mark) {
  return text.substr(std::min(before(text, mark).size() + mark.size(), text.size()));
}

std::string_view after_last(std::string_view text, std::string_view characters) {
  return text.substr(text.find_last_of(characters) + 1);
}

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
  return text.substr(0, text.find_last_not_of(' ') + 1);
}

std::string file_name(std::string_view location) { return std::string(before(after_last(location, "/ ("), ":")); }

std::string_view as_printed(std::string_view line) {
  const std::string_view first = before(line, " ");
  const std::string_view rest = after(line, " ");
  if (first.size() > 1 && trimmed(rest).starts_with("| ")) return after(rest, "| ");
  if (!is_variable(first)) return line;
  const std::string_view unit = before(line, "]: ");
  const bool ends_with_pid = after_last(unit, "[").find_first_not_of(digits) == std::string_view::npos;
  if (unit.size() < line.size() && ends_with_pid) return after(line, "]: ");
  // A date and a time may be two words.
  for (int words = 0; words < 2; ++words) {
    const std::string_view word = before(line, " ");
    if (word.size() < 8 || word.find_first_not_of("0123456789-/:.,TZ+[]") != std::string_view::npos) break;
    line = after(line, " ");
  }
  return line;
}

Level level_of(std::string_view line) {
  constexpr std::size_t header_bytes = 120, header_words = 3;
  if (line.starts_with('{')) return level_named(lower_case(json_field(line, {"level", "severity", "@level"})));
  // glog begins a line with "F0102 ", and capnslog with "C | ".
  const bool is_glog = line.size() > 5 && line.find_first_not_of(digits, 1) >= 5;
  if (is_glog || line.find(" | ") == 1) {
    if (starts_with_any(line, {"F", "C"})) return Level::fatal;
    if (line.starts_with('E')) return Level::error;
    if (line.starts_with('W')) return Level::warning;
    if (starts_with_any(line, {"I", "N", "D"})) return Level::info;
  }
  const std::vector<std::string> words = constant_words(line.substr(0, header_bytes));
  for (std::size_t i = 0; i < std::min(words.size(), header_words); ++i) {
    if (const Level level = level_named(words[i]); level != Level::none) return level;
  }
  return Level::none;
}

bool is_banner(std::string_view line) {
  constexpr std::string_view generic_words =
      " abnormally abort aborted aborting an been begin below bug bye closed closing code core crash crashed critical"
      " details detected done down due dumped end err error exception exit exited exiting failed failure fatal fault"
      " follow follows goodbye has here in internal is js jvm main node now occurred of panic please process report see"
      " segmentation server service shutdown shutting stack start status stopped stopping terminated terminating the"
      " this to trace uncaught unexpected unhandled unrecoverable will with ";
  const std::string message = message_template(line);
  if (starts_with_any(message, {"===", "***", "!!!", "---", "(Use `node "})) return true;
  // A shell reports the signal that ended its command.
  if (has(message, ": line #") && has_any(message, {"Segmentation fault", "Aborted", "Killed"})) return true;
  return std::ranges::all_of(constant_words(message),
                             [&](const std::string& word) { return is_listed(word, generic_words); });
}

bool is_network_noise(std::string_view line) {
  return has_any(lower_case(line), {"connection refused", "connection reset", "broken pipe", "timed out", "i/o timeout",
                                    "no route to host", "is unreachable", "econnre", "epipe"});
}

std::string masked(std::string_view text, const std::vector<std::string>& node_names) {
  const std::string plain = without_directories(trimmed(text));
  std::string kept;
  for (std::string_view rest = plain; !rest.empty();) {
    const std::string_view word = leading(rest, is_in_word);
    const std::size_t id = std::max(node_name_length(rest, node_names), uuid_length(rest));
    std::size_t taken = std::max({word.size(), id, std::size_t{1}});
    const bool is_status =
        word.size() <= 3 && (kept.ends_with("status ") || kept.ends_with("signal ") || kept.ends_with("HTTP "));
    if (id > 0 || (is_variable(word) && !is_status)) {
      kept = with_mask(std::move(kept));
      constexpr std::string_view microseconds = "µs";
      if (rest.substr(taken).starts_with(microseconds)) taken += microseconds.size();
    } else if (!rest.starts_with(' ') || !kept.ends_with(' ')) {
      kept += rest.substr(0, taken);
    }
    rest.remove_prefix(taken);
  }
  return kept;
}

std::string shortened(std::string_view text, std::size_t limit) {
  // Backslashes stay as they are, so that a cause does not change when it is read again.
  std::string line = escape_all_but_backslashes(text);
  if (line.size() <= limit) return line;
  const std::string gap = "…";
  const auto is_inside_character = [&line](std::size_t at) { return (line[at] & 0xc0) == 0x80; };
  std::size_t head_end = limit / 2;
  std::size_t tail_begin = line.size() - (limit - head_end - gap.size());
  while (is_inside_character(head_end)) --head_end;
  while (is_inside_character(tail_begin)) ++tail_begin;
  return line.substr(0, head_end) + gap + line.substr(tail_begin);
}

}  // namespace faultline::causes

namespace faultline {

std::string readable_line(std::string_view line) {
  const std::string message = causes::json_message(causes::as_printed(line));
  return message.empty() ? std::string(line) : message;
}

std::string message_template(std::string_view line, const std::vector<std::string>& node_names) {
  line = causes::as_printed(line);
  const std::string message = causes::json_message(line);
  if (message.empty()) return causes::masked(line.starts_with('{') ? line : causes::without_header(line), node_names);
  return causes::masked(message, node_names);
}

bool reports_trouble(std::string_view line) {
  const causes::Level level = causes::level_of(causes::as_printed(line));
  if (level != causes::Level::none) return level >= causes::Level::warning;
  return causes::has_any(lower_case(line), {"error", "fatal", "panic", "exception", "fail", "cannot", "can't",
                                            "could not", "unable to", "corrupt", "invalid", "reject", "assert"});
}

}  // namespace faultline
