#include "keyless.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <unordered_set>

#include "copier.hpp"
#include "history/client_names.hpp"
#include "read/mapping/vocabulary.hpp"

namespace faultline {

namespace {

constexpr std::uint64_t most_copies = 10'000'000;

class Spreader {
 public:
  explicit Spreader(const History& history)
      : history_(history),
        copy_(history),
        parts_(history.operation_count()),
        with_key_(history.functions().size()),
        keys_(history.keys().begin() + 1, history.keys().end()) {}

  std::variant<Rewritten, Doubt> run() {
    learn_functions();
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (history_.operation_key_id(o) != 0) continue;
      if (auto doubt = decide(o)) return std::move(*doubt);
    }
    for (EventIndex i = 0; i < history_.size(); ++i) {
      const OperationIndex o = history_.operation_of(i);
      if (o == none || history_.operation_key_id(o) != 0) {
        copy_.copy(i);
      } else {
        spread(i, parts_[o]);
      }
    }
    FL_ASSERT(!copy_.refusal());
    return Rewritten{copy_.take(), remark(), left_out_ + spread_ + keyed_by_answer_, std::move(unchecked_)};
  }

 private:
  // One key's share of an operation.
  struct Part {
    Value key;
    Value answer;
    Process process = 0;
  };

  void learn_functions() {
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (history_.operation_key_id(o) != 0) with_key_[history_.operation_function(o)] = true;
    }
    const auto put = std::find(history_.functions().begin(), history_.functions().end(), "put");
    if (put != history_.functions().end()) reader_ = "get";
  }

  [[nodiscard]] Doubt refused(OperationIndex o, const Value& value) const {
    return {history_.line(history_.invoked(o)),
            fmt::format("expected [key value], found {}", clip(value.to_string(), 80)),
            "with --independent every client value names its key; read this file without it"};
  }

  std::optional<Doubt> decide(OperationIndex o) {
    const Value& asked = history_.value(history_.invoked(o));
    const bool ok = history_.outcome(o) == Outcome::ok;
    const Value answer = ok ? history_.value(history_.completed(o)) : Value();
    if (history_.keys().size() == 1) return refused(o, asked);
    if (ok && answers_by_key(o, answer)) return std::nullopt;
    const FunctionId f = history_.operation_function(o);
    const std::string& name = history_.functions()[f];
    const bool reads = name == "read" || name == "get";
    if (reads && asked.is_null() && answer.is_pair() && !answer.as_list()[0].is_null()) {
      parts_[o] = {{answer.as_list()[0], answer.as_list()[1], history_.process(history_.invoked(o))}};
      ++keyed_by_answer_;
      return std::nullopt;
    }
    if ((with_key_[f] || reads) && !(asked.is_null() && answer.is_null()))
      return refused(o, asked.is_null() ? answer : asked);
    if (!with_key_[f] || reads) {
      ++left_out_;
      names_.insert(name);
      // Jepsen's tests run maintenance between their operations, which changes no value.
      const bool is_maintenance = mapped::is_listed(" refresh compact defrag sync await ", name);
      if (ok && !reads && !is_maintenance) unchecked_.push_back(name);
      return std::nullopt;
    }
    copies_ += history_.keys().size() - 1;
    if (copies_ > most_copies) return refused(o, asked);
    for (std::size_t k = 1; k < history_.keys().size(); ++k)
      parts_[o].push_back({history_.keys()[k], answer, copy_.new_process()});
    ++spread_;
    return std::nullopt;
  }

  // {key value, …} or [[key value] …], of which other operations name some key.
  bool answers_by_key(OperationIndex o, const Value& answer) {
    std::vector<Part> parts;
    if (answer.is_map()) {
      for (const auto& [key, value] : answer.as_map()) parts.push_back({key, value});
    } else if (answer.is_list()) {
      for (const Value& pair : answer.as_list()) {
        if (!pair.is_pair()) return false;
        parts.push_back({pair.as_list()[0], pair.as_list()[1]});
      }
    }
    const auto known = [&](const Part& part) { return keys_.contains(part.key); };
    const auto without_key = [](const Part& part) { return part.key.is_null(); };
    if (std::none_of(parts.begin(), parts.end(), known) || std::any_of(parts.begin(), parts.end(), without_key))
      return false;
    for (Part& part : parts) part.process = copy_.new_process();
    parts_[o] = std::move(parts);
    reads_.insert(o);
    ++spread_;
    return true;
  }

  void spread(EventIndex i, const std::vector<Part>& parts) {
    const Event whole = history_.event(i);
    const bool reads = reads_.contains(history_.operation_of(i));
    for (const Part& part : parts) {
      Event event = part.process == whole.process
                        ? whole
                        : whole.with("process", fmt::format("{}/{}", client_text(whole), part.process));
      event.process = part.process;
      event.key = part.key;
      if (reads) event.f = reader_;
      if (reads && event.type == EventType::invoke) event.value = {};
      if (event.type == EventType::ok) event.value = part.answer;
      copy_.add(std::move(event));
    }
  }

  [[nodiscard]] std::string remark() const {
    std::string text;
    if (spread_ > 0) text = fmt::format("{} operations without a key count for every key", spread_);
    if (keyed_by_answer_ > 0)
      text += fmt::format("{}{} reads name their key only in their answer", text.empty() ? "" : "; ", keyed_by_answer_);
    if (left_out_ > 0) {
      text += fmt::format("{}{} operations without a key ({}) say nothing about any one key: they are not checked",
                          text.empty() ? "" : "; ", left_out_,
                          escape_controls(clip(fmt::format("{}", fmt::join(names_, ", ")), 80)));
    }
    return text;
  }

  const History& history_;
  Copier copy_;
  std::vector<std::vector<Part>> parts_;  // by operation
  std::vector<bool> with_key_;            // by function: whether some operation has a key
  std::unordered_set<Value> keys_;
  std::string reader_ = "read";
  std::set<OperationIndex> reads_;
  std::set<std::string> names_;  // of functions left out
  std::vector<std::string> unchecked_;
  std::uint64_t left_out_ = 0;
  std::uint64_t spread_ = 0;
  std::uint64_t keyed_by_answer_ = 0;
  std::uint64_t copies_ = 0;
};

}  // namespace

std::variant<Rewritten, Doubt> with_every_key(const History& history) { return Spreader(history).run(); }

}  // namespace faultline
