#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "edn.hpp"
#include "edn_fast.hpp"
#include "notes/faults/fault_names.hpp"
#include "numbers.hpp"
#include "read/json/json.hpp"
#include "read/recording/events.hpp"
#include "read/recording/readers.hpp"
#include "shown.hpp"
#include "words.hpp"

namespace faultline {

namespace {

std::optional<std::string_view> name_of(const Value& value) {
  if (value.is_keyword() || value.is_string()) return value.as_text();
  if (value.is_tagged() && value.tag() == "symbol" && value.tagged_value().is_string())
    return value.tagged_value().as_text();
  return std::nullopt;
}

// One event map, from its '{' (tags are past) to its '}'. False after the parser has a complaint.
class EventMap {
 public:
  EventMap(EdnParser& parser, std::uint32_t line, bool is_mapped) : parser_(parser), is_mapped_(is_mapped) {
    raw_.event.line = line;
    raw_.unnamed = true;
    raw_.has_f = false;
  }

  [[nodiscard]] RawEvent& raw() { return raw_; }
  [[nodiscard]] bool negative_time() const { return negative_time_; }

  bool read() {
    raw_.at = parser_.at();
    if (!parser_.take('{')) return parser_.complain("an event, a map {…}"), false;
    parser_.open('{');
    for (;;) {
      if (!parser_.skip_blanks(1)) return false;
      if (parser_.take('}')) break;
      const std::size_t at_name = parser_.at();
      if (parser_.ended()) return parser_.complain("a field or '}'"), false;
      const auto key = parser_.value(1);
      if (!key) return false;
      const auto name = name_of(*key);
      if (!name) return refuse(at_name, fmt::format("expected a keyword as name of a field, found {}", shown(*key)));
      if (!parser_.skip_blanks(1)) return false;
      const std::size_t at = parser_.at();
      if (parser_.ended() || parser_.peek() == '}')
        return parser_.complain(fmt::format("a value for {}", shown(*key))), false;
      auto value = parser_.value(1);
      if (!value) return false;
      if (!take(*name, at_name, std::move(*value), at)) return false;
    }
    parser_.close();
    return finish();
  }

 private:
  bool refuse(std::size_t at, std::string text, std::string remedy = {}) {
    parser_.complain(at, std::move(text), std::move(remedy));
    return false;
  }

  bool take(std::string_view name, std::size_t at_name, Value value, std::size_t at) {
    const Field field = is_mapped_ ? Field::extra : standard_field(name);
    const bool repeated = field != Field::extra ? std::exchange(seen_[static_cast<std::size_t>(field)], true)
                                                : std::any_of(extras_.begin(), extras_.end(),
                                                              [&](const auto& e) { return e.first.as_text() == name; });
    if (repeated)
      return refuse(at_name, fmt::format("expected the field :{} once, found it again", escape_controls(name)),
                    "remove one of the two");
    Event& event = raw_.event;
    switch (field) {
      case Field::index: raw_.at_index = at; return take_index(value);
      case Field::time: raw_.at_time = at; return take_time(std::move(value));
      case Field::type: return take_type(value, at);
      case Field::process: raw_.at_process = at; return take_process(std::move(value));
      case Field::f: raw_.at_f = at; return take_function(value);
      case Field::key:
        raw_.at_key = at;
        event.key = std::move(value);
        return true;
      case Field::value:
        raw_.at_value = at;
        event.value = std::move(value);
        return true;
      case Field::extra: break;
    }
    extras_.emplace_back(Value::string(name), std::move(value));
    return true;
  }

  // Jepsen writes -1 for an index or a time that was never assigned.
  bool take_index(const Value& value) {
    if (value.is_null() || value == Value(-1)) return true;
    if (!value.is_integer() || value.as_integer() < 0) {
      return refuse(raw_.at_index, fmt::format("expected an integer >= 0 as :index, found {}", shown(value)));
    }
    raw_.index = value.as_integer();
    return true;
  }

  bool take_time(Value value) {
    negative_time_ = value.is_integer() && value.as_integer() < -1;
    if (!negative_time_ && value != Value(-1)) raw_.time = std::move(value);
    return true;
  }

  bool take_type(const Value& value, std::size_t at) {
    const auto name = name_of(value);
    const auto type = name ? parse_event_type(*name) : std::nullopt;
    if (!type)
      return refuse(at, fmt::format("expected a type :invoke, :ok, :fail or :info, found {}", shown(value)),
                    mapped::type_advice({}, value));
    raw_.event.type = *type;
    return true;
  }

  bool take_process(Value value) {
    if (value.is_null()) return true;
    raw_.unnamed = false;
    if (value.is_integer() && value.as_integer() >= nemesis_process) {
      raw_.event.process = value.as_integer();
      return true;
    }
    if (value.is_integer() || is_big_integer(value) || is_fraction(value)) {
      return refuse(raw_.at_process,
                    fmt::format("expected an integer >= -1 or a name as :process, found {}", shown(value)),
                    "-1 is the nemesis, clients count from 0");
    }
    raw_.process_name = std::move(value);
    return true;
  }

  bool take_function(const Value& value) {
    if (value.is_null()) return true;
    raw_.has_f = true;
    if (const auto name = name_of(value)) {
      raw_.event.f = *name;
      return true;
    }
    const auto composed = composed_nemesis_name(value);
    if (!composed) return refuse_function(value);
    raw_.event.f = *composed;
    listed_f_ = value;
    return true;
  }

  bool refuse_function(const Value& value) {
    return refuse(raw_.at_f, fmt::format("expected a keyword as :f, found {}", shown(value)));
  }

  bool finish() {
    if (is_mapped_) {
      raw_.fields = Value::map(std::move(extras_));
      return true;
    }
    if (!seen_[2]) {
      std::vector<std::string_view> missing;
      for (std::size_t field = 2; field < field_names.size(); ++field) {
        if (!seen_[field]) missing.push_back(field_names[field]);
      }
      missing.emplace_back("result");
      return refuse(raw_.at, "expected an event with :type, found none", mapped::starting_advice({}, extras_, missing));
    }
    if (!listed_f_.is_null() && !raw_.may_be_of_nemesis()) return refuse_function(listed_f_);
    raw_.has_value = seen_[static_cast<std::size_t>(Field::value)];
    if (!extras_.empty()) raw_.event.extra = Value::map(std::move(extras_));
    return true;
  }

  EdnParser& parser_;
  RawEvent raw_;
  bool is_mapped_;                               // All fields are left in RawEvent::fields for a mapping to read.
  std::array<bool, field_names.size()> seen_{};  // by Field
  std::vector<Value::Entry> extras_;
  bool negative_time_ = false;
  Value listed_f_;  // Only the nemesis may have one, and the process may come later in the map.
};

// The forms of a file, whatever lines they span. Knows the line and column of the window's start.
class EventFile {
 public:
  EventFile(ChunkReader& input, Recorder& recorder, bool kv)
      : input_(input), recorder_(recorder), kv_(kv && !recorder.maps_events()) {}

  Result<void> read() {
    FastEdn fast(recorder_, input_.at_end() ? input_.window().size() + 1 : 0);
    for (;;) {
      if (any_event_ && !closed_ && !kv_) consume(input_.window().substr(0, fast.take(input_.window(), line_).bytes));
      EdnParser parser(input_.window());
      const Step step = next(parser);
      if (parser.reached_end() && !input_.at_end()) {  // more text may change the answer
        auto more = input_.more();
        if (!more) return more.error();
        if (!more.value() && !input_.at_end()) return too_long();
        continue;
      }
      if (step == Step::refused) return error(parser);
      const std::string_view taken = input_.window().substr(0, parser.at());
      if (const auto complaint = bad_utf8(taken)) return error(*complaint);
      if (parser.dropped_forms() > 0)
        recorder_.remark("dropped-forms", "forms after #_ are dropped", parser.dropped_forms());
      if (parser.dropped_metadata() > 0)
        recorder_.remark("metadata", "metadata after ^ is dropped", parser.dropped_metadata());
      if (step == Step::event) {
        if (const auto complaint = recorder_.add(std::move(raw_))) return error(*complaint);
      }
      if (step == Step::end) return {};
      consume(taken);
    }
  }

 private:
  enum class Step { event, bracket, end, refused };

  Step next(EdnParser& parser) {
    if (!parser.skip_blanks()) return Step::refused;
    if (parser.ended()) {
      if (bracket_ == '\0' || closed_) return Step::end;
      parser.complain(fmt::format("an event or '{}' to close the '{}' at line {} column {}", closing(), bracket_,
                                  bracket_line_, bracket_column_));
      return Step::refused;
    }
    if (closed_) return parser.complain(fmt::format("end of file after the '{}'", closing())), Step::refused;
    if (bracket_ == '\0' && !any_event_ && (parser.peek() == '[' || parser.peek() == '(')) {
      return open_bracket(parser);
    }
    if (bracket_ != '\0' && parser.take(closing())) {
      closed_ = true;
      return Step::bracket;
    }
    std::size_t tags = 0;
    while (parser.tag()) {
      if (++tags > max_depth) {
        parser.complain(parser.at(),
                        fmt::format("expected at most {} tags before an event, found one more", max_depth));
        return Step::refused;
      }
      if (!parser.skip_blanks()) return Step::refused;
    }
    const std::string_view before = input_.window().substr(0, parser.at());
    EventMap event(parser, static_cast<std::uint32_t>(line_ + std::ranges::count(before, '\n')),
                   recorder_.maps_events());
    if (!event.read() || (kv_ && !is_kv(parser, event.raw()))) return Step::refused;
    if (event.negative_time()) recorder_.remark("negative-time", "negative times are ignored");
    raw_ = std::move(event.raw());
    any_event_ = true;
    return Step::event;
  }

  Step open_bracket(EdnParser& parser) {
    const Place place = place_of(parser.at());
    bracket_ = parser.peek();
    bracket_line_ = place.line_number;
    bracket_column_ = place.column;
    parser.take(bracket_);
    return Step::bracket;
  }

  bool is_kv(EdnParser& parser, const RawEvent& raw) {
    const Event& event = raw.event;
    if (event.process < 0 || (!raw.process_name.is_null() && event.type == EventType::info)) return true;
    const auto refuse = [&](std::size_t at, std::string text) {
      return parser.complain(at, std::move(text),
                             "a kv-log holds gets, puts and appends of text under text keys; try --format jepsen-edn"),
             false;
    };
    if (!event.key.is_string()) {
      return refuse(
          event.key.is_null() ? raw.at : raw.at_key,
          fmt::format("expected a string as :key, found {}", event.key.is_null() ? "none" : shown(event.key)));
    }
    if (raw.has_f && event.f != "get" && event.f != "put" && event.f != "append") {
      return refuse(raw.at_f, fmt::format("expected :get, :put or :append as :f, found :{}", escape_controls(event.f)));
    }
    if (!event.value.is_null() && !event.value.is_string()) {
      return refuse(raw.at_value, fmt::format("expected a string or nil as :value, found {}", shown(event.value)));
    }
    return true;
  }

  [[nodiscard]] char closing() const { return bracket_ == '(' ? ')' : ']'; }
  [[nodiscard]] Place place_of(std::size_t offset) const {
    return place_in(input_.name(), input_.window(), offset, line_, skipped_of_line_);
  }

  void consume(std::string_view taken) {
    skipped_of_line_ += taken.size();
    for (std::size_t at = taken.find('\n'); at != std::string_view::npos; at = taken.find('\n', at + 1)) {
      ++line_;
      skipped_of_line_ = taken.size() - at - 1;
    }
    input_.consume(taken.size());
  }

  Error error(const Complaint& complaint) const { return located(place_of(complaint.offset), complaint); }

  Error error(const EdnParser& parser) const {
    Complaint complaint = parser.complaint();
    if (const auto opened = parser.opened()) {
      const Place place = place_of(opened->at);
      complaint.text +=
          fmt::format("; the '{}' at line {} column {} is open", opened->bracket, place.line_number, place.column);
    }
    return error(complaint);
  }

  Error too_long() const {
    return error({0, fmt::format("expected an event of at most {} MiB, found a longer one", max_event_bytes >> 20),
                  "is a bracket or a quote never closed?"});
  }

  ChunkReader& input_;
  Recorder& recorder_;
  bool kv_;
  RawEvent raw_;
  bool any_event_ = false;
  char bracket_ = '\0';  // around all events
  bool closed_ = false;
  std::uint64_t bracket_line_ = 0;
  std::uint64_t bracket_column_ = 0;
  std::uint64_t line_ = 1;
  std::uint64_t skipped_of_line_ = 0;  // bytes of the current line before the window
};

}  // namespace

Result<void> read_jepsen_edn(ChunkReader& input, Recorder& recorder) {
  return EventFile(input, recorder, false).read();
}

Result<void> read_kv_log(ChunkReader& input, Recorder& recorder) { return EventFile(input, recorder, true).read(); }

}  // namespace faultline
