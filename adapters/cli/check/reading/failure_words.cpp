#include "failure_words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <faultline/text.hpp>
#include <map>
#include <set>

#include "checker/consistency.hpp"
#include "checker/explain/recording.hpp"
#include "checker/prepare.hpp"
#include "history/base/refusals.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "suggestions.hpp"

namespace faultline::cli {
namespace {

bool mentions(const Value& word, std::initializer_list<std::string_view> parts) {
  const std::string text = mapped::squeezed(mapped::word_of(word));
  return std::ranges::any_of(parts, [&](std::string_view part) { return text.contains(part); });
}

// What names an error that has details too: the head of [:code "text"], or the start of "code: text".
std::string code_of(const Value& error) {
  if (error.is_list() && !error.as_list().empty()) return code_of(error.as_list()[0]);
  if (error.is_map()) {
    for (const auto& [name, member] : error.as_map()) {
      if (mapped::is_word(member) && mapped::is_listed(" type name code ", mapped::word_of(name)))
        return code_of(member);
    }
  }
  return std::string(error_code_in(mapped::word_of(error)));
}

bool says_plainly(const Value& word, StateRefusal refusal) {
  std::string code = mapped::squeezed(code_of(word));
  for (const std::string_view filler :
       {"exception", "error", "err", "queue", "stack", "buffer", "already", "the", "is"}) {
    if (code.starts_with(filler)) code.erase(0, filler.size());
    if (code.ends_with(filler)) code.resize(code.size() - filler.size());
  }
  switch (refusal) {
    case StateRefusal::empty: return code == "empty";
    case StateRefusal::full: return code == "full";
    case StateRefusal::held: return mapped::is_listed(" held lockheld locked ", code);
    case StateRefusal::mismatch:
      return mapped::is_listed(" preconditionfailed mismatch valuemismatch casmismatch ", code);
    default: return false;
  }
}

bool speaks_of_state(const Value& word) {
  return !mapped::missing_key_text(word).empty() ||
         mentions(word, {"empty", "exhausted", "nosuchelement", "full", "held", "locked", "taken", "mismatch", "compar",
                         "condition", "expected", "differ"});
}

// One number or another makes no other word.
std::string pattern_of(const Value& word) {
  if (word.is_list() && !word.as_list().empty() && mapped::is_word(word.as_list()[0]))
    return fmt::format("*{}*", word.as_list()[0].as_text());
  const std::string text = mapped::word_of(word);
  if (!text.contains(' ')) return text;
  std::string pattern;
  for (const char c : text) {
    const bool is_digit = c >= '0' && c <= '9';
    if (!is_digit || !pattern.ends_with('*')) pattern += is_digit ? '*' : c;
  }
  return pattern;
}

class FailureSurvey {
 public:
  FailureSurvey(const History& history, const mapped::Mapping& mapping, std::string_view model,
                const CheckOptions& options)
      : history_(history), mapping_(mapping) {
    const bool has_lock = model == "mutex" || model == "fenced-mutex";
    for (const std::string& f : history.functions()) {
      std::optional<StateRefusal>& refusal = refusals_.emplace_back();
      if (mapped::is_listed(" dequeue pop peek ", f)) refusal = StateRefusal::empty;
      if (mapped::is_listed(" enqueue push ", f) && options.capacity) refusal = StateRefusal::full;
      if (mapped::is_listed(" acquire try_acquire ", f) && has_lock) refusal = StateRefusal::held;
      if (mapped::is_listed(" cas cad ", f) && options.failed_cas == FailedCas::drop) refusal = StateRefusal::mismatch;
      if (mapped::is_listed(" delete remove ", f) && options.returns == Returns::ignored)
        refusal = StateRefusal::nothing_to_remove;
    }
  }

  std::vector<FailureWord> run() {
    if (std::ranges::none_of(refusals_, [](const auto& refusal) { return refusal.has_value(); })) return {};
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const Outcome outcome = history_.outcome(o);
      if (outcome == Outcome::fail || outcome == Outcome::info) look_at(o);
    }
    // No state refuses a write, so the errors of writes are about something else.
    std::erase_if(words_, [&](const FailureWord& word) {
      return !word.is_plain && !speaks_of_state(word.example) && errors_of_writes_.contains(word.example);
    });
    return std::move(words_);
  }

 private:
  void look_at(OperationIndex o) {
    const FunctionId f = history_.operation_function(o);
    const EventIndex completed = history_.completed(o);
    const Value &extra = history_.extra(completed), &error = extra.get("error");
    if (!refusals_[f]) {
      if (history_.functions()[f] == "write" || history_.functions()[f] == "put") errors_of_writes_.insert(error);
      return;
    }
    if (refusals_[f] == StateRefusal::mismatch && is_failed_precondition(error)) return;  // The model checks it.
    if (!mapped::is_blank(error)) return add(o, "", error);
    const Value& value = history_.value(completed);
    if (mapped::is_word(value) && !mapped::is_blank(value) && value != history_.value(history_.invoked(o))) {
      const mapped::Entry* source = mapping_.find(mapped::Role::result);
      if (source == nullptr) source = mapping_.find(mapped::Role::value);
      return add(o, source == nullptr ? "value" : source->path, value);
    }
    for (const char* name : {"reason", "exception", "message", "cause", "status", "code"}) {
      if (!extra.get(name).is_null() && speaks_of_state(extra.get(name))) return add(o, name, extra.get(name));
    }
  }

  void add(OperationIndex o, const std::string& path, const Value& word) {
    const auto [known, is_new] = known_.try_emplace({history_.operation_function(o), history_.outcome(o), word}, none);
    if (is_new) {
      if (std::optional<FailureWord> found = meaning_of(o, path, word)) {
        const auto [position, is_first] = positions_.try_emplace({found->entry(""), found->is_plain}, words_.size());
        if (is_first) words_.push_back(std::move(*found));
        known->second = position->second;
      }
    }
    if (known->second != none) words_[known->second].operations.push_back(o);
  }

  [[nodiscard]] std::optional<FailureWord> meaning_of(OperationIndex o, const std::string& path,
                                                      const Value& word) const {
    const FunctionId id = history_.operation_function(o);
    FailureWord found{history_.functions()[id], path, pattern_of(word), word, *refusals_[id]};
    if (found.refusal == StateRefusal::mismatch && !mapped::missing_key_text(word).empty())
      found.refusal = StateRefusal::missing_key;
    const bool has_failed = history_.outcome(o) == Outcome::fail;
    for (const mapped::Entry& entry : mapping_.entries) {
      const bool applies = entry.operation.empty() || entry.operation == found.f;
      if (!entry.is_given || !applies || !is_outcome(entry.role) || !mapped::matches(entry.word, word)) continue;
      if (!has_failed || (entry.role != mapped::Role::absent && entry.role != mapped::Role::mismatch))
        return std::nullopt;
      if (found.refusal == StateRefusal::mismatch) found.refusal = StateRefusal::missing_key;
      found.is_plain = true;
      return found;
    }
    // An acquire may give up for many reasons, and an unknown outcome is what any unknown error gets.
    const bool expects_refusals = has_failed && found.f != "acquire";
    found.is_plain = (expects_refusals && says_plainly(word, found.refusal)) ||
                     (has_failed && found.refusal == StateRefusal::held && is_failed_precondition(word));
    const bool is_suggested = says_plainly(word, found.refusal) || found.refusal == StateRefusal::missing_key ||
                              (!is_about_service(word) && (expects_refusals || speaks_of_state(word)));
    return found.is_plain || is_suggested ? std::optional(std::move(found)) : std::nullopt;
  }

  const History& history_;
  const mapped::Mapping& mapping_;
  std::vector<std::optional<StateRefusal>> refusals_;  // by function
  std::vector<FailureWord> words_;
  std::map<std::tuple<FunctionId, Outcome, Value>, std::size_t> known_;  // positions in words_, or none
  std::map<std::pair<std::string, bool>, std::size_t> positions_;
  std::set<Value> errors_of_writes_;
};

}  // namespace

void write_refusal(StateRefusal refusal, std::string_view model, Event& event) {
  if (refusal == StateRefusal::held) event.f = "try_acquire";
  if (refusal == StateRefusal::missing_key) {
    event.f = model == "kv" ? "get" : "read";
    event.value = {};
  }
  if (event.type == EventType::invoke) return;
  if (refusal == StateRefusal::mismatch) {
    event = event.with("error", "precondition-failed");
    event.type = EventType::fail;
    return;
  }
  event.type = EventType::ok;
  event.value = refusal == StateRefusal::empty || refusal == StateRefusal::missing_key ? Value() : Value(false);
}

std::string FailureWord::entry(std::string_view outcome) const {
  const std::string place = path.empty() ? "" : "." + mapped::quoted_word(path);
  const std::string start = pattern.size() > 200 ? pattern.substr(0, pattern.rfind(' ', 200)) + "*" : pattern;
  return fmt::format("{}.{}{}={}", f, outcome, place, mapped::quoted_word(start));
}

bool is_about_service(const Value& error) {
  // As in "queue unavailable: empty", the object can be unavailable while the service works.
  if (mentions(error, {"unavailable"}) && mentions(error, {"empty", "held", "lock", "mutex", "semaphore"}))
    return false;
  const bool is_status = mapped::usual_outcome(error) && !mentions(error, {"conflict"});
  const bool is_server_error = error.is_integer() && (error.as_integer() == 429 || error.as_integer() / 100 == 5);
  return proves_nothing(error) || is_status || is_server_error ||
         mentions(error, {"leader",   "primary",      "master",   "quorum",   "connect",  "econn",        "network",
                          "socket",   "unreachable",  "noroute",  "nohost",   "nonode",   "nodenotfound", "serverbusy",
                          "retry",    "tryagain",     "internal", "overload", "throttl",  "ratelimit",    "toomany",
                          "shutdown", "shuttingdown", "notready", "notsent",  "readonly", "disk",         "pool",
                          "resource", "response",     "abort",    "rollback", "deadlock", "serializ",     "transaction",
                          "unauth",   "denied"});
}

std::vector<FailureWord> failure_words(const History& history, const mapped::Mapping& mapping, std::string_view model,
                                       const CheckOptions& options) {
  const bool is_strict = options.consistency.empty() || options.consistency == consistency_levels[0];
  if (!is_strict || std::ranges::count(model_names(), model) == 0) return {};
  return FailureSurvey(history, mapping, model, options).run();
}

History with_refusals(const History& history, std::span<const FailureWord> words, std::string_view model) {
  std::vector<std::optional<StateRefusal>> refusals(history.operation_count());
  for (const FailureWord& word : words) {
    for (const OperationIndex o : word.operations) refusals[o] = word.refusal;
  }
  return edited(
      history, [&](OperationIndex o) { return refusals[o].has_value(); },
      [&](OperationIndex o, Event& event) { write_refusal(*refusals[o], model, event); });
}

}  // namespace faultline::cli
