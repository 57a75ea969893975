#include "unchecked.hpp"

#include <fmt/format.h>

#include <map>
#include <set>

#include "checker/cumulative/cumulative.hpp"
#include "checker/prepare.hpp"
#include "checker/weak/updates.hpp"
#include "failure_words.hpp"
#include "history/read/mapping/vocabulary.hpp"

namespace faultline::cli {
namespace {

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

struct DroppedAnswers {
  std::size_t nil_reads = 0, refusals = 0, failed_reads = 0;
  bool has_unserved_cas = false;
  std::map<std::string, std::size_t> failures;  // by the name of an operation that may find nothing, or no room
};

// A failure with a word has been checked as a refusal, if `checks_words` and the word suggests one.
DroppedAnswers count_dropped(const History& history, const CheckOptions& options, bool is_strict, bool checks_words) {
  DroppedAnswers dropped;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Outcome outcome = history.outcome(o);
    if (outcome != Outcome::fail && (outcome != Outcome::ok || options.nil_read == NilRead::value)) continue;
    const std::string& f = history.functions()[history.operation_function(o)];
    const EventIndex completed = history.completed(o);
    if (outcome == Outcome::ok) {
      if (mapped::is_read(f) && history.value(completed).is_null()) ++dropped.nil_reads;
      continue;
    }
    const Value& error = history.extra(completed).get("error");
    // value() would keep each of them unpacked.
    const Value value = history.copy_of_value(completed);
    const bool has_word =
        !error.is_null() || (mapped::is_word(value) && value != history.copy_of_value(history.invoked(o)));
    if (mapped::is_read(f)) {
      ++dropped.failed_reads;
    } else if (f == "cas" || f == "cad") {
      if (is_strict && (options.failed_cas == FailedCas::observe || is_failed_precondition(error))) continue;
      // Such a cas has compared nothing. --failed-cas observe would take it for a mismatch, and raise a false alarm.
      const bool is_unserved = has_word && is_about_service(error) && !mapped::usual_outcome(error);
      dropped.has_unserved_cas |= is_unserved;
      if (!is_unserved && !(has_word && checks_words && !mapped::usual_outcome(error))) ++dropped.refusals;
    } else if (checks_words &&
               (mapped::may_answer_false(f) || mapped::is_listed(" dequeue pop peek try_acquire ", f))) {
      const bool needs_capacity = (f == "enqueue" || f == "push") && !options.capacity;
      if (!has_word || (needs_capacity && !is_about_service(error))) ++dropped.failures[f];
    }
  }
  return dropped;
}

std::string unchecked_refusals(const std::string& f, std::size_t count, const CheckOptions& options) {
  const bool inserts = f == "enqueue" || f == "push";
  const char* const state = inserts ? "the queue was full" : "nothing was there";
  const bool finds_nothing = mapped::may_find_nothing(f);
  return fmt::format("whether {} when {} failed ({}); if that is what fail means, pass {}--fields {}.{}=fail",
                     f == "try_acquire" ? "the lock was held" : state, f, count,
                     inserts && !options.capacity ? "--capacity N and " : "", f, finds_nothing ? "absent" : "mismatch");
}

// The elements about which a level that ignores the order of updates cannot say whether they should be there.
std::size_t count_added_and_removed(const History& history, std::string_view model, const CheckOptions& options) {
  const auto updates = weak::Updates::of(history, model, options);
  if (!updates) return 0;
  std::size_t count = 0;
  for (const weak::Updates::Object& object : updates.value().objects) {
    std::set<Value> added, removed;
    for (const weak::Updates::Update& update : object.updates) {
      if (!update.is_undone) (update.removes ? removed : added).insert(update.value);
    }
    count +=
        static_cast<std::size_t>(std::ranges::count_if(removed, [&](const Value& one) { return added.contains(one); }));
  }
  return count;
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
      "no-clients initial-writes ";
  constexpr std::string_view unchecked =
      " unread-fields dropped-answers found-blanks skipped-operations ignored-errors false-reads missing-key-errors "
      "unanswered-reads client-notes unread-events unread-answers ";
  constexpr std::string_view rewritings =
      " versions independent operations-without-key drains ordered-by-time final-polls final-reads no-invocations "
      "plain-words ";
  const bool splits_client =
      !options.consistency.empty() && mapped::is_listed(" overlapping-client equal-times ", remark.kind);
  if (splits_client || mapped::is_listed(unchecked, remark.kind)) return RemarkWeight::unchecked;
  if (mapped::is_listed(rewritings, remark.kind)) return RemarkWeight::rewriting;
  return mapped::is_listed(harmless, remark.kind) ? RemarkWeight::harmless : RemarkWeight::assumption;
}

}  // namespace

std::vector<std::string> unchecked_parts(const Loaded& loaded, const Verdict& verdict, const CheckOptions& options) {
  const ReadResult& read = loaded.read;
  std::vector<std::string> parts;
  const auto add = [&](std::size_t count, const char* what, const char* remedy) {
    if (count > 0) parts.push_back(fmt::format("{} ({}){}", what, count, remedy));
  };
  const bool is_strict = !verdict.consistency || options.consistency.empty();
  const bool is_by_model =
      !verdict.consistency && !verdict.isolation && !verdict.mvcc && verdict.model != program_model;
  const DroppedAnswers dropped = count_dropped(read.history, options, is_strict, is_by_model && !loaded.is_of_run);
  add(dropped.nil_reads, "reads of nil, which match any value", "; --nil-read value checks them");
  add(dropped.refusals, "whether a cas that failed had seen another value",
      options.consistency.empty() && !dropped.has_unserved_cas
          ? "; if that is why they failed, pass --failed-cas observe"
          : "");
  for (const auto& [f, count] : dropped.failures) parts.push_back(unchecked_refusals(f, count, options));
  if (verdict.model.starts_with("bank") && options.initial.is_null())
    parts.emplace_back("the total of the accounts, which is taken from the first read; --initial gives it");
  if (verdict.model == "set-full") add(count_late_additions(read.history), "additions that no read began after", "");
  const bool only_converges = verdict.consistency && verdict.consistency->asked == "eventual";
  if (only_converges && std::ranges::count(read.history.functions(), "remove") > 0) {
    add(count_added_and_removed(read.history, verdict.model, options),
        "whether elements that were both added and removed belong in the final reads",
        "; --model set, without --consistency, checks that");
  }
  if (std::ranges::count(read.remarks, "mapping", &Remark::kind) > 0)
    add(dropped.failed_reads, "reads that failed", "; if their key was missing, add absent=WORD to --fields");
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
