#include "misreading.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include <faultline/consistency.hpp>
#include <faultline/tested.hpp>
#include "check/fields_option.hpp"
#include "check/initial_by_key.hpp"
#include "checker/explain/recording.hpp"
#include "checker/hinges.hpp"
#include "history/base/phrases.hpp"
#include "history/mapping/vocabulary.hpp"
#include "history/rewriting/copier.hpp"

namespace faultline::cli {

namespace {

// Whether an error is about the cluster or the way to it, and so says nothing about the data.
bool is_about_service(const Value& error) {
  constexpr std::array parts{"leader", "quorum",   "connect", "network", "unreachable", "refused", "busy",
                             "retry",  "internal", "500",     "502",     "503",         "504"};
  const std::string text = mapped::squeezed(mapped::word_of(error));
  return proves_nothing(error) || mapped::usual_outcome(error) ||
         std::ranges::any_of(parts, [&text](const char* part) { return text.find(part) != std::string::npos; });
}

class Rereading {
 public:
  Rereading(const ReadResult& read, const Verdict& verdict, const Settings& settings, const Limits& limits)
      : read_(read),
        history_(read.history),
        verdict_(verdict),
        settings_(settings),
        options_(recheck_options(settings, read.format, limits)) {}

  [[nodiscard]] Result<void> refuse_pass(const mapped::Layout& layout) const {
    if (const Remark* unchecked = remark("unchecked-operations"))
      return Error::bad_input(unchecked->text, "otherwise record them as [key value], like the other operations");
    if (auto passed = check_missing_keys(); !passed) return passed;
    if (auto passed = check_false_reads(); !passed) return passed;
    if (auto passed = check_unknown_errors(layout); !passed) return passed;
    if (auto passed = check_found_blanks(); !passed) return passed;
    if (auto passed = check_previous_values(); !passed) return passed;
    if (!options_.consistency.empty() && options_.consistency != consistency_levels[0]) return {};
    if (verdict_.model == "counter" && settings_.text("returns") == "ignored") return check_totals();
    if (remark("versions") != nullptr) return check_answered_versions();
    return is_register_model(verdict_.model) && remark("mapping") != nullptr ? check_versions() : Result<void>();
  }

  [[nodiscard]] std::string hint() const {
    if (const Remark* unchecked = remark("unchecked-operations"))
      return fmt::format("Acknowledged operations without a key ({}) were left out, and may explain it.",
                         unchecked->count);
    if (has_batches()) {
      return "If a removal returns several elements, record one for each, or a drain whose argument is the most that "
             "it "
             "may take.";
    }
    // A hint needs a few copies of the history.
    if (history_.operation_count() > std::min<std::uint64_t>(100'000, options_.memory_limit / 4000)) return {};
    if (std::string deletes = delete_hint(); !deletes.empty()) return deletes;
    return word_hint();
  }

 private:
  static constexpr std::size_t most_attempts = 4;

  [[nodiscard]] const Remark* remark(std::string_view kind) const {
    const auto found = std::ranges::find(read_.remarks, kind, &Remark::kind);
    return found == read_.remarks.end() ? nullptr : &*found;
  }
  [[nodiscard]] const std::string& f_of(OperationIndex o) const {
    return history_.functions()[history_.operation_function(o)];
  }

  // A copy of the history in which the operations that `is_chosen` have completed with this type and nil.
  template <class Predicate>
  [[nodiscard]] History completed_as(EventType type, Predicate is_chosen) const {
    Copier copy(history_);
    for (EventIndex i = 0; i < history_.size(); ++i) {
      const OperationIndex o = history_.operation_of(i);
      if (o == none || history_.completed(o) != i || !is_chosen(o)) {
        copy.copy(i);
        continue;
      }
      Event event = history_.event(i);
      event.type = type;
      event.value = {};
      copy.add(std::move(event));
    }
    return copy.take();
  }

  [[nodiscard]] bool is_refuted(const History& changed, const CheckOptions& options) const {
    const auto verdict = check(changed, verdict_.model, options);
    return verdict && verdict.value().kind == VerdictKind::invalid;
  }
  [[nodiscard]] bool passes(const History& changed) const {
    return is_valid_otherwise(changed, verdict_.model, options_);
  }

  // Whether there is a violation only if the chosen reads found no key.
  template <class Predicate>
  [[nodiscard]] bool is_refuted_if_absent(Predicate is_chosen) const {
    CheckOptions strict = options_;
    strict.nil_read = NilRead::value;
    if (!is_refuted(completed_as(EventType::ok, is_chosen), strict)) return false;
    return options_.nil_read == NilRead::value || !is_refuted(history_, strict);
  }

  // In Go's `value, ok := store.Get(key)`, false means that the key is missing. The file shows that its false means a
  // failure if it records a missing key in another way, or if it marks plain writes in the same way.
  [[nodiscard]] Result<void> check_false_reads() const {
    const Remark* reads = remark("false-reads");
    if (reads == nullptr) return {};
    const auto failed_silently = [&](OperationIndex o) {
      return history_.outcome(o) == Outcome::fail && history_.operation_extra(o, "error").is_null();
    };
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const bool found_nothing = mapped::is_read(f_of(o)) && history_.outcome(o) == Outcome::ok &&
                                 history_.value(history_.completed(o)).is_null();
      if (found_nothing || (failed_silently(o) && mapped::is_listed(" put write append ", f_of(o)))) return {};
    }
    if (!is_refuted_if_absent([&](OperationIndex o) { return mapped::is_read(f_of(o)) && failed_silently(o); }))
      return {};
    return Error::bad_input(reads->text + ", and then there is a violation",
                            "pass that option, or the same with fail= instead of absent= if these reads got no answer");
  }

  // An error that only reads have may be the file's word for "nothing there", if it has no other. Likewise, if no change
  // has succeeded, an error that only changes have may be its word for success.
  [[nodiscard]] Result<void> check_unknown_errors(const mapped::Layout& layout) const {
    struct Uses {
      std::size_t reads = 0, changes = 0;
      std::uint32_t first_line = 0;
    };
    std::map<Value, Uses> errors;
    bool shows_absence = layout.mapping.tells(mapped::Role::absent), shows_success = false;
    for (OperationIndex o = 0; layout.is_mapped && o < history_.operation_count(); ++o) {
      const bool reads = mapped::may_find_nothing(f_of(o));
      if (history_.outcome(o) == Outcome::ok) {
        shows_absence |= reads && mapped::is_blank(history_.value(history_.completed(o)));
        shows_success |= !reads;
      } else if (const Value& error = history_.operation_extra(o, "error"); !mapped::is_blank(error)) {
        Uses& uses = errors.try_emplace(error, Uses{.first_line = history_.line(history_.invoked(o))}).first->second;
        ++(reads ? uses.reads : uses.changes);
      }
    }
    std::erase_if(errors, [&](const auto& error) {
      const auto decides = [&](const mapped::Entry& entry) {
        return entry.is_given && is_outcome(entry.role) && mapped::matches(entry.word, error.first);
      };
      const bool is_open = error.second.reads > 0 ? error.second.changes == 0 && !shows_absence : !shows_success;
      return !is_open || is_about_service(error.first) || std::ranges::any_of(layout.mapping.entries, decides);
    });
    const auto is_in_doubt = [&](OperationIndex o) {
      const bool may_have_succeeded = history_.outcome(o) == Outcome::info ||
                                      (history_.outcome(o) == Outcome::fail && mapped::may_find_nothing(f_of(o)));
      return may_have_succeeded && errors.contains(history_.operation_extra(o, "error"));
    };
    if (errors.empty() || !is_refuted_if_absent(is_in_doubt)) return {};
    const auto& [error, uses] =
        *std::ranges::max_element(errors, {}, [](const auto& one) { return one.second.reads + one.second.changes; });
    const std::string word = mapped::quoted_word(clip(mapped::word_of(error), 200));
    return Error::at_line(uses.first_line,
                          fmt::format("there is a violation if errors such as {} mean {}", clip(error.to_string(), 60),
                                      uses.reads > 0 ? "that nothing was there" : "success"),
                          fmt::format("if so, pass {}; if not, pass {}",
                                      fields_with(settings_, (uses.reads > 0 ? "absent=" : "ok=") + word),
                                      fields_with(settings_, "info=" + word)));
  }

  // The models take such a read for one of a missing key.
  [[nodiscard]] Result<void> check_found_blanks() const {
    const Remark* reads = remark("found-blanks");
    if (reads == nullptr || settings_.given("initial") || !is_register_model(verdict_.model)) return {};
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const Value& argument = history_.value(history_.invoked(o));
      if (mapped::is_listed(" put write append cas swap ", f_of(o)) &&
          mapped::is_blank(argument.is_pair() ? argument.as_list()[1] : argument))
        return {};
    }
    return Error::bad_input(reads->text + "; nobody wrote an empty value, so that would be a violation",
                            "if the flag means something else, pass " + fields_with(settings_, "ignore=FLAG"));
  }

  [[nodiscard]] Result<void> check_previous_values() const {
    for (OperationIndex o = 0; options_.returns == Returns::previous && o < history_.operation_count(); ++o) {
      if (history_.outcome(o) != Outcome::ok || (f_of(o) != "delete" && f_of(o) != "append")) continue;
      const Value& answer = history_.value(history_.completed(o));
      if (mapped::is_blank(answer) || mapped::usual_outcome(answer) || answer == history_.value(history_.invoked(o)))
        continue;
      return Error::at_line(history_.line(history_.completed(o)),
                            fmt::format("--returns previous cannot check the answer {} to this {}",
                                        clip(answer.to_string(), 60), f_of(o)),
                            fmt::format("{}, or leave these answers out with {}",
                                        f_of(o) == "delete" ? "record it as a swap with nil" : "use --model-program",
                                        fields_with(settings_, f_of(o) + ".result=-")));
    }
    return {};
  }

  [[nodiscard]] Result<void> check_missing_keys() const {
    const Remark* errors = remark("missing-key-errors");
    if (errors == nullptr) return {};
    const auto found_no_key = [&](OperationIndex o) {
      return history_.outcome(o) != Outcome::ok && mapped::is_read(f_of(o)) &&
             (!mapped::missing_key_text(history_.operation_extra(o, "error")).empty() ||
              mapped::missing_key_field(history_, o) != nullptr);
    };
    if (!is_refuted_if_absent(found_no_key)) return {};
    return Error::bad_input(
        errors->text + ", and then there is a violation",
        "pass that option, or the same with fail= instead of absent= if the error says nothing about the key");
  }

  // An add may answer with the total before it or after it. Either way, a read that ran beside it could have seen that.
  [[nodiscard]] Result<void> check_totals() const {
    std::set<Value> answers;
    std::set<std::string> entries;
    const auto has_answer = [&](OperationIndex o) {
      if (o == none || history_.outcome(o) != Outcome::ok || f_of(o) == "read") return false;
      const Value& amount = history_.value(history_.invoked(o));
      const Value& answer = history_.value(history_.completed(o));
      return answer.is_integer() && answer != amount && (!amount.is_null() || f_of(o) != "add");
    };
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (!has_answer(o)) continue;
      if (answers.size() < 2) answers.insert(history_.value(history_.completed(o)));
      entries.insert(f_of(o) + ".result=-");
    }
    if (answers.size() < 2) return {};  // An answer that never changes is a status.
    Copier copy(history_);
    std::map<Process, Process> readers;
    for (EventIndex i = 0; i < history_.size(); ++i) {
      copy.copy(i);
      if (!has_answer(history_.operation_of(i))) continue;
      Event read = history_.event(i);
      if (!readers.contains(read.process)) readers.emplace(read.process, copy.new_process());
      read.process = readers.at(read.process);
      read.f = "read";
      copy.add(std::move(read));
    }
    if (!is_refuted_briefly(copy.take(), verdict_.model, options_)) return {};
    return Error::bad_input(
        "the reads are linearizable, but a change was answered with a total that the counter never had then",
        fmt::format(
            "if the answers are the new totals, pass --model counter-with-total, and for the old ones also --returns "
            "previous; if they are no totals, pass {}",
            fields_with(settings_, join({entries.begin(), entries.end()}, ","))));
  }

  // Whether a put names the version that it expects or the one that it creates, no two that succeed name the same.
  [[nodiscard]] Result<void> check_versions() const {
    std::map<std::pair<std::uint32_t, Value>, OperationIndex> writers;
    std::set<Value> versions;
    std::set<std::uint32_t> deleted_keys;  // Their versions may begin anew.
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (f_of(o) == "delete" || f_of(o) == "cad") deleted_keys.insert(history_.operation_key_id(o));
      const Value& version = history_.operation_extra(o, "version");
      if (versions.size() < 2 && version.is_integer()) versions.insert(version);
    }
    if (versions.size() < 2) return {};  // A constant is the version of something else, such as the protocol.
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const Value& version = history_.extra(history_.invoked(o)).get("version");
      const std::uint32_t key = history_.operation_key_id(o);
      const bool has_written = history_.outcome(o) == Outcome::ok && (f_of(o) == "put" || f_of(o) == "write");
      if (!has_written || !version.is_integer() || deleted_keys.contains(key)) continue;
      const auto [earlier, is_first] = writers.try_emplace({key, version}, o);
      if (is_first) continue;
      return Error::at_line(
          history_.line(history_.invoked(o)),
          fmt::format(
              "this {} and the one in line {} both succeeded with version {}, but the model {} does not check versions",
              f_of(o), history_.line(history_.invoked(earlier->second)), version.as_integer(), verdict_.model),
          fmt::format(
              "if a {} needs the current version, pass --model versioned-kv; to check the values alone, pass {}",
              f_of(o), fields_with(settings_, "version=-")));
    }
    return {};
  }

  // In values such as [version value], a version stands for one change of its key, and so for one value.
  [[nodiscard]] Result<void> check_answered_versions() const {
    struct Sighting {
      Value held;
      EventIndex event = none;
      bool is_changed = false;  // by an acknowledged operation
    };
    if (std::ranges::count(history_.functions(), "delete") > 0) return {};  // The versions may begin anew.
    std::map<std::pair<std::uint32_t, std::int64_t>, Sighting> seen;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (history_.outcome(o) != Outcome::ok) continue;
      const EventIndex completed = history_.completed(o);
      const Value &version = history_.extra(completed).get("version"), &value = history_.value(completed);
      if (!version.is_integer() || value.is_null()) continue;
      const Value held = f_of(o) == "cas" && value.is_pair() ? value.as_list()[1] : value;
      const bool changes = !mapped::is_read(f_of(o));
      Sighting& first =
          seen.try_emplace({history_.operation_key_id(o), version.as_integer()}, Sighting{held, completed})
              .first->second;
      if (first.held != held || (changes && first.is_changed))
        return refuse_shared_version(completed, first.event, version.as_integer());
      if (changes) first = {held, completed, true};
    }
    return {};
  }

  [[nodiscard]] Error refuse_shared_version(EventIndex later, EventIndex earlier, std::int64_t version) const {
    const char* const values_alone = history_.keys().size() > 1 ? "key=value.0,value=value.1.1" : "value=value.1";
    return Error::at_line(
        history_.line(later),
        fmt::format("this answer and the one in line {} give the version {} to two different changes, so an update was "
                    "lost if versions count changes; the model {} does not check versions",
                    history_.line(earlier), version, verdict_.model),
        "to check the values alone, pass " + fields_with(settings_, values_alone));
  }

  // Whether a removal returned a list, although no element is one.
  [[nodiscard]] bool has_batches() const {
    bool returns_list = false;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (mapped::is_listed(" enqueue push ", f_of(o)) && history_.value(history_.invoked(o)).is_list()) return false;
      returns_list |= mapped::is_listed(" dequeue pop ", f_of(o)) && history_.outcome(o) == Outcome::ok &&
                      history_.value(history_.completed(o)).is_list();
    }
    return returns_list && !settings_.given("model-program");
  }

  // If deletes never give another answer, theirs may be a mere acknowledgement.
  [[nodiscard]] std::string delete_hint() const {
    const auto is_delete = [&](OperationIndex o) { return f_of(o) == "delete" && history_.outcome(o) == Outcome::ok; };
    std::set<Value> answers;
    for (OperationIndex o = 0; o < history_.operation_count() && answers.size() < 2; ++o) {
      if (is_delete(o)) answers.insert(history_.value(history_.completed(o)));
    }
    if (answers.size() != 1 || answers.begin()->is_null() || !passes(completed_as(EventType::ok, is_delete))) return {};
    return fmt::format("If a delete answers {} whether or not the key was there, pass {}: then the history passes.",
                       answers.begin()->to_string(), fields_with(settings_, "delete.result=-"));
  }

  // The first results of reads that no operation wrote, and that a recorder might use as a marker.
  [[nodiscard]] std::vector<Value> unwritten_words() const {
    std::set<Value> written{options_.initial, Value("")};
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (mapped::may_find_nothing(f_of(o))) continue;
      const Value& argument = history_.value(history_.invoked(o));
      written.insert(argument.is_pair() ? argument.as_list()[1] : argument);
    }
    // Appends and sums make results that no single operation wrote.
    const bool composes = std::ranges::count(history_.functions(), "append") > 0 || verdict_.model == "counter";
    std::vector<Value> words;
    for (OperationIndex o = 0; o < history_.operation_count() && words.size() < most_attempts; ++o) {
      if (history_.outcome(o) != Outcome::ok || !mapped::may_find_nothing(f_of(o))) continue;
      const Value& result = history_.value(history_.completed(o));
      const bool is_marker = mapped::is_word(result) || result == Value(-1) || result == Value(false);
      const bool is_short = is_marker && mapped::word_of(result).size() <= 60;
      if (!is_short || (composes && mapped::missing_key_text(result).empty() && !proves_nothing(result))) continue;
      if (written.insert(result).second) words.push_back(result);
    }
    return words;
  }

  [[nodiscard]] std::string word_hint() const {
    if (verdict_.model == transactions_model || verdict_.model == mvcc_model) return {};
    CheckOptions strict = options_;
    strict.nil_read = NilRead::value;
    for (const Value& word : unwritten_words()) {
      const auto returned_it = [&](OperationIndex o) {
        return history_.outcome(o) == Outcome::ok && mapped::may_find_nothing(f_of(o)) &&
               history_.value(history_.completed(o)) == word;
      };
      const std::string spelt = mapped::quoted_word(mapped::word_of(word));
      if (proves_nothing(word) && passes(completed_as(EventType::info, returned_it))) {
        return fmt::format(
            "If {} is an error, record it as info, or pass {} with the path of the result: then the history passes.",
            word.to_string(), fields_with(settings_, "info.PATH=" + spelt));
      }
      const bool is_cure = is_valid_otherwise(completed_as(EventType::ok, returned_it), verdict_.model, strict);
      if (!is_cure && mapped::missing_key_text(word).empty()) continue;
      const bool changes_nil = options_.nil_read == NilRead::unknown;
      const bool is_implied = settings_.text("nil-read") == "auto";
      const char* const nil_option = is_implied ? ", which implies --nil-read value" : " --nil-read value";
      return fmt::format("If {} stands for a missing value, pass {}{}{}.", word.to_string(),
                         fields_with(settings_, "absent=" + spelt), changes_nil ? nil_option : "",
                         is_cure ? ": then the history passes" : "");
    }
    return {};
  }

  const ReadResult& read_;
  const History& history_;
  const Verdict& verdict_;
  const Settings& settings_;
  const CheckOptions options_;
};

}  // namespace

Result<void> refuse_doubtful_pass(const Loaded& loaded, const Verdict& verdict, const Settings& settings,
                                  const Limits& limits) {
  if (untested(verdict) && std::ranges::count(loaded.read.remarks, "false-answers", &Remark::kind) > 0) {
    return Error::bad_input(
        "no change succeeded if the answer false means that a cas was refused, so nothing was tested",
        "if it means something else, such as no error, pass " + fields_with(settings, "cas.result=-"));
  }
  if (verdict.kind != VerdictKind::valid) return {};
  return Rereading(loaded.read, verdict, settings, limits).refuse_pass(loaded.layout);
}

void add_mapping_hint(const ReadResult& read, const Settings& settings, const Limits& limits, std::string hint,
                      Verdict& verdict) {
  if (verdict.kind != VerdictKind::invalid || verdict.anomalies.empty()) return;
  if (hint.empty()) hint = Rereading(read, verdict, settings, limits).hint();
  if (hint.empty()) return;
  verdict.reason += " " + hint;
  verdict.anomalies.front().sentence += " " + hint;
}

}  // namespace faultline::cli
