#include "guesses.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

#include "check/fields_option.hpp"
#include "checker/consistency.hpp"
#include "checker/cumulative/cumulative.hpp"
#include "checker/explain/recording.hpp"
#include "checker/program/property_result.hpp"
#include "checker/verdict_worth.hpp"
#include "failure_words.hpp"
#include "history/base/phrases.hpp"
#include "history/read/mapping/vocabulary.hpp"
#include "history/read/rewriting/copier.hpp"
#include "proposal.hpp"

namespace faultline::cli {
namespace {

// Another way to read the fields of the file.
struct FieldReading {
  std::vector<OutcomeWord> words = {};  // Their operations have the word's outcome.
  Places places = {};                   // Only the key is used.
  EventIndex end = none;                // Only the history up to this event is checked.
};

History read_otherwise(const FileFields& unread, const FieldReading& reading) {
  const History& history = unread.history();
  std::vector<mapped::Role> outcomes(history.operation_count(), mapped::Role::ok);
  for (const OutcomeWord& word : reading.words) {
    for (const OperationIndex o : word.operations) {
      if (outcomes[o] != mapped::Role::info) outcomes[o] = word.outcome;
    }
  }
  Copier copy(history);
  for (EventIndex i = 0; i < history.size(); ++i) {
    const OperationIndex o = history.operation_of(i);
    // An operation in flight at the end may have happened, unless it failed later.
    const bool is_late = i > reading.end;
    if (is_late && (o == none || history.invoked(o) > reading.end || history.type(i) != EventType::fail)) continue;
    if (o == none || (reading.places.key.empty() && outcomes[o] == mapped::Role::ok && !is_late)) {
      copy.copy(i);
      continue;
    }
    Event event = history.event(i);
    if (is_late) event.extra = {};
    event.key = reading.places.key_of(unread, o);
    if (event.type != EventType::invoke) {
      if (outcomes[o] == mapped::Role::absent) event.value = {};
      if (outcomes[o] == mapped::Role::info) event.type = EventType::info;
      if (outcomes[o] == mapped::Role::fail) event.type = EventType::fail;
      if (outcomes[o] == mapped::Role::mismatch) write_refusal(StateRefusal::mismatch, {}, event);
    }
    copy.add(std::move(event));
  }
  return copy.take();
}

// Numbered events with the standard names come from Jepsen or Faultline, whose further fields are remarks.
bool names_every_field(const FileFields& unread) {
  const mapped::Layout& layout = unread.layout();
  if (!layout.is_mapped) return layout.has_indices || layout.unread.empty();
  const auto is_stated = [&](const mapped::Entry& entry) {
    return entry.is_given || (!unread.has_records() && entry.path == name_of(entry.role));
  };
  const auto has_entry = [&](const std::string& path) {
    // Two entries for the key are alternatives. If the second stays unread, both may have been meant as its parts.
    return std::ranges::any_of(layout.mapping.entries, [&](const mapped::Entry& entry) {
      return entry.path == path && entry.role != mapped::Role::key;
    });
  };
  return std::ranges::all_of(layout.mapping.entries, is_stated) && std::ranges::all_of(layout.unread, has_entry);
}

// A store that ignores its keys passes as one object. So does a correct one beside the host that answered, and the values
// of these two fields look alike. Only the name can tell them apart.
bool names_an_object(std::string_view path) {
  constexpr std::string_view objects =
      " key k id name bucket object obj register reg item entry entity resource path file document doc row cell slot "
      "table collection namespace space prefix group topic queue stream channel account counter lock set list variable "
      "var "
      "address addr record subject ";
  std::string name = mapped::squeezed(path.substr(path.rfind('.') + 1));
  if (mapped::is_listed(objects, name) || name.ends_with("key")) return true;
  for (const std::string_view suffix : {"id", "name", "no", "number", "index", "idx"}) {
    if (name.ends_with(suffix) && mapped::is_listed(objects, name.substr(0, name.size() - suffix.size()))) return true;
  }
  return false;
}

bool names_a_swap(std::string_view path) {
  return mapped::is_listed(" applied swapped exchanged replaced updated matched succeeded casok ",
                           mapped::squeezed(path.substr(path.rfind('.') + 1)));
}

class Guesses {
 public:
  explicit Guesses(const CheckedFile& file)
      : file_(file),
        history_(file.history),
        unread_(history_, file.loaded.layout),
        verdict_(file.verdict),
        asked_(file.asked),
        context_{.model = verdict_.model,
                 .initial = file.options.initial,
                 .has_capacity = file.options.capacity.has_value(),
                 .checks_answers = file.options.returns != Returns::ignored || asked_.model_program.is_given()} {}

  [[nodiscard]] Result<std::string> refuse() const {
    if (verdict_.kind != VerdictKind::invalid && unread_.columns().empty()) return std::string();
    const bool is_complete = names_every_field(unread_), has_program = asked_.model_program.is_given();
    if (const auto places = is_complete || has_program ? std::nullopt : misplaced_values(unread_)) {
      return Error::bad_input("the arguments or results of operations seem to be in fields that are not read",
                              proposal_text(unread_, *places, context_));
    }
    // Only a possible refusal casts doubt on the events of Jepsen and Faultline. Only a status does on
    // operations that a program defines.
    const bool is_native = is_complete && !unread_.layout().is_mapped;
    FieldReading open, settled;
    for (OutcomeWord& word : outcome_words(unread_, {}, context_)) {
      if (word.outcome == mapped::Role::ok) continue;
      const bool is_status =
          unread_.layout().successes.contains(word.path) ||
          (word.may_be_refusal && mapped::is_word(word.value) && mapped::usual_outcome(word.value)) ||
          (!is_native && proves_nothing(word.value));
      const bool is_refusal = word.may_be_refusal && context_.is_refusable(word.f);
      const bool is_trusted = !is_status && (has_program || (is_native && !is_refusal));
      const bool is_settled = word.has_default ? is_complete || has_program : is_trusted;
      if (!is_settled) {
        open.words.push_back(std::move(word));
      } else if (!word.value.is_null() && word.outcome == mapped::Role::info &&
                 (word.has_default || proves_nothing(word.value))) {
        settled.words.push_back(std::move(word));
      }
    }
    if (verdict_.kind == VerdictKind::valid) return weigh_pass(std::move(open));
    if (verdict_.kind != VerdictKind::invalid) return std::string();
    if (const auto reading = reading_against_violation(std::move(open), is_complete))
      return refusal(simplified(*reading), "a violation shows as the file was read");
    if (settled.words.empty() || verdict_with(settled) != VerdictKind::valid) return std::string();
    return fmt::format(
        "If the outcome of some operations is unknown, read them as info with {}: then the history passes.",
        fields_with(asked_, entries_of(simplified(settled))));
  }

 private:
  [[nodiscard]] VerdictKind verdict_with(const FieldReading& reading) const {
    return file_.verdict_on(read_otherwise(unread_, reading));
  }

  // A pass must survive if a field that is named like a key is one, if any one of the words means a refusal, and if all do.
  [[nodiscard]] Result<std::string> weigh_pass(FieldReading all) const {
    constexpr std::string_view as_read = "the history passes as it was read";
    const bool may_lack_key = verdict_.model != transactions_model && !asked_.model_program.is_given() &&
                              !file_.loaded.is_of_run &&
                              std::ranges::any_of(std::views::keys(unread_.columns()), names_an_object);
    for (const Places& places : may_lack_key ? possible_keys(unread_) : std::vector<Places>()) {
      const FieldReading keyed{.places = places};
      if (places.key.size() == 1 && names_an_object(places.key[0]) && verdict_with(keyed) != VerdictKind::valid)
        return refusal(keyed, as_read);
    }
    std::erase_if(all.words, [](const OutcomeWord& word) { return !word.may_be_refusal; });
    std::ranges::stable_sort(all.words, {}, [](const OutcomeWord& word) { return word.operations.size(); });
    for (OutcomeWord& word : all.words) {
      const bool denies_swap = word.f == "cas" && word.value == Value(false) && names_a_swap(word.path);
      word.outcome = denies_swap ? mapped::Role::mismatch : mapped::Role::fail;
      if (const FieldReading one{.words = {word}}; verdict_with(one) != VerdictKind::valid)
        return refusal(one, as_read);
    }
    if (all.words.size() > 1 && verdict_with(all) != VerdictKind::valid) return refusal(all, as_read);
    return std::string();
  }

  // An operation that may have happened allows all that a success or a failure would, so one lenient reading covers
  // every meaning of the words. The reported violation must survive it, even if the history has another one later.
  [[nodiscard]] std::optional<FieldReading> reading_against_violation(FieldReading lenient, bool is_complete) const {
    if (!verdict_.anomalies.empty() && !verdict_.anomalies.front().core.empty() && !verdict_.isolation &&
        !verdict_.consistency) {
      lenient.end = 0;
      for (const OperationIndex o : verdict_.anomalies.front().core)
        lenient.end = std::max(lenient.end, history_.completed(o));
    }
    if (!is_complete && verdict_.model != transactions_model && sees_values()) {
      // It is no chance if the history stays legal for much longer than it did without the key.
      const auto later = static_cast<EventIndex>(std::min<std::uint64_t>(none, 4 * std::uint64_t{lenient.end} + 100));
      for (const Places& places : possible_keys(unread_)) {
        FieldReading keyed{lenient.words, places, later};
        std::erase_if(keyed.words,
                      [&](const OutcomeWord& word) { return std::ranges::count(places.key, word.path) > 0; });
        if (verdict_with(keyed) == VerdictKind::valid) return keyed;
      }
    }
    if (!lenient.words.empty() && verdict_with(lenient) != VerdictKind::invalid) return lenient;
    return std::nullopt;
  }

  // Reads that all found nothing pass under any key that keeps them apart from the writes.
  [[nodiscard]] bool sees_values() const {
    bool has_reads = false;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (!mapped::may_find_nothing(function_of(history_, o)) || history_.outcome(o) != Outcome::ok) continue;
      if (!mapped::is_blank(history_.value(history_.completed(o)))) return true;
      has_reads = true;
    }
    return !has_reads || std::ranges::count(history_.functions(), "cas") > 0;
  }

  // The same without the entries that it does not need, and with refusals where they are enough.
  [[nodiscard]] FieldReading simplified(FieldReading reading) const {
    constexpr std::size_t most_tried = 12;
    const auto adopt = [&](const FieldReading& simpler) {
      const bool passes = !entries_of(simpler).empty() && verdict_with(simpler) == VerdictKind::valid;
      if (passes) reading = simpler;
      return passes;
    };
    for (std::size_t i = std::min(reading.words.size(), most_tried); i-- > 0;) {
      FieldReading fewer = reading, refused = reading;
      fewer.words.erase(fewer.words.begin() + static_cast<std::ptrdiff_t>(i));
      OutcomeWord& word = refused.words[i];
      word.outcome = mapped::Role::fail;
      if (!adopt(fewer) && word.may_be_refusal && context_.is_refusable(word.f) && !word.value.is_null())
        adopt(refused);
    }
    if (!reading.places.key.empty()) adopt({.words = reading.words, .end = reading.end});
    return reading;
  }

  [[nodiscard]] std::string entries_of(const FieldReading& reading) const {
    std::vector<std::string> all = reading.places.entries(unread_);
    for (const OutcomeWord& word : reading.words) all.push_back(word.entry(name_of(word.outcome)));
    return join(all, ",");
  }

  [[nodiscard]] Error refusal(const FieldReading& reading, std::string_view as_read) const {
    std::string question = "whether that is the key";
    EventIndex event = history_.invoked(0);
    if (!reading.words.empty()) {
      const OutcomeWord& word = reading.words.front();
      event = history_.completed(word.operations.front());
      question =
          word.outcome == mapped::Role::absent ? "whether that word means a missing key" : "how these operations ended";
    }
    return Error::at_line(
        history_.line(event),
        fmt::format("{}, but not with {}, and the file does not say {}", as_read, entries_of(reading), question),
        proposal_text(unread_, reading.places, context_));
  }

  const CheckedFile& file_;
  const History& history_;
  const FileFields unread_;
  const Verdict& verdict_;
  const Request& asked_;
  const OutcomeContext context_;
};

}  // namespace

Result<std::string> refuse_guesses(const CheckedFile& file) {
  const auto& [loaded, history, verdict, asked, options] = file;
  if (verdict.kind == VerdictKind::unknown && !untested(verdict)) return std::string();
  const std::string level = asked.consistency();
  const bool needs_clients = verdict.model == transactions_model
                                 ? level.contains("session") || level.contains("causal")
                                 : !level.empty() && level != consistency_levels[0] && level != "eventual";
  if (needs_clients && file.remark("no-clients") != nullptr) {
    return Error::bad_input(
        fmt::format("the level {} depends on which client did what, but the file names no clients", level),
        fmt::format("name their field with {}, or check linearizability", fields_with(asked, "process=PATH")));
  }
  const bool drops_answers = !level.empty() || !verdict.unchecked.empty();
  const bool has_other_readings = loaded.layout.is_mapped || !loaded.layout.unread.empty() || drops_answers;
  // The properties of a program are given every field.
  if (verdict.engine == properties_engine) return std::string();
  if (verdict.model == mvcc_model || !has_other_readings) return std::string();
  return Guesses(file).refuse();
}

Error with_complete_mapping(Error error, const History& history, const mapped::Layout& layout) {
  if (error.kind != ErrorKind::bad_input || !layout.is_mapped) return error;
  const FileFields unread(history, layout);
  if (const auto places = misplaced_values(unread)) error.remedy = proposal_text(unread, *places, {});
  return error;
}

}  // namespace faultline::cli
