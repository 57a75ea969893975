#include "other_readings.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "adapters/run/model_program/process.hpp"
#include "check/fields_option.hpp"
#include "checker/hinges.hpp"
#include "checker/verdict_worth.hpp"
#include "guesses.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "suggestions.hpp"

namespace faultline::cli {

CheckedFile::CheckedFile(const Loaded& file, const Verdict& reached, const Request& given, const Limits& limits)
    : loaded(file),
      history(file.read.history),
      verdict(reached),
      asked(given),
      options(recheck_options(given, limits)) {}

const Remark* CheckedFile::remark(std::string_view kind) const {
  const auto found = std::ranges::find(loaded.read.remarks, kind, &Remark::kind);
  return found == loaded.read.remarks.end() ? nullptr : &*found;
}

VerdictKind CheckedFile::verdict_on(const History& other) const {
  if (!asked.model_program.is_given()) return check_briefly(other, verdict.model, options, verdict.cost.configurations);
  const auto checked = model::check(asked.model_program(), other, options, false);
  return checked ? searched(checked.value().verdict) : VerdictKind::unknown;
}

namespace {

// Unknown if the reading could not be decided within the limits.
VerdictKind verdict_under(const CheckedFile& file, const OtherReading& reading) {
  const bool has_passed = file.verdict.kind == VerdictKind::valid;
  if (!reading.history) return has_passed ? VerdictKind::invalid : VerdictKind::valid;
  // Only a built-in model says what the words of such a reading mean.
  const std::optional<History> other = file.asked.model_program.is_given() ? std::nullopt : reading.history();
  if (!other) return file.verdict.kind;
  if (!has_passed) return file.verdict_on(*other) == VerdictKind::valid ? VerdictKind::valid : VerdictKind::invalid;
  // A pass must hold under the reading, so this check gets all the time that is left.
  const auto checked = check(*other, file.verdict.model, file.options);
  return checked ? searched(checked.value()) : VerdictKind::valid;
}

Result<std::string> first_that_overturns(const CheckedFile& file, const OtherReadings& readings) {
  for (const OtherReading& reading : readings) {
    const VerdictKind kind = verdict_under(file, reading);
    if (kind == file.verdict.kind || interrupts() > 0) continue;
    if (!reading.note.empty()) return reading.note;
    if (auto narrower = first_that_overturns(file, reading.parts); !narrower) return narrower;
    Error question = reading.question;
    if (kind == VerdictKind::unknown) question.remedy += "\n  that reading was neither refuted nor confirmed";
    return question;
  }
  return std::string();
}

// Any verdict may be wrong without these operations.
std::optional<Error> client_taken_for_nemesis(const CheckedFile& file) {
  if (file.loaded.is_of_run) return std::nullopt;
  for (const EventIndex note : file.history.notes()) {
    const std::string& f = file.history.functions()[file.history.function(note)];
    if (file.history.type(note) != EventType::invoke) continue;
    if (!mapped::is_listed(
            " read get write put append cas txn enqueue dequeue push pop inc dec contains acquire release transfer ",
            f))
      continue;
    return Error::at_line(file.history.line(note),
                          fmt::format("process -1 is the nemesis, so this {} would not be checked", f),
                          "give that client another number or a name, or record a note as info");
  }
  return std::nullopt;
}

}  // namespace

Result<std::string> question_reading(const Loaded& loaded, const Verdict& verdict, const Request& asked,
                                     const Limits& limits) {
  const CheckedFile file(loaded, verdict, asked, limits);
  if (auto refusal = client_taken_for_nemesis(file)) return std::move(*refusal);
  auto hint = first_that_overturns(
      file, verdict.kind == VerdictKind::invalid ? readings_against_violation(file) : OtherReadings());
  if (!hint) return hint;
  if (auto guessed = refuse_guesses(file); !guessed || !guessed.value().empty()) return guessed;
  if (untested(verdict) && file.remark("false-answers") != nullptr) {
    return Error::bad_input(
        "no change succeeded if the answer false means that a cas was refused, so nothing was tested",
        "if it means something else, such as no error, pass " + fields_with(asked, "cas.result=-"));
  }
  if (verdict.kind != VerdictKind::valid) return hint;
  if (auto sure = first_that_overturns(file, readings_against_pass(file)); !sure) return sure;
  return first_that_overturns(file, readings_of_versions(file));
}

}  // namespace faultline::cli
