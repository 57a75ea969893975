#include "guesses.hpp"

#include <fmt/format.h>

#include <faultline/consistency.hpp>
#include <faultline/tested.hpp>

#include "check/fields_option.hpp"
#include "checker/hinges.hpp"
#include "history/base/phrases.hpp"
#include "history/mapping/vocabulary.hpp"
#include "history/rewriting/copier.hpp"
#include "proposal.hpp"

namespace faultline::cli {
namespace {

// Another way to read the file.
struct OtherReading {
  struct Change {
    const OutcomeField* field;
    const OutcomeWord* word;
    mapped::Role outcome;  // info, fail or absent
  };
  std::string key = {};
  std::vector<Change> changes = {};
  EventIndex end = none;  // Only the history up to this event is checked.

  [[nodiscard]] std::string entries() const {
    std::vector<std::string> all;
    if (!key.empty()) all.push_back("key=" + mapped::quoted_word(key));
    for (const Change& change : changes) all.push_back(change.field->entry(name_of(change.outcome), *change.word));
    return join(all, ",");
  }
};

History read_otherwise(const FileFields& unread, const OtherReading& reading) {
  const History& history = unread.history();
  std::vector<mapped::Role> outcomes(history.operation_count(), mapped::Role::ok);
  for (const OtherReading::Change& change : reading.changes) {
    for (const OperationIndex o : change.word->operations) {
      if (outcomes[o] != mapped::Role::info) outcomes[o] = change.outcome;
    }
  }
  Copier copy(history);
  for (EventIndex i = 0; i < history.size(); ++i) {
    const OperationIndex o = history.operation_of(i);
    // An operation in flight at the end may have happened, unless it failed later.
    const bool is_late = i > reading.end;
    if (is_late && (o == none || history.invoked(o) > reading.end || history.type(i) != EventType::fail)) continue;
    if (o == none || (reading.key.empty() && outcomes[o] == mapped::Role::ok && !is_late)) {
      copy.copy(i);
      continue;
    }
    Event event = history.event(i);
    if (is_late) event.extra = {};
    if (!reading.key.empty()) event.key = key_at(unread, reading.key, o);
    if (event.type != EventType::invoke) {
      if (outcomes[o] == mapped::Role::absent) event.value = {};
      if (outcomes[o] == mapped::Role::info) event.type = EventType::info;
      if (outcomes[o] == mapped::Role::fail) event.type = EventType::fail;
    }
    copy.add(std::move(event));
  }
  return copy.take();
}

// Without the keys and outcomes, which are worth a pass over the history only if there is a refusal or a violation.
MappingProposal proposal_of_values(const FileFields& unread) {
  MappingProposal proposal{.places = places_of_values(unread), .open_fields = possible_arguments(unread)};
  const History& history = unread.history();
  if (!proposal.places.argument.empty() && std::ranges::count(history.functions(), "cas") == 0)
    proposal.open_fields.clear();
  return proposal;
}

bool doubts_values(const MappingProposal& proposal) {
  return proposal.places.moves_values() || !proposal.open_fields.empty();
}

MappingProposal completed(MappingProposal proposal, const FileFields& unread, OutcomeContext context) {
  const bool has_joined_key = proposal.places.key.find('+') != std::string::npos;
  if (!has_joined_key) {
    for (const std::string& path : possible_keys(unread, proposal.places)) proposal.open_fields.insert(path);
  }
  proposal.open_fields.erase(proposal.places.argument);
  proposal.open_fields.erase(proposal.places.result);
  context.places = proposal.places;
  context.is_violation = true;
  proposal.outcomes = doubtful_outcomes(unread, context);
  return proposal;
}

class Guesses {
 public:
  Guesses(const Loaded& loaded, const Verdict& verdict, const Settings& settings, const Limits& limits)
      : read_(loaded.read),
        history_(loaded.read.history),
        layout_(loaded.layout),
        unread_(history_, layout_),
        verdict_(verdict),
        settings_(settings),
        options_(recheck_options(settings, read_.format, limits)),
        context_{.model = verdict.model,
                 .initial = options_.initial,
                 .has_capacity = options_.capacity.has_value(),
                 .checks_answers = options_.returns != Returns::ignored || settings.given("model-program"),
                 .is_violation = verdict.kind == VerdictKind::invalid} {}

  [[nodiscard]] Result<std::string> refuse() const {
    if (auto named = refuse_made_up_clients(); !named) return named.error();
    if (verdict_.model == mvcc_model || !may_have_other_readings()) return std::string();
    if (!names_every_field() && !settings_.given("model-program")) {
      if (const MappingProposal proposal = proposal_of_values(unread_); doubts_values(proposal)) {
        return Error::bad_input("the arguments or results of operations seem to be in fields that are not read",
                                proposal_text(unread_, completed(proposal, unread_, context_)));
      }
    }
    if (verdict_.kind == VerdictKind::invalid) return weigh_violation();
    if (verdict_.kind != VerdictKind::valid || !may_have_refusals()) return std::string();
    const std::vector<OutcomeField> fields = doubtful_outcomes(unread_, context_);
    const auto reading = reading_against_pass(fields);
    if (!reading) return std::string();
    return refusal(*reading, fmt::format("the history passes as it was read, but not with {}", reading->entries()));
  }

 private:
  [[nodiscard]] Result<void> refuse_made_up_clients() const {
    const std::string& level = options_.consistency;
    const bool needs_clients = verdict_.model == transactions_model
                                   ? name_has_part(level, {"session", "causal"})
                                   : !level.empty() && level != consistency_levels[0] && level != "eventual";
    if (!needs_clients || std::ranges::count(read_.remarks, "no-clients", &Remark::kind) == 0) return {};
    return Error::bad_input(
        fmt::format("the level {} depends on which client did what, but the file names no clients", level),
        fmt::format("name their field with {}, or check linearizability", fields_with(settings_, "process=PATH")));
  }

  [[nodiscard]] bool has_unread_answers() const {
    const auto is_about_answers = [](const std::string& text) {
      return text.find(answers_not_judged) != std::string::npos;
    };
    return !layout_.unread.empty() || !options_.consistency.empty() ||
           std::ranges::any_of(verdict_.ignored, is_about_answers);
  }
  [[nodiscard]] bool may_have_other_readings() const { return layout_.is_mapped || has_unread_answers(); }

  [[nodiscard]] bool may_have_refusals() const {
    const auto is_refusable = [&](const std::string& f) { return context_.is_refusable(f); };
    if (has_unread_answers() && std::ranges::any_of(history_.functions(), is_refusable)) return true;
    for (OperationIndex o = 0; layout_.is_mapped && o < history_.operation_count(); ++o) {
      if (history_.outcome(o) == Outcome::ok &&
          history_.extra(history_.completed(o)).get(mapped::assumed_outcome).is_map())
        return true;
    }
    return false;
  }

  // Numbered events with the standard names come from Jepsen or Faultline, whose further fields are remarks.
  [[nodiscard]] bool names_every_field() const {
    if (!layout_.is_mapped) return layout_.has_indices || layout_.unread.empty();
    const bool has_records = layout_.mapping.find(mapped::Role::call) != nullptr;
    const auto is_stated = [&](const mapped::Entry& entry) {
      return entry.is_given || (!has_records && entry.path == name_of(entry.role));
    };
    const auto has_entry = [&](const std::string& path) {
      // Two entries for the key are alternatives. If the second stays unread, both may have been meant as its parts.
      return std::ranges::any_of(layout_.mapping.entries, [&](const mapped::Entry& entry) {
        return entry.path == path && entry.role != mapped::Role::key;
      });
    };
    return std::ranges::all_of(layout_.mapping.entries, is_stated) && std::ranges::all_of(layout_.unread, has_entry);
  }

  [[nodiscard]] VerdictKind verdict_with(const OtherReading& reading) const {
    return check_briefly(read_otherwise(unread_, reading), verdict_.model, options_, verdict_.cost.configurations);
  }

  // A reading that takes the operations with one word, or all the others, for refused, and does not pass.
  [[nodiscard]] std::optional<OtherReading> reading_against_pass(const std::vector<OutcomeField>& fields) const {
    for (const OutcomeField& field : fields) {
      if (!field.may_be_refusal) continue;
      std::vector<OtherReading> readings;
      for (const OutcomeWord& word : field.words) {
        if (word.doubt != OutcomeWord::Doubt::unlikely)
          readings.push_back({.changes = {{&field, &word, mapped::Role::fail}}});
        OtherReading others;
        for (const OutcomeWord& other : field.words) {
          if (&other != &word && other.doubt != OutcomeWord::Doubt::unlikely)
            others.changes.push_back({&field, &other, mapped::Role::fail});
        }
        if (others.changes.size() > 1) readings.push_back(std::move(others));
      }
      for (const OtherReading& reading : readings) {
        if (verdict_with(reading) != VerdictKind::valid) return reading;
      }
    }
    return std::nullopt;
  }

  // An operation that may have happened allows all that a success or a failure would, so one reading covers many.
  static OtherReading lenient_reading(const std::vector<OutcomeField>& fields, OutcomeWord::Doubt least) {
    OtherReading reading;
    for (const OutcomeField& field : fields) {
      const mapped::Role outcome =
          field.kind == OutcomeField::Kind::missing_key ? mapped::Role::absent : mapped::Role::info;
      for (const OutcomeWord& word : field.words) {
        if (word.doubt >= least) reading.changes.push_back({&field, &word, outcome});
      }
    }
    return reading;
  }

  // Where each of several words may be a failure, one of them is the success. These are the lenient readings for each
  // such choice; beyond a few, a field keeps all its words in doubt.
  static std::vector<OtherReading> plausible_readings(const std::vector<OutcomeField>& fields) {
    constexpr std::size_t most_readings = 12;
    std::vector<OtherReading> readings{lenient_reading(fields, OutcomeWord::Doubt::possible)};
    for (const OutcomeField& field : fields) {
      const auto count = [&](OutcomeWord::Doubt doubt) {
        return static_cast<std::size_t>(std::ranges::count(field.words, doubt, &OutcomeWord::doubt));
      };
      const std::size_t choices = count(OutcomeWord::Doubt::possible);
      const bool lacks_success = field.words.size() > 1 && count(OutcomeWord::Doubt::unlikely) == 0;
      if (!lacks_success || choices == 0 || choices * readings.size() > most_readings) continue;
      for (const OtherReading& reading : std::exchange(readings, {})) {
        for (const OutcomeWord& success : field.words) {
          if (success.doubt != OutcomeWord::Doubt::possible) continue;
          std::erase_if(readings.emplace_back(reading).changes,
                        [&](const auto& change) { return change.word == &success; });
        }
      }
    }
    return readings;
  }

  // The last event of the violation that would be reported; none where a part of the history cannot be checked alone.
  [[nodiscard]] EventIndex end_of_violation() const {
    if (verdict_.anomalies.empty() || verdict_.isolation || verdict_.consistency) return none;
    EventIndex end = 0;
    for (const OperationIndex o : verdict_.anomalies.front().core) end = std::max(end, history_.completed(o));
    return end;
  }

  // Many histories pass once each read has a key to itself, so a read must have seen something.
  [[nodiscard]] bool is_cured_by_key(const OtherReading& reading) const {
    bool has_reads = false, has_result = false;
    for (OperationIndex o = 0; o < history_.operation_count() && !has_result; ++o) {
      if (!mapped::may_find_nothing(function_of(history_, o)) || history_.outcome(o) != Outcome::ok) continue;
      has_reads = true;
      has_result = !mapped::is_blank(history_.value(history_.completed(o)));
    }
    const bool compares = std::ranges::count(history_.functions(), "cas") > 0;
    return (has_result || !has_reads || compares) && verdict_with(reading) == VerdictKind::valid;
  }

  [[nodiscard]] std::optional<OtherReading> reading_against_violation(const std::vector<OutcomeField>& fields,
                                                                      const std::vector<std::string>& keys) const {
    // Under a likely reading the reported violation must stay, even if the history has another one later.
    OtherReading likely = lenient_reading(fields, OutcomeWord::Doubt::likely);
    likely.end = end_of_violation();
    if (!likely.changes.empty() && verdict_with(likely) != VerdictKind::invalid) return likely;
    const std::vector<OtherReading> readings = plausible_readings(fields);
    for (const std::string& key : keys) {
      for (OtherReading reading : readings) {
        reading.key = key;
        const std::vector<std::string> parts = split(key, '+');
        std::erase_if(reading.changes,
                      [&](const auto& change) { return std::ranges::count(parts, change.field->path) > 0; });
        // It is no chance if the history stays legal for much longer than it did without the key.
        reading.end = static_cast<EventIndex>(std::min<std::uint64_t>(none, 4 * std::uint64_t{likely.end} + 100));
        if (is_cured_by_key(reading)) return reading;
      }
    }
    for (const OtherReading& reading : readings) {
      if (reading.changes.size() > likely.changes.size() && verdict_with(reading) != VerdictKind::invalid)
        return reading;
      // Nor may the reported violation rest on an operation that was refused.
      OtherReading refused = likely;
      for (const OtherReading::Change& change : reading.changes) {
        if (change.field->may_be_refusal && change.word->doubt == OutcomeWord::Doubt::possible)
          refused.changes.push_back({change.field, change.word, mapped::Role::fail});
      }
      if (refused.changes.size() > likely.changes.size() && verdict_with(refused) == VerdictKind::valid) return refused;
    }
    return std::nullopt;
  }

  // The same without the entries that it does not need, and with refusals where they are enough.
  [[nodiscard]] OtherReading simplified(OtherReading reading) const {
    constexpr std::size_t most_tried = 12;
    const auto adopt = [&](const OtherReading& simpler) {
      const bool passes = !simpler.entries().empty() && verdict_with(simpler) == VerdictKind::valid;
      if (passes) reading = simpler;
      return passes;
    };
    for (std::size_t i = std::min(reading.changes.size(), most_tried); i-- > 0;) {
      OtherReading fewer = reading, refused = reading;
      fewer.changes.erase(fewer.changes.begin() + static_cast<std::ptrdiff_t>(i));
      OtherReading::Change& change = refused.changes[i];
      change.outcome = mapped::Role::fail;
      if (!adopt(fewer) && change.field->may_be_refusal && !change.word->value.is_null()) adopt(refused);
    }
    if (!reading.key.empty()) adopt({.changes = reading.changes, .end = reading.end});
    return reading;
  }

  [[nodiscard]] Result<std::string> weigh_violation() const {
    const std::vector<OutcomeField> fields = doubtful_outcomes(unread_, context_);
    const bool is_complete = names_every_field();
    std::vector<OutcomeField> open;
    std::ranges::copy_if(fields, std::back_inserter(open), [&](const OutcomeField& field) {
      const bool may_refuse = !is_complete && !settings_.given("model-program");
      return may_refuse || field.may_be_refusal || field.kind == OutcomeField::Kind::unsettled;
    });
    std::vector<std::string> keys;
    if (!is_complete && verdict_.model != transactions_model) {
      keys = possible_keys(unread_);
      std::ranges::move(possible_joined_keys(unread_), std::back_inserter(keys));
    }
    if (const auto found = reading_against_violation(open, keys)) {
      const OtherReading reading = simplified(*found);
      return refusal(reading,
                     fmt::format("a violation shows as the file was read, but not with {}", reading.entries()));
    }
    OtherReading hinted = lenient_reading(fields, OutcomeWord::Doubt::likely);
    std::erase_if(hinted.changes, [&](const auto& change) { return change.outcome == mapped::Role::absent; });
    if (!is_complete || hinted.changes.empty() || verdict_with(hinted) != VerdictKind::valid) return std::string();
    return fmt::format(
        "If the outcome of some operations is unknown, read them as info with {}: then the history passes.",
        fields_with(settings_, simplified(hinted).entries()));
  }

  [[nodiscard]] Error refusal(const OtherReading& reading, const std::string& difference) const {
    const MappingProposal proposal = completed({.places = {.key = reading.key}}, unread_, context_);
    std::string question = "whether that is the key";
    EventIndex event = history_.invoked(0);
    if (!reading.changes.empty()) {
      const OtherReading::Change& change = reading.changes.front();
      event = history_.completed(change.word->operations.front());
      question = change.outcome == mapped::Role::absent ? "whether that word means a missing key"
                                                        : "how these operations ended";
    }
    return Error::at_line(history_.line(event), fmt::format("{}, and the file does not say {}", difference, question),
                          proposal_text(unread_, proposal));
  }

  const ReadResult& read_;
  const History& history_;
  const mapped::Layout& layout_;
  const FileFields unread_;
  const Verdict& verdict_;
  const Settings& settings_;
  const CheckOptions options_;
  const OutcomeContext context_;
};

}  // namespace

Result<std::string> refuse_guesses(const Loaded& loaded, const Verdict& verdict, const Settings& settings,
                                   const Limits& limits) {
  if (verdict.kind == VerdictKind::unknown && !untested(verdict)) return std::string();
  return Guesses(loaded, verdict, settings, limits).refuse();
}

Error with_complete_mapping(Error error, const History& history, const mapped::Layout& layout) {
  if (error.kind != ErrorKind::bad_input || !layout.is_mapped) return error;
  const FileFields unread(history, layout);
  if (const MappingProposal proposal = proposal_of_values(unread); doubts_values(proposal))
    error.remedy = proposal_text(unread, completed(proposal, unread, {}));
  return error;
}

}  // namespace faultline::cli
