// The readings under which a history that has passed may show a violation.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <faultline/text.hpp>
#include <map>
#include <set>

#include "check/fields_option.hpp"
#include "check/initial_by_key.hpp"
#include "checker/consistency.hpp"
#include "failure_words.hpp"
#include "history/base/phrases.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "history/txn/steps.hpp"
#include "suggestions.hpp"

namespace faultline::cli {
namespace {

OtherReadings operations_left_out(const CheckedFile& file) {
  if (const Remark* unchecked = file.remark("unchecked-operations"))
    return {{Error::bad_input(unchecked->text, "otherwise record them as [key value], like the other operations")}};
  return {};
}

OtherReadings missing_key_errors(const CheckedFile& file) {
  const Remark* errors = file.remark("missing-key-errors");
  if (errors == nullptr) return {};
  const auto found_no_key = [&file](OperationIndex o) {
    return file.history.outcome(o) != Outcome::ok && mapped::is_read(file.f(o)) &&
           (!mapped::missing_key_text(file.history.operation_extra(o, "error")).empty() ||
            mapped::missing_key_field(file.history, o) != nullptr);
  };
  return {{.question = Error::bad_input(
               errors->text + ", and then there is a violation",
               "pass that option, or the same with fail= instead of absent= if the error says nothing about the key"),
           .history = completed_as(file.history, EventType::ok, found_no_key)}};
}

// In Go's `value, ok := store.Get(key)`, false means that the key is missing. The file shows that its false means a
// failure if it records a missing key in another way, or if it marks plain writes in the same way.
OtherReadings false_reads(const CheckedFile& file) {
  const Remark* reads = file.remark("false-reads");
  if (reads == nullptr) return {};
  const auto failed_silently = [&file](OperationIndex o, std::string_view names) {
    return file.history.outcome(o) == Outcome::fail && file.history.operation_extra(o, "error").is_null() &&
           mapped::is_listed(names, file.f(o));
  };
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    const bool found_nothing = mapped::is_read(file.f(o)) && file.history.outcome(o) == Outcome::ok &&
                               file.history.value(file.history.completed(o)).is_null();
    if (found_nothing || failed_silently(o, " put write append ")) return {};
  }
  return {{.question = Error::bad_input(
               reads->text + ", and then there is a violation",
               "pass that option, or the same with fail= instead of absent= if these reads got no answer"),
           .history = completed_as(file.history, EventType::ok,
                                   [=](OperationIndex o) { return failed_silently(o, " read get "); })}};
}

OtherReading as_refusals(const CheckedFile& file, std::vector<FailureWord> words) {
  constexpr std::array meanings{"there was no element", "there was no room",   "the lock was held",
                                "it saw another value", "the key was missing", "there was nothing to remove"};
  const FailureWord& word = words.front();
  const OperationIndex first = word.operations.front();
  const bool is_absence = word.refusal == StateRefusal::empty || word.refusal == StateRefusal::missing_key;
  Error question = Error::at_line(
      file.history.line(file.history.completed(first)),
      fmt::format("there is a violation if the {} of this {} means that {}", clip(word.example.to_string(), 60), word.f,
                  meanings.at(static_cast<std::size_t>(word.refusal))),
      fmt::format("if so, pass {}; if it says nothing about the data, pass {}",
                  fields_with(file.asked, word.entry(is_absence ? "absent" : "mismatch")),
                  fields_with(file.asked, word.entry(to_string(file.history.outcome(first))))));
  return {.question = std::move(question), .history = [&file, words = std::move(words)] {
            return with_refusals(file.history, words, file.verdict.model);
          }};
}

// The clients of a run choose their errors by the rules of the protocol.
OtherReadings refusals_as_failures(const CheckedFile& file) {
  constexpr std::size_t most_parts = 8;
  if (file.loaded.is_of_run) return {};
  const auto words = failure_words(file.history, file.loaded.layout.mapping, file.verdict.model, file.options);
  if (words.empty()) return {};
  OtherReading all = as_refusals(file, words);
  for (std::size_t i = 0; words.size() > 1 && i < std::min(words.size(), most_parts); ++i)
    all.parts.push_back(as_refusals(file, {words[i]}));
  return {std::move(all)};
}

// An error that only reads have may be the file's word for "nothing there", if it has no other. Likewise, if no change
// has succeeded, an error that only changes have may be its word for success.
OtherReadings unknown_errors(const CheckedFile& file) {
  const mapped::Layout& layout = file.loaded.layout;
  struct Uses {
    std::size_t reads = 0, changes = 0;
    std::uint32_t first_line = 0;
  };
  std::map<Value, Uses> errors;
  bool shows_absence = layout.mapping.tells(mapped::Role::absent), shows_success = false;
  for (OperationIndex o = 0; layout.is_mapped && o < file.history.operation_count(); ++o) {
    const bool reads = mapped::may_find_nothing(file.f(o));
    if (file.history.outcome(o) == Outcome::ok) {
      shows_absence |= reads && mapped::is_blank(file.history.value(file.history.completed(o)));
      shows_success |= !reads;
    } else if (const Value& error = file.history.operation_extra(o, "error"); !mapped::is_blank(error)) {
      Uses& uses =
          errors.try_emplace(error, Uses{.first_line = file.history.line(file.history.invoked(o))}).first->second;
      ++(reads ? uses.reads : uses.changes);
    }
  }
  std::erase_if(errors, [&](const auto& error) {
    const auto decides = [&](const mapped::Entry& entry) {
      return entry.is_given && is_outcome(entry.role) && mapped::matches(entry.word, error.first);
    };
    const bool is_open = error.second.reads > 0 ? error.second.changes == 0 && !shows_absence : !shows_success;
    return !is_open || is_about_service(error.first) || mapped::usual_outcome(error.first) ||
           std::ranges::any_of(layout.mapping.entries, decides);
  });
  if (errors.empty()) return {};
  const auto is_in_doubt = [&file, errors](OperationIndex o) {
    const bool may_have_succeeded = file.history.outcome(o) == Outcome::info ||
                                    (file.history.outcome(o) == Outcome::fail && mapped::may_find_nothing(file.f(o)));
    return may_have_succeeded && errors.contains(file.history.operation_extra(o, "error"));
  };
  const auto& [error, uses] =
      *std::ranges::max_element(errors, {}, [](const auto& one) { return one.second.reads + one.second.changes; });
  const std::string word = mapped::quoted_word(clip(mapped::word_of(error), 200));
  return {{.question = Error::at_line(
               uses.first_line,
               fmt::format("there is a violation if errors such as {} mean {}", clip(error.to_string(), 60),
                           uses.reads > 0 ? "that nothing was there" : "success"),
               fmt::format("if so, pass {}; if not, pass {}",
                           fields_with(file.asked, (uses.reads > 0 ? "absent=" : "ok=") + word),
                           fields_with(file.asked, "info=" + word))),
           .history = completed_as(file.history, EventType::ok, is_in_doubt)}};
}

// The models take a read of "" for one of a missing key, unless somebody stores that. A flag may say otherwise, and so
// do other reads that return nil.
OtherReadings blanks_that_nobody_wrote(const CheckedFile& file) {
  const Remark* flagged = file.remark("found-blanks");
  if (file.asked.initial.is_given() || !is_register_model(file.verdict.model)) return {};
  if (flagged == nullptr &&
      (file.verdict.model != "kv" || file.loaded.is_of_run || file.loaded.layout.mapping.tells(mapped::Role::absent)))
    return {};
  EventIndex read_of_blank = none, read_of_nil = none;
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    if (mapped::is_read(file.f(o))) {
      const EventIndex completed = file.history.completed(o);
      if (file.history.outcome(o) != Outcome::ok || !mapped::is_blank(file.history.value(completed))) continue;
      EventIndex& first = file.history.value(completed).is_null() ? read_of_nil : read_of_blank;
      first = std::min(first, completed);
    } else {
      const Value& argument = file.history.value(file.history.invoked(o));
      if (mapped::is_blank(argument.is_pair() ? argument.as_list()[1] : argument) &&
          mapped::is_listed(" put write append cas swap ", file.f(o)))
        return {};
    }
  }
  if (flagged != nullptr) {
    return {{Error::bad_input(flagged->text + "; nobody wrote an empty value, so that would be a violation",
                              "if the flag means something else, pass " + fields_with(file.asked, "ignore=FLAG"))}};
  }
  if (read_of_blank == none || read_of_nil == none) return {};
  return {{Error::at_line(
      file.history.line(read_of_blank),
      fmt::format("this get returned an empty text that nobody wrote, and a missing key reads as nil in line {}",
                  file.history.line(read_of_nil)),
      "if both stand for a missing key, pass " + fields_with(file.asked, R"(absent="")"))}};
}

OtherReadings previous_values(const CheckedFile& file) {
  const History& history = file.history;
  for (OperationIndex o = 0; file.options.returns == Returns::previous && o < history.operation_count(); ++o) {
    const std::string& f = file.f(o);
    if (history.outcome(o) != Outcome::ok || (f != "delete" && f != "append")) continue;
    const Value& answer = history.value(history.completed(o));
    if (mapped::is_blank(answer) || mapped::usual_outcome(answer) || answer == history.value(history.invoked(o)))
      continue;
    return {{Error::at_line(
        history.line(history.completed(o)),
        fmt::format("--returns previous cannot check the answer {} to this {}", clip(answer.to_string(), 60), f),
        fmt::format("{}, or leave these answers out with {}",
                    f == "delete" ? "record it as a swap with nil" : "use --model-program",
                    fields_with(file.asked, f + ".result=-")))}};
  }
  return {};
}

// An add may answer with the total before it or after it. Either way, a read that ran beside it could have seen that.
OtherReadings answered_totals(const CheckedFile& file) {
  const bool is_strict = file.options.consistency.empty() || file.options.consistency == consistency_levels[0];
  if (!is_strict || file.verdict.model != "counter") return {};
  const History& history = file.history;
  const auto has_answer = [&file, &history](OperationIndex o) {
    if (o == none || history.outcome(o) != Outcome::ok || file.f(o) == "read") return false;
    const Value& amount = history.value(history.invoked(o));
    const Value& answer = history.value(history.completed(o));
    return answer.is_integer() && answer != amount && (!amount.is_null() || file.f(o) != "add");
  };
  std::set<Value> answers;
  std::set<std::string> entries;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (!has_answer(o)) continue;
    if (answers.size() < 2) answers.insert(history.value(history.completed(o)));
    entries.insert(file.f(o) + ".result=-");
  }
  if (answers.size() < 2) return {};  // An answer that never changes is a status.
  const auto with_reads = [&history, has_answer] {
    Copier copy(history);
    std::map<Process, Process> readers;
    for (EventIndex i = 0; i < history.size(); ++i) {
      copy.copy(i);
      if (!has_answer(history.operation_of(i))) continue;
      Event read = history.event(i);
      if (!readers.contains(read.process)) readers.emplace(read.process, copy.new_process());
      read.process = readers.at(read.process);
      read.f = "read";
      copy.add(std::move(read));
    }
    return copy.take();
  };
  return {{.question = Error::bad_input(
               "the reads are linearizable, but a change was answered with a total that the counter never had then",
               fmt::format("if the answers are the new totals, pass --model counter-with-total, and for the old ones "
                           "also --returns "
                           "previous; if they are no totals, pass {}",
                           fields_with(file.asked, join({entries.begin(), entries.end()}, ",")))),
           .history = with_reads}};
}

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

// Recorders that leave out what is empty leave out the reads that found nothing.
OtherReadings unanswered_reads(const CheckedFile& file) {
  const History& history = file.history;
  const bool has_steps = file.verdict.model == transactions_model || file.verdict.model == "multi-register";
  if (!has_steps || file.options.nil_read == NilRead::unknown) return {};
  std::vector<OperationIndex> short_replies;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const bool asks = file.verdict.model == transactions_model || file.f(o) == "read";
    if (asks && history.outcome(o) == Outcome::ok && !answers_every_read(history, o)) short_replies.push_back(o);
  }
  if (short_replies.empty()) return {};
  const auto add_nil_reads = [&history](OperationIndex o, Event& event) {
    if (event.type != EventType::ok) return;
    std::vector<Value> missing, steps;
    std::ranges::set_difference(keys_read(history.copy_of_value(history.invoked(o))), keys_read(event.value),
                                std::back_inserter(missing));
    if (event.value.is_map()) {
      std::vector<Value::Entry> entries(event.value.as_map().begin(), event.value.as_map().end());
      for (const Value& key : missing) entries.emplace_back(key, Value());
      event.value = Value::map(std::move(entries));
      return;
    }
    steps.reserve(missing.size());
    for (const Value& key : missing) steps.push_back(Value::list({Value::keyword("r"), key, Value()}));
    if (event.value.is_list()) std::ranges::copy(event.value.as_list(), std::back_inserter(steps));
    event.value = Value::list(std::move(steps));
  };
  return {{.question = Error::at_line(
               history.line(history.completed(short_replies.front())),
               "this reply lacks a read of its invocation, and there is a violation if unanswered reads found nothing",
               "record each read in the completion, with nil if it found nothing; to leave such reads unchecked, pass "
               "--nil-read unknown"),
           .history = [&history, short_replies, add_nil_reads] {
             return edited(
                 history, [&](OperationIndex o) { return std::ranges::binary_search(short_replies, o); },
                 add_nil_reads);
           }}};
}

// Events with the standard names may have this flag too, and no mapping reads it there.
OtherReadings unfound_reads(const CheckedFile& file) {
  if (file.loaded.is_of_run || !is_register_model(file.verdict.model)) return {};
  const auto is_unfound = [&file](OperationIndex o) {
    const EventIndex completed = file.history.completed(o);
    return completed != none && !file.history.extra(completed).is_null() &&
           file.history.extra(completed).get("found") == Value(false) && file.history.outcome(o) == Outcome::ok &&
           mapped::is_read(file.f(o)) && !file.history.value(completed).is_null();
  };
  for (OperationIndex o = 0; o < file.history.operation_count(); ++o) {
    if (!is_unfound(o)) continue;
    return {{.question = Error::at_line(
                 file.history.line(file.history.completed(o)),
                 "there is a violation if found=false means that this read found no key",
                 fmt::format("if so, pass {}; if not, pass {}", fields_with(file.asked, "absent.found=false"),
                             fields_with(file.asked, "ignore=found"))),
             .history = completed_as(file.history, EventType::ok, is_unfound)}};
  }
  return {};
}

}  // namespace

OtherReadings readings_against_pass(const CheckedFile& file) {
  OtherReadings all;
  for (const auto suggest :
       {operations_left_out, missing_key_errors, false_reads, refusals_as_failures, unknown_errors, unfound_reads,
        blanks_that_nobody_wrote, previous_values, answered_totals, unanswered_reads})
    std::ranges::move(suggest(file), std::back_inserter(all));
  return all;
}

}  // namespace faultline::cli
