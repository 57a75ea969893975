// From gets and puts as they are recorded, with a field `version` and an error, to the calls of the model versioned-kv.
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "cumulative.hpp"
#include "input_error.hpp"

namespace faultline {

namespace {

class VersionReader {
 public:
  VersionReader(const History& history, NilRead nil_read) : history_(history), nil_read_(nil_read) {
    // A table has one column for the versions of both operations, which is read as a field of the invocation. Where
    // arguments and results have a field each, a get's argument only holds a zero that means nothing.
    bool is_in_results = false;
    bool is_in_invocations = false;
    for (OperationIndex o = 0; o < history.operation_count(); ++o) {
      if (f_of(o) != "get" || history.outcome(o) != Outcome::ok) continue;
      const Value& invoked_with = version_at(history.invoked(o));
      is_in_results = is_in_results || !version_at(history.completed(o)).is_null();
      is_in_invocations = is_in_invocations || (!invoked_with.is_null() && invoked_with != Value(0));
    }
    has_one_column_ = is_in_invocations && !is_in_results;
  }

  Result<VersionedHistory> read() {
    VersionedHistory made;
    made.history.reserve(history_.size());
    for (EventIndex i = 0; i < history_.size(); ++i) {
      auto event = rewritten(i);
      if (!event) return event.error();
      if (auto appended = made.history.append(std::move(event).value()); !appended) return appended.error();
    }
    if (gets_without_version_ > 0)
      made.remarks.push_back(
          fmt::format("{} gets name no version: only their values are checked", gets_without_version_));
    return made;
  }

 private:
  [[nodiscard]] const std::string& f_of(OperationIndex o) const {
    return history_.functions()[history_.operation_function(o)];
  }
  [[nodiscard]] const Value& version_at(EventIndex i) const { return history_.extra(i).get("version"); }

  static std::string_view text_in(const Value& word) {
    return word.is_string() || word.is_keyword() ? word.as_text() : std::string_view();
  }

  Result<Event> rewritten(EventIndex i) {
    Event event = history_.event(i);
    const OperationIndex o = history_.operation_of(i);
    if (o == none) return event;
    const bool is_invocation = event.type == EventType::invoke;
    if (event.f == "put")
      return is_invocation ? put_invocation(std::move(event), o) : put_completion(std::move(event), o);
    if (event.f == "get" && !is_invocation) return get_completion(std::move(event), o);
    return event;
  }

  [[nodiscard]] Result<Event> put_invocation(Event event, OperationIndex o) const {
    const Value& version = version_at(history_.invoked(o));
    if (!version.is_integer()) {
      return input_error(
          history_, history_.invoked(o),
          fmt::format("put needs the version that it expects as an integer, found {}",
                      clip(version.to_string(), longest_shown)),
          "record it in the field `version` of the invocation, or name its field: --fields version=PATH");
    }
    event.value = Value::list({version, event.value});
    return event;
  }

  [[nodiscard]] Result<Event> put_completion(Event event, OperationIndex o) const {
    const bool is_answer = event.value != history_.value(history_.invoked(o));
    const std::string_view answer = is_answer ? text_in(event.value) : std::string_view();
    const std::string_view error = text_in(event.error());
    const auto says = [&](std::string_view word) { return error == word || answer == word; };
    if (says("ErrMaybe")) event.type = EventType::info;
    if (event.type == EventType::info) return event;
    for (const std::string_view refusal : {"ErrVersion", "ErrNoKey", "precondition-failed"}) {
      if (!says(refusal)) continue;
      event.type = EventType::ok;
      event.value = refusal;
      return event;
    }
    if (event.type == EventType::fail) return event;
    if (is_answer && (event.value == Value(false) || answer.starts_with("Err"))) {
      return input_error(history_, history_.completed(o),
                         "put was recorded as ok, but answered " + clip(event.value.to_string(), longest_shown),
                         "record it as fail, with the error ErrVersion or ErrNoKey if that is why it was refused");
    }
    event.value = "OK";
    return event;
  }

  Result<Event> get_completion(Event event, OperationIndex o) {
    if (text_in(event.error()) == "ErrNoKey") {
      event.type = EventType::ok;
      event.value = Value::list({0, nullptr});
      return event;
    }
    if (event.type != EventType::ok) return event;
    const Value& version = version_at(has_one_column_ ? history_.invoked(o) : history_.completed(o));
    if (!version.is_null() && !version.is_integer()) {
      return input_error(history_, history_.completed(o),
                         "get returns its version as an integer, found " + clip(version.to_string(), longest_shown));
    }
    if (version.is_null() && event.value.is_null() && nil_read_ == NilRead::unknown) return event;
    if (version.is_null() && !shows_value(event.value, {})) ++gets_without_version_;
    event.value = Value::list({version, event.value});
    return event;
  }

  static constexpr std::size_t longest_shown = 80;

  const History& history_;
  const NilRead nil_read_;
  bool has_one_column_ = false;
  std::size_t gets_without_version_ = 0;
};

}  // namespace

Result<VersionedHistory> with_versions_in_values(const History& history, NilRead nil_read) {
  return VersionReader(history, nil_read).read();
}

}  // namespace faultline
