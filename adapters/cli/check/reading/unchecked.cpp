#include "unchecked.hpp"

#include <fmt/format.h>

#include <map>
#include <set>

#include "adapters/platform/spelling.hpp"
#include "checker/cumulative/cumulative.hpp"
#include "checker/explain/recording.hpp"
#include "checker/prepare.hpp"
#include "history/base/lower_case.hpp"
#include "history/causes/log_text.hpp"
#include "history/mapping/mapping.hpp"
#include "history/mapping/vocabulary.hpp"
#include "history/txn/steps.hpp"
#include "nil_reads.hpp"

namespace faultline::cli {
namespace {

// The keys that the steps of a transaction read, or that a read of several keys names.
std::vector<Value> keys_read(const Value& steps) {
  std::vector<Value> keys;
  for (const Value& step : steps.is_list() ? steps.as_list() : std::span<const Value>()) {
    const bool has_key = step.is_list() && step.as_list().size() > 1;
    if (has_key && mapped::is_listed(" r read ", mapped::word_of(step.as_list()[0]))) keys.push_back(step.as_list()[1]);
  }
  for (const auto& [key, value] : steps.is_map() ? steps.as_map() : std::span<const Value::Entry>())
    keys.push_back(key);
  std::ranges::sort(keys);
  return keys;
}

bool answers_every_read(const History& history, OperationIndex o) {
  // The usual case is decided without unpacking.
  std::string_view asked = history.packed(history.invoked(o)), answered = history.packed(history.completed(o));
  while (!asked.empty() && !answered.empty()) {
    const txn::Step question = txn::take_step(asked), answer = txn::take_step(answered);
    if (question.kind != answer.kind || question.key != answer.key) break;
    if (asked.empty()) return true;
  }
  return std::ranges::includes(keys_read(history.copy_of_value(history.completed(o))),
                               keys_read(history.copy_of_value(history.invoked(o))));
}

// The model kv has one state for a missing key and an empty text. These answers would tell them apart.
std::size_t count_empty_texts(const History& history) {
  const Value empty("");
  std::size_t count = 0;
  std::set<std::uint32_t> emptied_keys;
  for (EventIndex i = 0; i < history.size(); ++i) {
    if (history.process(i) < 0) continue;
    const std::string& f = history.functions()[history.function(i)];
    const Value& value = history.value(i);
    if (history.type(i) == EventType::invoke) {
      const bool is_cas = f == "cas" && value.is_pair();
      if (is_cas ? value.as_list()[1] == empty : value == empty && (f == "put" || f == "write"))
        emptied_keys.insert(history.key_id(i));
      if (is_cas && value.as_list()[0] == empty) ++count;
    } else if (history.type(i) == EventType::ok && mapped::is_read(f)) {
      if (value == empty || (value.is_null() && emptied_keys.contains(history.key_id(i)))) ++count;
    }
  }
  return count;
}

// The first answer with a lower number in this field than an answer about its key that had arrived before it was asked.
std::optional<std::string> falling_version(const History& history, std::string_view field) {
  struct Answer {
    std::int64_t version = INT64_MIN;
    std::uint32_t line = 0;
  };
  std::map<std::uint32_t, Answer> highest;         // by key
  std::map<OperationIndex, Answer> at_invocation;  // of the operations in flight
  for (EventIndex i = 0; i < history.size(); ++i) {
    const OperationIndex o = history.operation_of(i);
    if (o == none || history.outcome(o) != Outcome::ok) continue;
    const Value& version = history.operation_extra(o, field);
    if (!version.is_integer()) continue;
    Answer& of_key = highest[history.key_id(i)];
    if (history.type(i) == EventType::invoke) {
      at_invocation[o] = of_key;
      continue;
    }
    const Answer earlier = at_invocation.extract(o).mapped();
    const bool found_no_key = history.value(i).is_null() && mapped::is_read(history.functions()[history.function(i)]);
    if (version.as_integer() < earlier.version && !found_no_key) {
      return fmt::format("the {} in answers, which goes back from {} (line {}) to {} (line {})", field, earlier.version,
                         earlier.line, version.as_integer(), history.line(i));
    }
    if (version.as_integer() > of_key.version) of_key = {version.as_integer(), history.line(i)};
  }
  return std::nullopt;
}

// The acknowledged additions that no read began after.
std::size_t count_late_additions(const History& history) {
  std::map<std::uint32_t, EventIndex> last_read;  // by key
  std::size_t count = 0;
  for (auto o = static_cast<OperationIndex>(history.operation_count()); o-- > 0;) {
    if (history.outcome(o) != Outcome::ok) continue;
    const std::uint32_t key = history.operation_key_id(o);
    if (history.functions()[history.operation_function(o)] == "read") {
      last_read.try_emplace(key, history.invoked(o));
    } else if (!last_read.contains(key) || last_read.at(key) < history.completed(o)) {
      ++count;
    }
  }
  return count;
}

// Such a cas has compared nothing. --failed-cas observe would take it for a mismatch, and raise a false alarm.
bool was_not_served(const Value& error) {
  const std::string text = lower_case(error.to_string());
  return proves_nothing(error) || causes::has_any(text, {"connect", "econn", "unreachable", "unavailable", "leader"});
}

struct DroppedAnswers {
  std::size_t nil_reads = 0, refusals = 0, short_replies = 0, found_flags = 0, failed_reads = 0;
  std::set<std::string_view> version_fields;
  bool has_unserved_cas = false;
};

DroppedAnswers count_dropped(const History& history, const Verdict& verdict, const CheckOptions& options) {
  DroppedAnswers dropped;
  const bool has_transactions = verdict.model == transactions_model;
  const bool checks_refusals = !verdict.consistency || options.consistency.empty();
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const std::string& f = history.functions()[history.operation_function(o)];
    const EventIndex completed = history.completed(o);
    if (history.outcome(o) == Outcome::fail && (f == "cas" || f == "cad")) {
      const Value& error = history.extra(completed).get("error");
      const bool is_checked =
          checks_refusals && (options.failed_cas == FailedCas::observe || is_failed_precondition(error));
      const bool is_unserved = !is_checked && was_not_served(error);
      dropped.has_unserved_cas |= is_unserved;
      if (!is_checked && !is_unserved) ++dropped.refusals;
    }
    if (history.outcome(o) == Outcome::fail && mapped::is_read(f)) ++dropped.failed_reads;
    if (history.outcome(o) != Outcome::ok) continue;
    if ((has_transactions || (verdict.model == "multi-register" && f == "read")) && !answers_every_read(history, o))
      ++dropped.short_replies;
    if (has_transactions) continue;
    if (!history.extra(completed).is_null() || !history.extra(history.invoked(o)).is_null()) {
      for (const std::string_view field : {"version", "revision", "mod_revision"}) {
        if (history.operation_extra(o, field).is_integer()) dropped.version_fields.insert(field);
      }
    }
    if (options.nil_read == NilRead::unknown && mapped::is_read(f) && history.value(completed).is_null())
      ++dropped.nil_reads;
    if (history.extra(completed).get("found").is_boolean()) ++dropped.found_flags;
  }
  return dropped;
}

// "Empty", "full" and "not found", if the file records them as failures. There is one part for each operation.
std::vector<std::string> failed_refusals(const History& history, const CheckOptions& options) {
  struct Failures {
    std::size_t count = 0;
    Value first_error;
  };
  std::map<std::string, Failures> by_function;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) != Outcome::fail) continue;
    const std::string& f = history.functions()[history.operation_function(o)];
    if (!mapped::may_answer_false(f) && !mapped::is_listed(" dequeue pop peek ", f)) continue;
    const Value& error = history.extra(history.completed(o)).get("error");
    if (!was_not_served(error)) ++by_function.try_emplace(f, Failures{.first_error = error}).first->second.count;
  }
  std::vector<std::string> parts;
  for (const auto& [f, failures] : by_function) {
    const bool inserts = f == "enqueue" || f == "push";
    const std::string word =
        failures.first_error.is_null() ? "fail" : mapped::quoted_word(clip(mapped::word_of(failures.first_error), 80));
    parts.push_back(
        fmt::format("whether {} when {} failed ({}); if that is what {} means, pass {}--fields {}",
                    inserts ? "the queue was full" : "nothing was there", f, failures.count, word,
                    inserts && !options.capacity ? "--capacity N and " : "",
                    shell_word(fmt::format("{}.{}={}", f, mapped::may_answer_false(f) ? "mismatch" : "absent", word))));
  }
  return parts;
}

// The elements about which a level that ignores the order of updates cannot say whether they should be there.
std::size_t count_added_and_removed(const History& history) {
  std::set<std::pair<std::uint32_t, Value>> added, removed;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const std::string& f = history.functions()[history.operation_function(o)];
    if (history.outcome(o) == Outcome::fail || f == "read") continue;
    (f == "remove" ? removed : added).emplace(history.operation_key_id(o), history.value(history.invoked(o)));
  }
  return static_cast<std::size_t>(std::ranges::count_if(removed, [&](const auto& one) { return added.contains(one); }));
}

enum class RemarkWeight : std::uint8_t {
  harmless,    // It cannot change a verdict.
  assumption,  // A pass rests on it.
  unchecked,   // A pass does not cover it.
  rewriting,   // Any verdict rests on it.
};

// A kind that is not listed is an assumption, so that no new remark can stay out of a result unnoticed.
RemarkWeight weight_of(const Remark& remark, const CheckOptions& options) {
  constexpr std::string_view harmless =
      " byte-order-mark utf-16 colours comments metadata renumbered negative-time other-loggers other-messages mapping "
      "no-clients nil-reads initial-writes ";
  constexpr std::string_view unchecked =
      " unread-fields dropped-answers found-blanks skipped-operations ignored-errors false-reads missing-key-errors "
      "unanswered-reads client-notes unread-events unread-answers ";
  constexpr std::string_view rewritings =
      " versions independent operations-without-key drains ordered-by-time final-polls final-reads no-invocations ";
  const bool splits_client =
      !options.consistency.empty() && mapped::is_listed(" overlapping-client equal-times ", remark.kind);
  if (splits_client || mapped::is_listed(unchecked, remark.kind)) return RemarkWeight::unchecked;
  if (mapped::is_listed(rewritings, remark.kind)) return RemarkWeight::rewriting;
  return mapped::is_listed(harmless, remark.kind) ? RemarkWeight::harmless : RemarkWeight::assumption;
}

}  // namespace

std::vector<std::string> unchecked_parts(const ReadResult& read, const Verdict& verdict, const CheckOptions& options) {
  std::vector<std::string> parts;
  const auto add = [&](std::size_t count, const char* what, const char* remedy) {
    if (count > 0) parts.push_back(fmt::format("{} ({}){}", what, count, remedy));
  };
  const DroppedAnswers dropped = count_dropped(read.history, verdict, options);
  add(dropped.nil_reads, "reads of nil, which match any value",
      refuses_nil_reads(verdict.model, options) ? "" : "; --nil-read value checks them");
  add(dropped.refusals, "whether a cas that failed had seen another value",
      options.consistency.empty() && !dropped.has_unserved_cas
          ? "; if that is why they failed, pass --failed-cas observe"
          : "");
  const bool is_by_model =
      !verdict.consistency && !verdict.isolation && !verdict.mvcc && verdict.model != program_model;
  if (is_by_model && !is_of_live_run(read.history))
    std::ranges::copy(failed_refusals(read.history, options), std::back_inserter(parts));
  add(dropped.short_replies, "unanswered reads of transactions whose reply lacks steps or is about another key", "");
  if (verdict.model == "set-full") add(count_late_additions(read.history), "additions that no read began after", "");
  const bool only_converges = verdict.consistency && verdict.consistency->asked == "eventual";
  if (only_converges && std::ranges::count(read.history.functions(), "remove") > 0) {
    add(count_added_and_removed(read.history),
        "whether elements that were both added and removed belong in the final reads",
        "; --model set, without --consistency, checks that");
  }
  if (verdict.model == "kv")
    add(count_empty_texts(read.history), "whether a key was missing or held an empty text",
        "; as read and write, the model cas-register tells them apart");
  for (const std::string_view field : dropped.version_fields) {
    if (verdict.model == mvcc_model || (verdict.model == "versioned-kv" && field == "version")) continue;
    if (auto falling = falling_version(read.history, field)) parts.push_back(std::move(*falling));
  }
  if (std::ranges::count(read.remarks, "mapping", &Remark::kind) > 0)
    add(dropped.failed_reads, "reads that failed", "; if their key was missing, add absent=WORD to --fields");
  add(dropped.found_flags, "the field found", "; for reads, pass --fields absent.found=false");
  for (const Remark& remark : read.remarks) {
    if (weight_of(remark, options) != RemarkWeight::unchecked) continue;
    std::string& text = parts.emplace_back(remark.text);
    for (const std::string_view repetition :
         {" that are not checked", ", which are not checked", ", and is not checked"}) {
      if (const std::size_t at = text.find(repetition); at != std::string::npos) text.erase(at, repetition.size());
    }
  }
  return parts;
}

std::vector<std::string> remarks_on_reading(const ReadResult& read, const Verdict& verdict,
                                            const CheckOptions& options) {
  std::vector<std::string> texts;
  for (const Remark& remark : read.remarks) {
    const RemarkWeight weight = weight_of(remark, options);
    const bool qualifies_pass = weight == RemarkWeight::assumption && verdict.kind == VerdictKind::valid;
    if (weight == RemarkWeight::rewriting || qualifies_pass) texts.push_back(remark.text);
  }
  return texts;
}

}  // namespace faultline::cli
