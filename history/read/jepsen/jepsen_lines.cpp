#include "jepsen_lines.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <variant>

#include "edn.hpp"
#include "notes/faults/fault_names.hpp"
#include "numbers.hpp"
#include "read/bytes/byte_set.hpp"
#include "read/recording/readers.hpp"
#include "words.hpp"

namespace faultline {

namespace {

constexpr std::string_view blanks = " \t";
constexpr ByteSet space_or_tab(blanks);
constexpr ByteSet tab_only("\t");
constexpr ByteSet digit_or_point("0123456789.");

std::string_view without_return(std::string_view line) {
  return line.ends_with('\r') ? line.substr(0, line.size() - 1) : line;
}

// What follows blanks, of which there must be some; nullopt if there are none.
std::optional<std::string_view> after_blanks(std::string_view text) {
  const std::size_t start = space_or_tab.skip(text);
  if (start == 0) return std::nullopt;
  return text.substr(start);
}

std::string_view first_word(std::string_view text) { return text.substr(0, space_or_tab.find(text)); }

// A number, a keyword or quoted text.
bool is_process_word(std::string_view word) {
  if (word.starts_with(':')) return word.size() > 1;
  if (word.starts_with('"')) return word.size() > 2 && word.ends_with('"');
  if (word.starts_with('-')) word.remove_prefix(1);
  return !word.empty() && word.front() >= '0' && word.front() <= '9' && digit_or_point.skip(word) == word.size();
}

bool starts_like_an_event(std::string_view content) {
  const std::string_view process = first_word(content);
  if (!is_process_word(process)) return false;
  const auto next = after_blanks(content.substr(process.size()));
  return !next || next->empty() || next->starts_with(':');
}

// Reads the fields of one line from left to right. Every function answers false after setting the complaint.
class EventLine {
 public:
  EventLine(std::string_view line, std::size_t start, std::string_view separators)
      : line_(line), at_(start), is_padded_(separators == blanks) {}

  [[nodiscard]] const Complaint& complaint() const { return complaint_; }
  [[nodiscard]] RawEvent& raw() { return raw_; }
  [[nodiscard]] std::string_view rest() const { return line_.substr(at_); }

  // process, type, f, then the blanks before the value.
  bool head(std::uint32_t line_number) {
    raw_.at = raw_.at_process = at_;
    raw_.event.line = line_number;
    return process() && separator("a tab and the type") && type() && separator("a tab and :f") && function() &&
           separator("a tab and the value");
  }

  std::optional<Value> value() {
    raw_.at_value = at_;
    EdnParser parser(line_.substr(at_));
    auto value = parser.value();
    if (value) {
      at_ += parser.at();
      return value;
    }
    Complaint complaint = line_complaint(parser);
    complaint.offset += at_;
    if (rest().empty()) complaint.text = "expected a value, found end of line";
    complaint_ = std::move(complaint);
    return std::nullopt;
  }

  bool separator(std::string_view what) {
    const std::size_t start = at_;
    if (is_padded_) {
      at_ = space_or_tab.skip(line_, at_);
    } else if (rest().starts_with('\t')) {
      ++at_;
    }
    return at_ > start || refuse(start, fmt::format("expected {}, found {}", what, found(line_.substr(start))));
  }

  bool refuse(std::size_t at, std::string text,
              std::string remedy = "an event is: process, :type, :f, value, each after a tab") {
    complaint_ = {at, std::move(text), std::move(remedy)};
    return false;
  }

 private:
  std::string_view word() {
    const std::size_t start = at_;
    at_ = (is_padded_ ? space_or_tab : tab_only).find(line_, at_);
    return line_.substr(start, at_ - start);
  }

  bool process() {
    const std::size_t start = at_;
    const std::string_view text = word();
    Process number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error == std::errc{} && end == text.data() + text.size() && number >= nemesis_process) {
      raw_.event.process = number;
      return true;
    }
    EdnParser parser(text);
    const auto name = is_process_word(text) ? parser.value() : std::nullopt;
    if (!name || !parser.ended() || name->is_integer() || is_big_integer(*name) || is_fraction(*name)) {
      return refuse(start, fmt::format("expected a process, an integer >= -1 or a name as :nemesis, found {}",
                                       found(line_.substr(start))));
    }
    raw_.process_name = *name;
    return true;
  }

  bool type() {
    const std::size_t start = at_;
    const std::string_view text = word();
    const auto type = text.starts_with(':') ? parse_event_type(text.substr(1)) : std::nullopt;
    if (!type)
      return refuse(start,
                    fmt::format("expected a type :invoke, :ok, :fail or :info, found {}", found(line_.substr(start))));
    raw_.event.type = *type;
    return true;
  }

  bool composed_function() {
    EdnParser parser(rest());
    const auto list = parser.value();
    const auto name = list ? composed_nemesis_name(*list) : std::nullopt;
    if (!name) return false;
    raw_.event.f = *name;
    at_ += parser.at();
    return true;
  }

  bool function() {
    raw_.at_f = at_;
    if (rest().starts_with('[') && raw_.may_be_of_nemesis() && composed_function()) return true;
    const std::string_view text = word();
    if (text.size() < 2 || text[0] != ':' || !is_edn_name(text.substr(1))) {
      return refuse(raw_.at_f, fmt::format("expected :f, found {}", found(line_.substr(raw_.at_f))));
    }
    raw_.event.f = text.substr(1);
    return true;
  }

  std::string_view line_;
  std::size_t at_ = 0;
  bool is_padded_;  // Any run of spaces and tabs separates two fields. Otherwise exactly one tab does.
  RawEvent raw_;
  Complaint complaint_;
};

// Jepsen prints errors with str, not pr-str: what does not read as one EDN form, or reads as a bare symbol, is
// plain text.
Value log_error(std::string_view text) {
  EdnParser parser(text);
  const auto value = parser.value();
  const bool one = value && parser.skip_blanks() && parser.ended();
  const bool bare_word = one && value->is_tagged() && value->tag() == "symbol" && !text.starts_with('#');
  return one && !bare_word ? *value : Value::string(text);
}

bool read_log_event(EventLine& event, std::uint32_t line_number) {
  if (!event.head(line_number)) return false;
  Event& out = event.raw().event;
  auto value = event.value();
  if (!value) return false;
  std::string_view error = event.rest();
  if (!error.empty() && blanks.find(error.front()) == std::string_view::npos)
    return event.separator("a tab or the end of the line");
  error.remove_prefix(std::min(error.find_first_not_of(blanks), error.size()));
  const bool ended = out.type == EventType::fail || out.type == EventType::info;
  event.raw().may_be_error = ended && error.empty() && value->is_keyword();
  out.value = std::move(*value);
  if (error.empty()) return true;
  if (const Value parsed = log_error(error); !parsed.is_null()) out = out.with("error", parsed);
  return true;
}

bool read_tsv_event(EventLine& event, std::uint32_t line_number) {
  if (!event.head(line_number)) return false;
  auto value = event.value();
  if (!value) return false;
  event.raw().event.value = *value;
  if (event.rest().find_first_not_of(blanks) == std::string_view::npos) return true;
  if (!event.separator("a tab or the end of the line")) return false;
  if (!event.rest().empty()) event.raw().event = event.raw().event.with("error", Value::string(event.rest()));
  return true;
}

using EventReader = bool (*)(EventLine&, std::uint32_t);

std::variant<RawEvent, Complaint> read_line(const InputLine& line, std::size_t start, std::string_view separators,
                                            EventReader reader, Recorder& recorder) {
  const std::string_view text = without_return(line.text);
  if (auto complaint = bad_utf8(text)) return std::move(*complaint);
  EventLine event(text, start, separators);
  if (!reader(event, static_cast<std::uint32_t>(line.number))) return event.complaint();
  if (!line.complete) {
    recorder.remark("no-final-newline",
                    "the last line does not end with a newline; if the file was cut short, so may be its value");
  }
  return std::move(event.raw());
}

// An event of a table waits until the next one begins, since its error may go on over the lines between them.
class TableEvent {
 public:
  TableEvent(const std::string& file, Recorder& recorder) : file_(file), recorder_(recorder) {}

  [[nodiscard]] bool has_error() const { return raw_ && raw_->event.error().is_string(); }
  void go_on(std::string_view text) {
    raw_->event = raw_->event.with("error", fmt::format("{}\n{}", raw_->event.error().as_text(), text));
  }
  Result<void> replace(std::optional<RawEvent> next, const InputLine& line) {
    if (raw_) {
      const std::uint64_t number = raw_->event.line;
      if (const auto complaint = recorder_.add(std::move(*raw_)))
        return located({file_, number, complaint->offset + 1, text_, 0}, *complaint);
    }
    raw_ = std::move(next);
    text_ = line.text;
    return {};
  }

 private:
  const std::string& file_;
  Recorder& recorder_;
  std::optional<RawEvent> raw_;
  std::string text_;  // of its first line
};

// What follows the name of the logger that operations are printed with: jepsen.util, since 0.3.12 jepsen.print.
std::optional<std::string_view> after_logger(std::string_view text, std::string_view separator) {
  for (const std::string_view logger : {"jepsen.util", "jepsen.print"}) {
    if (text.starts_with(logger) && text.substr(logger.size()).starts_with(separator))
      return text.substr(logger.size() + separator.size());
  }
  return std::nullopt;
}

std::optional<std::string_view> content_after_level(std::string_view text) {
  const auto rest = after_blanks(text);
  if (!rest) return std::nullopt;
  if (!rest->starts_with('[')) return after_logger(*rest, " - ");
  // [thread] logger: event, or, as a console shows it, [date] thread - logger event.
  if (const std::size_t thread = rest->find("] "); thread != std::string_view::npos) {
    if (const auto content = after_logger(rest->substr(thread + 2), ": ")) return content;
  }
  const std::size_t logger = rest->find(" - jepsen.");
  return logger == std::string_view::npos ? std::nullopt : after_logger(rest->substr(logger + 3), " ");
}

// Whether a line that is not read has the type and the name of an event, as one in an unknown layout would.
bool holds_an_event(std::string_view line) {
  constexpr std::array<std::string_view, 3> types{"\t:invoke\t:", "\t:ok\t:", "\t:fail\t:"};
  return std::ranges::any_of(types, [&](std::string_view type) { return line.find(type) != std::string_view::npos; });
}

// Jepsen prints these before and after the operations of each test.
bool is_outside_a_test(std::string_view line) {
  constexpr std::array<std::string_view, 6> marks{"Running test",          "Relative time begins now",
                                                  "Run complete, writing", "Analysis invalid",
                                                  "Everything looks good", "Test crashed"};
  return std::ranges::any_of(marks, [&](std::string_view mark) { return line.contains(mark); });
}

// The store begins anew with each test, so a later one could hide what an earlier one lost.
Complaint second_test(std::uint64_t boundary) {
  return {
      0, fmt::format("expected the log of one test, found an event of another test after line {}", boundary),
      fmt::format("check the directory of each test, as in `faultline check store/NAME/2*`, or cut the log at line {} "
                  "and check each part",
                  boundary)};
}

}  // namespace

// A date may come before the level, and so may whatever a CI server or docker compose puts before each line.
std::optional<std::string_view> jepsen_log_content(std::string_view line) {
  constexpr std::string_view level = "INFO";
  constexpr int most_levels = 3;  // A prefix may have a level too.
  std::size_t at = line.find(level);
  for (int tried = 0; tried < most_levels && at != std::string_view::npos; ++tried, at = line.find(level, at + 1)) {
    if (at > 0 && std::isalnum(static_cast<unsigned char>(line[at - 1])) != 0) continue;
    if (const auto content = content_after_level(line.substr(at + level.size()))) return content;
  }
  return std::nullopt;
}

std::string_view table_separators(std::string_view line) {
  return line.find('\t') == std::string_view::npos ? blanks : blanks.substr(1);
}

bool is_tsv_line(std::string_view line) {
  const std::string_view separators = table_separators(line);
  const std::size_t end = line.find_first_of(separators);
  if (end == std::string_view::npos || !is_process_word(line.substr(0, end))) return false;
  const std::size_t start = line.find_first_not_of(separators, end);
  if (start == std::string_view::npos || (separators.size() == 1 && start != end + 1)) return false;
  const std::string_view type = line.substr(start, line.find_first_of(separators, start) - start);
  return type.starts_with(':') && parse_event_type(type.substr(1)).has_value();
}

Result<void> read_jepsen_log(ChunkReader& input, Recorder& recorder) {
  LineReader lines(input);
  std::uint64_t others = 0;
  std::uint64_t remarks = 0;
  bool has_events = false;
  std::uint64_t end_of_test = 0;  // the line
  for (;;) {
    auto next = lines.next();
    if (!next) return next.error();
    const InputLine line = next.value();
    if (line.number == 0) break;
    const auto content = jepsen_log_content(without_return(line.text));
    const bool is_event = content && starts_like_an_event(*content);
    if (!is_event && end_of_test == 0 && has_events && is_outside_a_test(line.text)) end_of_test = line.number;
    if (is_event && end_of_test != 0) return lines.error(second_test(end_of_test));
    if (!content && holds_an_event(line.text)) {
      recorder.remark("unread-events", fmt::format("lines that look like events, but are not those of Jepsen's logger, "
                                                   "first line {}",
                                                   line.number));
    } else if (!content) {
      ++others;
    } else if (!is_event) {
      ++remarks;
    } else {
      has_events = true;
      const auto start = static_cast<std::size_t>(content->data() - line.text.data());
      auto event = read_line(line, start, blanks, read_log_event, recorder);
      if (const auto* complaint = std::get_if<Complaint>(&event)) return lines.error(*complaint);
      if (const auto complaint = recorder.add(std::move(std::get<RawEvent>(event)))) return lines.error(*complaint);
    }
  }
  if (others > 0)
    recorder.remark_total("other-loggers", fmt::format("{} lines of other loggers are ignored", others), others);
  if (remarks > 0)
    recorder.remark_total("other-messages",
                          fmt::format("{} lines of Jepsen's logger that are not events are ignored", remarks), remarks);
  return {};
}

Result<void> read_jepsen_tsv(ChunkReader& input, Recorder& recorder) {
  LineReader lines(input);
  TableEvent last(input.name(), recorder);
  for (;;) {
    auto next = lines.next();
    if (!next) return next.error();
    const InputLine line = next.value();
    const std::string_view text = without_return(line.text);
    if (line.number == 0) return last.replace(std::nullopt, line);
    if (text.empty()) continue;
    if (last.has_error() && !starts_like_an_event(text)) {
      if (const auto complaint = bad_utf8(text)) return lines.error(*complaint);
      last.go_on(text);
      continue;
    }
    auto event = read_line(line, 0, table_separators(text), read_tsv_event, recorder);
    if (const auto* complaint = std::get_if<Complaint>(&event)) {
      if (auto recorded = last.replace(std::nullopt, line); !recorded) return recorded;
      return lines.error(*complaint);
    }
    if (auto recorded = last.replace(std::move(std::get<RawEvent>(event)), line); !recorded) return recorded;
  }
}

}  // namespace faultline
