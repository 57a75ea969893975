#include "recording_hints.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <unordered_map>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include "explain/alike.hpp"
#include "explain/facts.hpp"
#include "explain/recording.hpp"
#include "explain/time_limit.hpp"
#include "history/txn/steps.hpp"
#include "history/value_parts.hpp"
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

// The option that names this initial value, ready for a shell.
std::string initial_option(const Value& value) {
  constexpr std::size_t longest = 200;
  const std::string json = to_json(value);
  if (value.is_integer()) return "--initial " + json;
  const bool is_typable = json.size() <= longest && json.find('\'') == std::string::npos;
  return is_typable ? "--initial '" + json + "'" : "--initial with that value as JSON";
}

enum class KnownModel : std::uint8_t { no, yes };

class RecordingHints {
 public:
  RecordingHints(const History& history, const Checker& check, const CheckOptions& options, const Verdict& verdict,
                 KnownModel known)
      : history_(history),
        check_(check),
        options_(options),
        model_(verdict.model),
        anomaly_(verdict.anomalies.front()),
        is_of_level_(verdict.isolation.has_value()),
        is_whole_(is_of_level_ || verdict.consistency.has_value()),
        known_(known) {
    // A key of another type may have been meant as the same one.
    const Value refuted = plainly(anomaly_.key);
    for (const Value& key : history.keys()) is_concerned_.push_back(is_whole_ || plainly(key) == refuted);
    for (OperationIndex o = 0; o < history.operation_count(); ++o) {
      if (is_concerned_[history.operation_key_id(o)]) operations_.push_back(o);
    }
  }

  [[nodiscard]] std::string first() const {
    // A hint needs a few copies of the operations, and a level takes far more for each than a key does.
    const std::uint64_t memory = options_.memory_limit;
    if (operations_.size() > (is_whole_ ? std::min<std::uint64_t>(100'000, memory / 4000) : memory / 400)) return {};
    for (const auto hint : {&RecordingHints::timeouts, &RecordingHints::types, &RecordingHints::initial}) {
      if (is_overdue()) break;
      if (std::string text = (this->*hint)(); !text.empty() || known_ == KnownModel::no) return text;
    }
    return {};
  }

 private:
  [[nodiscard]] bool is_overdue() const {
    return (options_.cancelled && options_.cancelled()) ||
           (options_.elapsed && options_.elapsed() >= options_.time_limit);
  }

  // The verdict on the concerned keys, after `change` has edited each of their events.
  template <class Change>
  [[nodiscard]] VerdictKind verdict_after(Change change, const CheckOptions& options) const {
    constexpr EventIndex polls_every = 4096;
    History changed;
    for (EventIndex i = 0; i < history_.size(); ++i) {
      if (i % polls_every == 0 && is_overdue()) return VerdictKind::unknown;
      if (history_.process(i) >= 0 && !is_concerned_[history_.key_id(i)]) continue;
      Event event = history_.event(i);
      change(i, event);
      if (!changed.append(std::move(event))) return VerdictKind::unknown;
    }
    return check_briefly(changed, check_, options);
  }

  [[nodiscard]] std::string it_passes() const {
    if (operations_.size() == history_.operation_count()) return "the history passes";
    return anomaly_.key.is_null() ? "the operations without a key pass"
                                  : fmt::format("the operations on {} pass", bare(anomaly_.key));
  }

  [[nodiscard]] auto shape_of_call(OperationIndex o) const {
    const Value& argument = history_.value(history_.invoked(o));
    return std::tuple(history_.operation_function(o), argument.kind(), items_in(argument).size());
  }

  [[nodiscard]] std::string timeouts() const {
    std::set<std::tuple<FunctionId, Value::Kind, std::size_t>> taken;
    for (const OperationIndex o : operations_) {
      if (known_ == KnownModel::no && history_.outcome(o) != Outcome::fail) taken.insert(shape_of_call(o));
    }
    std::map<EventIndex, Value> errors;  // by completion
    EventIndex named = none;
    for (const OperationIndex o : operations_) {
      const std::string& f = history_.functions()[history_.operation_function(o)];
      if (history_.outcome(o) != Outcome::fail || f == "read" || f == "get") continue;
      if (known_ == KnownModel::no && !taken.contains(shape_of_call(o))) continue;
      const EventIndex completed = history_.completed(o);
      for (const std::string_view name : {"error", "exception", "reason", "message", "cause", "status", "code"}) {
        if (const Value& error = history_.extra(completed).get(name); proves_nothing(error))
          errors.emplace(completed, error);
      }
      const Value answer = history_.copy_of_value(completed);
      if (answer != history_.copy_of_value(history_.invoked(o)) && proves_nothing(answer))
        errors.emplace(completed, answer);
      const bool is_involved = o == anomaly_.contradicted || std::ranges::binary_search(anomaly_.core, o);
      if (errors.contains(completed) && (named == none || is_involved)) named = completed;
    }
    const auto as_info = [&](EventIndex i, Event& event) {
      if (errors.contains(i)) event.type = EventType::info;
    };
    if (errors.empty() || verdict_after(as_info, options_) != VerdictKind::valid) return {};
    return fmt::format(
        "{} recorded as fail ({}{}), but {} does not prove that it had no effect: record such outcomes as info, and "
        "{}.",
        errors.size() == 1 ? "An operation is" : fmt::format("{} operations are", errors.size()),
        errors.size() == 1 ? "" : "one in ", place(history_, named), clip(errors.at(named).to_string(), 60),
        it_passes());
  }

  [[nodiscard]] std::string types() const {
    // Looking at every element of every read costs more than checking a long history of transactions does.
    constexpr std::size_t most_operations = 10'000;
    const bool is_likely = anomaly_.name == "unwritten-read";
    TwinValues values;
    const auto look_at = [&](OperationIndex o) {
      values.look_at(history_.key(history_.invoked(o)));
      values.look_at(history_.copy_of_value(history_.invoked(o)));
      if (history_.completed(o) != none) values.look_at(history_.copy_of_value(history_.completed(o)));
    };
    values.look_at(options_.initial);
    std::ranges::for_each(anomaly_.core, look_at);
    for (std::size_t i = 0; i < operations_.size() && (is_likely || i < most_operations) && !values.twins(); ++i)
      look_at(operations_[i]);
    if (!values.twins()) return {};
    const auto untyped = [](EventIndex, Event& event) {
      event.key = plainly(event.key);
      event.value = plainly(event.value);
    };
    CheckOptions alike = options_;
    alike.initial = plainly(options_.initial);
    // Without the violation a history may still be undecided, as one without final reads is for convergence.
    const VerdictKind then = verdict_after(untyped, alike);
    if (then == VerdictKind::invalid || (then == VerdictKind::unknown && !is_likely)) return {};
    const auto [first, second] = std::minmax(values.twins()->first, values.twins()->second);
    return fmt::format("Values such as {} and {} differ by their type: if they mean the same, record them alike{}.",
                       clip(first.to_string(), 40), clip(second.to_string(), 40),
                       then == VerdictKind::valid ? ", and " + it_passes() : "");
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
    for (const OperationIndex o : operations_) {
      const bool is_refuted = o == anomaly_.culprit || o == anomaly_.contradicted;
      if ((!seen.empty() && !is_refuted) || history_.outcome(o) != Outcome::ok) continue;
      const Operation operation = history_.operation(o);
      if (operation.f == "read" || operation.f == "get") seen.push_back(operation.output);
      if (operation.f == "cas" && operation.input.is_pair()) seen.push_back(operation.input.as_list()[0]);
    }
    std::erase(seen, Value());
    constexpr std::array<std::string_view, 3> before_any_write{"future-read", "failed-write", "cas-impossible"};
    if (is_of_level_ || std::ranges::contains(before_any_write, anomaly_.name)) return seen;
    // Otherwise, a value that the test itself wrote is unlikely to have been there before it.
    for (const OperationIndex o : operations_) {
      if (seen.empty()) break;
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
      if (value.is_null() || verdict_after([](EventIndex, Event&) {}, named) != VerdictKind::valid) continue;
      return fmt::format("If {} was there before the test, pass {}: then {}.", clip(value.to_string(), 60),
                         initial_option(value), it_passes());
    }
    return {};
  }

  const History& history_;
  const Checker& check_;
  const CheckOptions& options_;
  const std::string& model_;
  const Anomaly& anomaly_;
  const bool is_of_level_;  // The verdict is about an isolation level.
  const bool is_whole_;     // It is about that or a level below linearizability, which do not hold key by key.
  const KnownModel known_;
  std::vector<bool> is_concerned_;          // by key id
  std::vector<OperationIndex> operations_;  // on the concerned keys
};

void add_hint(const History& history, const Checker& check, const CheckOptions& options, Verdict& verdict,
              KnownModel known) {
  if (!options.explain || verdict.anomalies.empty()) return;
  const std::string hint = RecordingHints(history, check, options, verdict, known).first();
  if (hint.empty()) return;
  verdict.reason += " " + hint;
  verdict.anomalies.front().sentence += " " + hint;
}

}  // namespace

void add_recording_hint(const History& history, const Checker& check, const CheckOptions& options, Verdict& verdict) {
  add_hint(history, check, options, verdict, KnownModel::yes);
}

void add_timeout_hint(const History& history, const Checker& check, const CheckOptions& options, Verdict& verdict) {
  // Such a model may be slow, and its verdict has yet to be verified within the time limit.
  CheckOptions limited = options;
  const auto now = [&] { return options.elapsed ? options.elapsed() : Duration(); };
  limited.cancelled = [&, begun = now()] {
    return now() - begun + verdict.explaining > options.explain_limit || (options.cancelled && options.cancelled());
  };
  add_hint(history, check, with_explaining_deadline(limited, verdict), verdict, KnownModel::no);
}

}  // namespace faultline
