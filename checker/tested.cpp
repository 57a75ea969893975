#include "tested.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <numeric>
#include <optional>
#include <vector>

#include "cumulative/cumulative.hpp"

namespace faultline {

namespace {

// What a function is for. `perhaps_both`: it changes the object, and asks as well if its result is not nil.
enum class Role : std::uint8_t { asks, changes, both, perhaps_both };

template <std::size_t N>
bool among(const std::array<std::string_view, N>& names, std::string_view f) {
  return std::find(names.begin(), names.end(), f) != names.end();
}

constexpr std::array<std::string_view, 3> asking{"read", "get", "contains"};
// Their success depends on the state, though they return nothing.
constexpr std::array<std::string_view, 3> conditional{"cas", "acquire", "release"};
constexpr std::array<std::string_view, 9> changing{"write", "put",     "append", "add",  "inc",
                                                   "dec",   "enqueue", "push",   "grant"};

Role role_of(std::string_view f, const ModelRules& rules, const CheckOptions& options, bool has_answers) {
  // A model of the C++ library is only a step function, and so declares nothing about its operations.
  const FunctionSpec* spec = rules.model == custom_model_name ? nullptr : find_function(rules.functions, f);
  // These models say themselves what their operations are for, whatever the names suggest.
  if (spec != nullptr && is_cumulative(rules.model)) {
    if (spec->reads) return Role::asks;
    return spec->returns ? Role::both : Role::changes;
  }
  if (among(asking, f)) return Role::asks;
  if (f == "release" && rules.model == "fencing") return Role::changes;  // anybody may, at any time
  if (among(conditional, f)) return Role::both;
  if (options.returns == Returns::previous || has_answers) return Role::perhaps_both;
  if (among(changing, f)) return Role::changes;
  if (spec == nullptr) return Role::perhaps_both;
  return spec->returns ? Role::both : Role::changes;
}

// One pass over the operations of each key, until one shows something.
class Trial {
 public:
  Trial(const History& history, const Preparation& keys, const std::vector<Role>& roles, const AtFirst& at_first,
        bool may_refuse_changes)
      : history_(history),
        keys_(keys),
        roles_(roles),
        at_first_(at_first),
        may_refuse_changes_(may_refuse_changes),
        unremarkable_(roles.size(), none) {}

  bool shows_something() {
    for (std::size_t key = 0; key < keys_.keys(); ++key) {
      changed_ = false;
      answered_ = 0;
      for (const OperationIndex o : keys_.operations(key)) {
        if (shows_something(o)) return true;
      }
    }
    return false;
  }

  [[nodiscard]] bool any_change() const { return any_change_; }
  [[nodiscard]] bool any_answer() const { return any_answer_; }

 private:
  // Operations come in order of invocation.
  bool shows_something(OperationIndex o) {
    const Outcome outcome = history_.outcome(o);
    if (outcome != Outcome::ok && outcome != Outcome::fail) return false;
    const FunctionId f = history_.operation_function(o);
    const Role role = roles_[f];
    if (outcome == Outcome::ok && role == Role::changes) return change(o) || needed_a_change(o);
    if (role == Role::asks && outcome == Outcome::ok && said_before(f, o)) return answer(o);
    const std::optional<Item> item = keys_.item(o);
    if (!item) return false;  // it says nothing
    if (item->call.failed) return answer(o);
    switch (at_first_(item->call)) {
      case FirstStep::impossible: return true;
      case FirstStep::changes:
        if (role == Role::asks) return answer(o);  // the model has learnt how the object began
        return role != Role::perhaps_both || !item->call.output.is_null() || change(o);
      case FirstStep::changes_nothing: break;
    }
    // Of a function that may only ask where it returns something, a change to what the object was already.
    if (role == Role::perhaps_both && item->call.output.is_null()) return change(o);
    if (role == Role::asks && item->call.input.is_null()) unremarkable_[f] = history_.completed(o);
    return answer(o);
  }

  // A change that the model refuses at first has succeeded, so it has observed another one.
  [[nodiscard]] bool needed_a_change(OperationIndex o) const {
    const std::optional<Item> item = may_refuse_changes_ ? keys_.item(o) : std::nullopt;
    return item && at_first_(item->call) == FirstStep::impossible;
  }

  // Whether the same function was answered with the same value before, and that was what the object was at first.
  [[nodiscard]] bool said_before(FunctionId f, OperationIndex o) const {
    return unremarkable_[f] != none && history_.value(history_.invoked(o)).is_null() &&
           history_.value(unremarkable_[f]) == history_.value(history_.completed(o));
  }

  bool change(OperationIndex o) {
    any_change_ = changed_ = true;
    return answered_ > history_.invoked(o);
  }
  bool answer(OperationIndex o) {
    any_answer_ = true;
    answered_ = std::max(answered_, history_.completed(o));
    return changed_;
  }

  const History& history_;
  const Preparation& keys_;
  const std::vector<Role>& roles_;
  const AtFirst& at_first_;
  const bool may_refuse_changes_;
  std::vector<EventIndex> unremarkable_;  // by function: an answer that the object could have given at first
  bool changed_ = false;                  // this key, by an operation that succeeded
  EventIndex answered_ = 0;               // the last answer about this key
  bool any_change_ = false, any_answer_ = false;
};

constexpr std::size_t most_errors_kept = 1000;
constexpr std::size_t most_errors_named = 3;

std::string times(std::size_t n) { return n == 1 ? "once" : fmt::format("{} times", n); }

// Why an operation did not succeed; "no answer" if nobody said anything.
std::string error_text(const Value& error, bool refused) {
  if (error.is_null()) return refused ? "no reason given" : "no answer";
  constexpr std::size_t longest = 160;
  const std::string text = error.is_string() || error.is_keyword() ? std::string(error.as_text()) : error.to_string();
  return escape_controls(clip(text, longest));
}

// What became of the operations of each function, and the words for it.
class Tally {
 public:
  Tally(const History& history, const std::vector<Role>& roles) : history_(history), counts_(roles.size()) {
    for (std::size_t f = 0; f < roles.size(); ++f) counts_[f].role = roles[f];
    for (OperationIndex o = 0; o < history.operation_count(); ++o) {
      Count& count = counts_[history.operation_function(o)];
      ++count.all;
      if (history.outcome(o) == Outcome::ok) ++count.succeeded;
    }
  }

  [[nodiscard]] std::size_t succeeded() const {
    return std::accumulate(counts_.begin(), counts_.end(), std::size_t{0},
                           [](std::size_t sum, const Count& count) { return sum + count.succeeded; });
  }

  // "write or cas": the functions of other roles, of which some operations succeeded, or none.
  [[nodiscard]] std::string names(Role not_of, bool succeeded) const {
    std::string text;
    for (std::size_t f = 0; f < counts_.size(); ++f) {
      if (!is(f, not_of, succeeded)) continue;
      text += (text.empty() ? "" : " or ") + escape_controls(clip(history_.functions()[f], 40));
    }
    return text;
  }

  // "database space exceeded, 433 times; timeout, once": why they did not succeed.
  [[nodiscard]] std::string causes(std::optional<Role> not_of) const {
    std::map<std::pair<Value, bool>, std::size_t> counts;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const Outcome outcome = history_.outcome(o);
      if (outcome == Outcome::ok || (not_of && !is(history_.operation_function(o), *not_of, false))) continue;
      const EventIndex completed = history_.completed(o);
      std::pair cause(completed == none ? Value() : history_.extra(completed).get("error"), outcome == Outcome::fail);
      if (counts.size() < most_errors_kept || counts.contains(cause)) ++counts[std::move(cause)];
    }
    std::vector<std::pair<std::size_t, std::string>> ranked;
    for (const auto& [cause, count] : counts) ranked.emplace_back(count, error_text(cause.first, cause.second));
    std::stable_sort(ranked.begin(), ranked.end(), [](const auto& a, const auto& b) { return a.first > b.first; });
    std::string text;
    for (std::size_t i = 0; i < std::min(ranked.size(), most_errors_named); ++i)
      text += fmt::format("{}{}, {}", i == 0 ? "" : "; ", ranked[i].second, times(ranked[i].first));
    if (ranked.size() > most_errors_named) text += fmt::format("; and {} more", ranked.size() - most_errors_named);
    return text;
  }

 private:
  struct Count {
    Role role = Role::asks;
    std::size_t all = 0, succeeded = 0;
  };
  [[nodiscard]] bool is(std::size_t f, Role not_of, bool succeeded) const {
    return counts_[f].all > 0 && counts_[f].role != not_of && (counts_[f].succeeded > 0) == succeeded;
  }

  const History& history_;
  std::vector<Count> counts_;  // by FunctionId
};

std::string because(std::string text, const std::string& causes) {
  return causes.empty() ? text : std::move(text) + ": " + causes;
}

std::string what_is_missing(const History& history, const std::vector<Role>& roles, const Trial& trial) {
  const Tally tally(history, roles);
  if (tally.succeeded() == 0) {
    const std::size_t count = history.operation_count();
    return because(
        count == 1 ? "the only operation did not succeed" : fmt::format("none of the {} operations succeeded", count),
        tally.causes(std::nullopt));
  }
  if (!trial.any_change()) {
    const std::string refused = tally.names(Role::asks, false);
    if (refused.empty()) return "nothing changed the object, and every answer showed its initial state";
    return because(fmt::format("no {} succeeded", refused), tally.causes(Role::asks));
  }
  const std::string answered = tally.names(Role::changes, true);
  if (trial.any_answer()) {
    return because(fmt::format("no successful {} came after a successful {} on the same key", answered,
                               tally.names(Role::asks, true)),
                   tally.causes(std::nullopt));
  }
  if (!answered.empty()) return "every answer was nil, which stands for any value here";
  const std::string refused = tally.names(Role::changes, false);
  if (refused.empty()) return "no operation observed a change made by another";
  return because(fmt::format("no {} succeeded", refused), tally.causes(Role::changes));
}

}  // namespace

std::string causes_of_failure(const History& history) {
  return Tally(history, std::vector<Role>(history.functions().size())).causes(std::nullopt);
}

std::string why_untested(const History& history, const Preparation& keys, const ModelRules& rules,
                         const CheckOptions& options, const AtFirst& at_first) {
  std::vector<Role> roles;
  for (const std::string& f : history.functions())
    roles.push_back(role_of(f, rules, options, keys.has_answered_changes()));
  Trial trial(history, keys, roles, at_first, is_own_model(rules.model));
  if (trial.shows_something()) return {};
  return "Nothing was tested: " + what_is_missing(history, roles, trial) + ".";
}

}  // namespace faultline
