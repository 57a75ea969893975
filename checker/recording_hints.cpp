#include "recording_hints.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>
#include <unordered_map>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include "explain/alike.hpp"
#include "explain/facts.hpp"
#include "explain/recording.hpp"
#include "hinges.hpp"
#include "history/txn/steps.hpp"
#include "models/plain.hpp"

namespace faultline {
namespace {

// Finds two values that differ in their type alone, at any depth of those that it is shown.
class TwinValues {
 public:
  void look_at(const Value& value) {
    if (twins_ || value.is_null()) return;
    if (value.is_list()) {
      for (const Value& item : value.as_list()) look_at(item);
    } else if (value.is_map()) {
      for (const auto& [name, member] : value.as_map()) look_at(member);
    } else if (value.is_tagged()) {
      look_at(value.tagged_value());
    } else if (const Value& first = first_spelling_.try_emplace(plainly(value), value).first->second;
               first.kind() != value.kind()) {
      twins_.emplace(first, value);
    }
  }
  [[nodiscard]] const std::optional<Value::Entry>& twins() const { return twins_; }

 private:
  std::unordered_map<Value, Value> first_spelling_;
  std::optional<Value::Entry> twins_;
};

class RecordingHints {
 public:
  RecordingHints(const History& history, const CheckOptions& options, const Verdict& verdict)
      : history_(history),
        options_(options),
        model_(verdict.model),
        anomaly_(verdict.anomalies.front()),
        is_of_level_(verdict.isolation.has_value()) {}

  [[nodiscard]] std::string first() const {
    for (const auto hint : {&RecordingHints::timeouts, &RecordingHints::types, &RecordingHints::initial}) {
      if ((options_.cancelled && options_.cancelled()) ||
          (options_.elapsed && options_.elapsed() >= options_.time_limit))
        break;
      if (std::string text = (this->*hint)(); !text.empty()) return text;
    }
    return {};
  }

 private:
  template <class Change>
  [[nodiscard]] std::optional<History> changed_by(Change change) const {
    History changed;
    for (EventIndex i = 0; i < history_.size(); ++i) {
      if (!changed.append(change(i, history_.event(i)))) return std::nullopt;
    }
    return changed;
  }

  [[nodiscard]] std::string timeouts() const {
    std::map<EventIndex, Value> errors;  // by completion
    EventIndex named = none;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const std::string& f = history_.functions()[history_.operation_function(o)];
      if (history_.outcome(o) != Outcome::fail || f == "read" || f == "get") continue;
      const EventIndex completed = history_.completed(o);
      for (const std::string_view name : {"error", "exception", "reason", "message", "cause", "status", "code"}) {
        if (const Value& error = history_.extra(completed).get(name); proves_nothing(error))
          errors.emplace(completed, error);
      }
      const Value answer = history_.copy_of_value(completed);
      if (answer != history_.copy_of_value(history_.invoked(o)) && proves_nothing(answer))
        errors.emplace(completed, answer);
      if (errors.contains(completed) && (named == none || std::ranges::binary_search(anomaly_.core, o)))
        named = completed;
    }
    const auto as_info = [&](EventIndex i, Event event) {
      if (errors.contains(i)) event.type = EventType::info;
      return event;
    };
    if (errors.empty()) return {};
    const auto changed = changed_by(as_info);
    if (!changed || !is_valid_otherwise(*changed, model_, options_)) return {};
    return fmt::format(
        "{} recorded as fail ({}{}), but {} does not prove that it had no effect: record such outcomes as info, and "
        "the "
        "history passes.",
        errors.size() == 1 ? "An operation is" : fmt::format("{} operations are", errors.size()),
        errors.size() == 1 ? "" : "one in ", place(history_, named), clip(errors.at(named).to_string(), 60));
  }

  [[nodiscard]] std::string types() const {
    // Looking at every element of every read costs more than checking a long history of transactions does.
    constexpr std::size_t most_events = 20'000;
    const bool is_likely = anomaly_.name == "unwritten-read";
    TwinValues values;
    values.look_at(options_.initial);
    for (const OperationIndex o : anomaly_.core) {
      values.look_at(history_.copy_of_value(history_.invoked(o)));
      if (history_.completed(o) != none) values.look_at(history_.copy_of_value(history_.completed(o)));
    }
    for (const Value& key : history_.keys()) values.look_at(key);
    for (EventIndex i = 0; i < history_.size() && (is_likely || i < most_events) && !values.twins(); ++i) {
      if (history_.process(i) >= 0) values.look_at(history_.copy_of_value(i));
    }
    if (!values.twins()) return {};
    const auto untyped = [](EventIndex, Event event) {
      event.key = plainly(event.key);
      event.value = plainly(event.value);
      return event;
    };
    CheckOptions alike = options_;
    alike.initial = plainly(options_.initial);
    const auto changed = changed_by(untyped);
    if (!changed) return {};
    // Without the violation a history may still be undecided, as one without final reads is for convergence.
    const bool passes = is_valid_otherwise(*changed, model_, alike);
    if (!passes && (!is_likely || is_refuted_briefly(*changed, model_, alike))) return {};
    const auto [first, second] = std::minmax(values.twins()->first, values.twins()->second);
    return fmt::format("Values such as {} and {} differ by their type: if they mean the same, record them alike{}.",
                       clip(first.to_string(), 40), clip(second.to_string(), 40),
                       passes ? ", and the history passes" : "");
  }

  // For each key, what a transaction read there although none wrote it.
  [[nodiscard]] std::vector<Value::Entry> unwritten_by_key() const {
    const txn::StepReader reader = txn::StepReader::of(history_, {}).value();
    std::set<std::pair<txn::Token, txn::Token>> written;
    std::vector<txn::Step> reads;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      for (const txn::Step& step : txn::steps_in(reader.steps(o))) {
        if (step.kind != txn::Step::read) written.emplace(step.key, step.value);
        if (step.kind == txn::Step::read && reader.is_ok(o)) reads.push_back(step);
      }
    }
    std::map<Value, Value> found;
    for (const txn::Step& read : reads) {
      std::vector<Value> prefix;
      for (const txn::Token value :
           read.form == txn::Step::one ? std::vector{read.value} : txn::elements_in(read.elements)) {
        if (written.contains({read.key, value})) break;
        prefix.push_back(reader.value_of(value));
      }
      if (!prefix.empty())
        found.try_emplace(name_of_key(reader.value_of(read.key)),
                          read.form == txn::Step::one ? prefix[0] : Value::list(prefix));
    }
    return {found.begin(), found.end()};
  }

  [[nodiscard]] std::vector<Value> initial_candidates() const {
    if (model_ == transactions_model) {
      const std::vector<Value::Entry> by_key =
          anomaly_.name == "unwritten-read" ? unwritten_by_key() : std::vector<Value::Entry>();
      return by_key.empty() ? std::vector<Value>() : std::vector{by_key[0].second, Value::map(by_key)};
    }
    // What the refuted operation saw, and what the history saw first.
    std::vector<Value> seen;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if ((!seen.empty() && o != anomaly_.culprit) || history_.outcome(o) != Outcome::ok) continue;
      const Operation operation = history_.operation(o);
      if (operation.f == "read" || operation.f == "get") seen.push_back(operation.output);
      if (operation.f == "cas" && operation.input.is_pair()) seen.push_back(operation.input.as_list()[0]);
    }
    if (is_of_level_) return seen;
    // A value that the test itself wrote is unlikely to have been there before it.
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const std::string& f = history_.functions()[history_.operation_function(o)];
      const Value& argument = history_.value(history_.invoked(o));
      if (f != "read" && f != "get")
        std::erase(seen, f == "cas" && argument.is_pair() ? argument.as_list()[1] : argument);
    }
    return seen;
  }

  [[nodiscard]] std::string initial() const {
    if (is_of_live_run(history_)) return {};
    // An initial value could explain a lost update away, but nothing suggests one there.
    if (!options_.initial.is_null() || anomaly_.name == "lost-write" || anomaly_.name == "divergence") return {};
    if (!is_of_level_ && model_ != Kv::name && model_ != Register::name && model_ != CasRegister::name) return {};
    for (const Value& value : initial_candidates()) {
      CheckOptions named = options_;
      named.initial = value;
      if (value.is_null() || !is_valid_otherwise(history_, model_, named)) continue;
      return fmt::format("If {} was there before the test, pass {}: then the history passes.",
                         clip(value.to_string(), 60), initial_option(value));
    }
    return {};
  }

  const History& history_;
  const CheckOptions& options_;
  const std::string& model_;
  const Anomaly& anomaly_;
  const bool is_of_level_;  // The verdict is about an isolation level or a level below linearizability.
};

}  // namespace

std::string initial_option(const Value& value) {
  constexpr std::size_t longest = 200;
  const std::string json = to_json(value);
  if (value.is_integer()) return "--initial " + json;
  const bool is_typable = json.size() <= longest && json.find('\'') == std::string::npos;
  return is_typable ? "--initial '" + json + "'" : "--initial with that value as JSON";
}

void add_recording_hint(const History& history, const CheckOptions& options, Verdict& verdict) {
  // A hint needs a few copies of the history.
  const std::uint64_t most = std::min<std::uint64_t>(100'000, options.memory_limit / 4000);
  if (!options.explain || verdict.anomalies.empty() || history.operation_count() > most) return;
  if (!verdict.isolation && verdict.anomalies.front().has_recording_hint) return;
  const std::string hint = RecordingHints(history, options, verdict).first();
  if (hint.empty()) return;
  verdict.reason += " " + hint;
  verdict.anomalies.front().sentence += " " + hint;
}

}  // namespace faultline
