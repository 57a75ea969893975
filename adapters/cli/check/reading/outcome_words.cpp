#include "outcome_words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <faultline/text.hpp>
#include <unordered_set>

#include "checker/explain/recording.hpp"
#include "checker/prepare.hpp"
#include "history/read/mapping/vocabulary.hpp"

namespace faultline::cli {
namespace {

constexpr std::size_t most_words = 12;

bool is_zero_value(const Value& value) { return mapped::is_blank(value) || value == Value(0) || value == Value(false); }

bool is_between(const Value& value, int least, int most) {
  return value.is_integer() && value.as_integer() >= least && value.as_integer() <= most;
}

// The return codes of C, and the statuses of HTTP.
bool is_code(const Value& word) {
  return is_between(word, -1, 1) || is_between(word, 200, 204) || is_between(word, 400, 599);
}

bool is_no_error(const Value& word) { return mapped::is_blank(word) || word == Value(0) || is_between(word, 200, 204); }

// What a text says by itself. True and false say nothing, because the flag may be "applied" as well as "rejected".
std::optional<mapped::Role> plain_meaning(const Value& word) {
  if (!mapped::is_word(word) || mapped::is_listed(" true false yes no 1 ", mapped::squeezed(word.as_text())))
    return std::nullopt;
  return proves_nothing(word) ? mapped::Role::info : mapped::usual_outcome(word);
}

bool says_failure(const Value& word) { return plain_meaning(word).value_or(mapped::Role::ok) != mapped::Role::ok; }

// Whether a read may return this for a missing key. Protocols answer with words in capitals, such as END.
bool is_missing_marker(const Value& result) {
  if (!mapped::is_word(result))
    return result == Value(-1) || result == Value::list(std::vector<Value>()) || result == Value::map({});
  const std::string_view text = result.as_text();
  return text.empty() || mapped::is_listed(" nil null none ", mapped::squeezed(text)) ||
         !mapped::missing_key_text(result).empty() ||
         (text.size() > 2 && text.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == std::string_view::npos);
}

class OutcomeSurvey {
 public:
  OutcomeSurvey(const FileFields& unread, const Places& places, const OutcomeContext& context)
      : unread_(unread), history_(unread.history()), places_(places), context_(context) {}

  std::vector<OutcomeWord> run() {
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      const std::string& f = function_of(history_, o);
      has_unknown_outcomes_ |= history_.outcome(o) == Outcome::info;
      if (history_.outcome(o) == Outcome::ok) successes_[f].push_back(o);
      if (mapped::is_listed(" put write append cas swap ", f)) written_.insert(places_.value_of(unread_, o));
    }
    for (const auto& [path, column] : unread_.columns()) {
      if (column.is_answered) weigh_column(path, column);
    }
    for (OperationIndex o = 0; unread_.layout().is_mapped && o < history_.operation_count(); ++o) {
      if (history_.outcome(o) == Outcome::fail || history_.outcome(o) == Outcome::info) weigh_failure(o);
      if (history_.outcome(o) == Outcome::ok && mapped::may_find_nothing(function_of(history_, o))) weigh_result(o);
    }
    return std::move(found_);
  }

 private:
  using Role = mapped::Role;
  using Origin = FieldCell::Origin;
  using Words = std::map<Value, std::vector<OperationIndex>>;

  // What the successful operations show about one column.
  struct Evidence {
    std::unordered_set<Value> values, of_answered_reads;
    bool is_measure = false;  // It holds ids, times or the like, and not codes.
    bool is_zero_a_code = true;
  };

  [[nodiscard]] bool is_answered_read(OperationIndex o) const {
    if (!mapped::may_find_nothing(function_of(history_, o))) return false;
    const Value result = places_.value_of(unread_, o);
    return !is_zero_value(result) &&
           (written_.contains(result) || !(is_missing_marker(result) || says_failure(result)));
  }

  void weigh_column(const std::string& path, const FieldColumn& column) {
    Evidence evidence;
    std::map<std::string, std::vector<FieldCell>> by_function;
    std::size_t count = 0, zeros = 0;
    for (FieldCell cell : column.cells) {
      const std::string& f = function_of(history_, cell.operation);
      if (cell.origin == Origin::wrapped && !places_.result.empty()) cell.origin = Origin::reply;
      if (path == places_.argument || cell.origin == Origin::request || cell.origin == Origin::wrapped) continue;
      if (path == places_.result) cell.origin = Origin::answer;
      if (cell.origin == Origin::answer && (context_.checks_answers || mapped::may_find_nothing(f))) continue;
      if (history_.outcome(cell.operation) != Outcome::ok) continue;
      ++count;
      if (cell.value == Value(0)) ++zeros;
      evidence.values.insert(cell.value);
      if (is_answered_read(cell.operation)) evidence.of_answered_reads.insert(cell.value);
      by_function[f].push_back(std::move(cell));
    }
    const auto is_quantity = [](const Value& v) { return v == Value(1) || (v.is_integer() && !is_code(v)); };
    const bool is_unique = count > 2 && evidence.values.size() == count;
    const bool is_everywhere = count > 3 && column.cells.size() >= history_.operation_count();
    const bool has_many = evidence.values.size() > 2 * most_words || (is_unique && count > 4);
    evidence.is_measure = has_many || (is_unique && std::ranges::all_of(evidence.values, is_quantity));
    evidence.is_zero_a_code = !has_many || 4 * zeros > count;
    // A status has one or two words for a read that returned a value.
    const bool is_incidental =
        (evidence.of_answered_reads.size() > 2 && places_.result.empty()) || (is_unique && is_everywhere);
    if (is_incidental && std::ranges::none_of(evidence.values, says_failure)) return;
    for (const auto& [f, cells] : by_function) weigh_words(f, path, cells, evidence);
  }

  // Whether the cell only repeats a value of the store, or counts the keys that a delete removed.
  [[nodiscard]] bool is_stored_value(const std::string& f, const FieldCell& cell) const {
    if (cell.origin != Origin::answer && (f == "cas" || !mapped::is_word(cell.value))) return false;
    if (f != "cas") return written_.contains(cell.value) || (f == "delete" && is_between(cell.value, 0, 1));
    const Value& asked = history_.value(history_.invoked(cell.operation));
    return cell.value == asked || (asked.is_pair() && std::ranges::count(asked.as_list(), cell.value) > 0);
  }

  [[nodiscard]] Words words_of(const std::string& f, const std::vector<FieldCell>& cells,
                               const Evidence& evidence) const {
    const bool has_only_values = std::ranges::all_of(
        cells, [&](const FieldCell& cell) { return mapped::is_blank(cell.value) || is_stored_value(f, cell); });
    Words words;
    for (const FieldCell& cell : cells) {
      const Value& value = cell.value;
      if (!mapped::is_blank(value) && (has_only_values || (!is_code(value) && is_stored_value(f, cell)))) continue;
      const bool is_word = mapped::is_word(value) || is_code(value) ||
                           (is_between(value, -99'999, 99'999) && !unread_.has_standard_types());
      const bool is_known = mapped::is_blank(value) || (value == Value(0) && evidence.is_zero_a_code) ||
                            value.is_boolean() || mapped::usual_outcome(value) ||
                            (evidence.of_answered_reads.size() <= 2 && evidence.of_answered_reads.contains(value));
      words[is_known || (is_word && !evidence.is_measure) ? value : Value("*")].push_back(cell.operation);
    }
    if (cells.front().origin != Origin::reply || has_only_values) return words;
    for (const OperationIndex o : successes_.at(f)) {
      if (!std::ranges::binary_search(cells, o, {}, &FieldCell::operation)) words[Value()].push_back(o);
    }
    return words;
  }

  // Whether other such operations say in this field that they succeeded, so that a blank may mean the opposite.
  [[nodiscard]] bool states_success(const std::string& f, const std::string& path) const {
    const auto stated = unread_.layout().successes.find(path);
    return stated != unread_.layout().successes.end() && (stated->second.contains(f) || context_.is_refusable(f));
  }

  void weigh_words(const std::string& f, const std::string& path, const std::vector<FieldCell>& cells,
                   const Evidence& evidence) {
    const Origin origin = cells.front().origin;
    const bool is_refusable = context_.is_refusable(f), reads = mapped::may_find_nothing(f);
    Words words = words_of(f, cells, evidence);
    const bool varies = words.size() > 1 || (words.size() == 1 && words.begin()->second.size() < cells.size());
    bool has_failures = false, needs_mark = states_success(f, path);
    for (const mapped::Entry& entry : unread_.layout().mapping.entries) {
      if (!is_outcome(entry.role) || entry.path != path || (!entry.operation.empty() && entry.operation != f)) continue;
      std::erase_if(words, [&](const auto& word) { return mapped::matches(entry.word, word.first); });
      has_failures |= entry.role == Role::fail || entry.role == Role::mismatch || !is_refusable;
      needs_mark |= is_refusable && entry.word == "false";
    }
    const auto unexplained = std::ranges::count_if(words, [](const auto& word) { return !says_failure(word.first); });
    has_failures |= unexplained < std::ssize(words) && !is_refusable;

    const auto is_in_doubt = [&](const Value& word, std::size_t count) {
      if (plain_meaning(word)) return says_failure(word);
      if (is_between(word, 200, 204) || (origin == Origin::answer && word == Value(true))) return false;
      if (origin == Origin::answer && f == "delete" && word.is_boolean()) return false;
      // Go fills in a zero where a field does not apply, so a zero on all reads says nothing about the writes.
      const bool is_filled_in = !reads && is_zero_value(word) && evidence.of_answered_reads.size() == 1;
      const bool may_be_flag = varies || needs_mark || (is_refusable && word == Value(false));
      if (evidence.of_answered_reads.contains(word) && !(is_filled_in && may_be_flag)) return false;
      if (mapped::is_blank(word) && needs_mark) return true;
      if (has_failures && unexplained == 1 && (origin != Origin::answer || !varies || !word.is_null()))
        return word == Value(false);
      if (varies || (is_between(word, 400, 599) && evidence.values.contains(200))) return true;
      // All operations of this name have the word. It is plausible that a few failed alike, but not that many did.
      if (mapped::is_blank(word) || word == Value("*") || (count > 3 && !is_refusable)) return false;
      if (evidence.values.size() > 1 && origin != Origin::answer) return true;
      return word == Value(false) ||
             (is_refusable && unread_.columns().at(path).cells.size() < history_.operation_count());
    };
    std::vector<OutcomeWord> weighed;
    for (auto& [value, operations] : words) {
      OutcomeWord& word = weighed.emplace_back(OutcomeWord{f, path, value, std::move(operations)});
      const bool has_answer =
          std::ranges::any_of(word.operations, [&](OperationIndex o) { return is_answered_read(o); });
      if ((has_answer && !says_failure(value)) || !is_in_doubt(value, word.operations.size())) continue;
      word.outcome = Role::info;
      const bool is_unanswered = origin == Origin::answer && mapped::is_blank(value);
      has_unanswered_changes_ |= is_unanswered && value.is_null();
      word.may_be_refusal = !reads && plain_meaning(value) != Role::info && (is_refusable || !is_unanswered);
      // The type ok already says that a write or transaction happened, so only a flag or a plain word can deny it.
      if (unread_.has_standard_types() && (!is_refusable || f == "txn") && origin != Origin::assumed)
        word.may_be_refusal &= value.is_boolean() || says_failure(value) || is_between(value, 400, 599);
    }
    // A suggested result may be the wrong field, so it is no reason to keep a word from the user.
    const bool rests_on_suggestion = !places_.result.empty() && !evidence.is_measure && evidence.values.size() > 1;
    if (rests_on_suggestion || std::ranges::count(weighed, Role::info, &OutcomeWord::outcome) > 0)
      std::ranges::move(weighed, std::back_inserter(found_));
  }

  // Adds the operation to a word that has a default meaning. Returns false if its field has too many words already.
  bool add_default(OperationIndex o, const std::string& path, const Value& word, Role outcome,
                   std::size_t most = most_words) {
    const std::string& f = function_of(history_, o);
    auto& positions = defaults_[{f, path}];
    if (positions.size() >= most && !positions.contains(word)) return false;
    const auto [position, is_new] = positions.try_emplace(word, found_.size());
    if (is_new) found_.push_back({.f = f, .path = path, .value = word, .outcome = outcome, .has_default = true});
    found_[position->second].operations.push_back(o);
    return true;
  }

  // A result that no operation wrote may stand for an error or a missing key. Nil may stand for a lost answer, which is
  // always worth a line in a proposal, and is in doubt if some changes lack their result too.
  void weigh_result(OperationIndex o) {
    const std::string& f = function_of(history_, o);
    const Value result = places_.value_of(unread_, o);
    if (!result.is_null() && (written_.contains(result) || (result == Value("") && f == "get"))) return;
    const bool is_argument =
        unread_.has_records() && !result.is_null() && result == history_.value(history_.invoked(o));
    const std::string path =
        places_.result.empty() ? unread_.path_of(is_argument ? Role::value : Role::result, f) : places_.result;
    if (result.is_null()) {
      if (!unread_.layout().mapping.tells(Role::absent))
        add_default(o, path, result, has_unanswered_changes_ ? Role::info : Role::ok);
    } else if (context_.model.empty() || mapped::is_listed(" register cas-register kv ", context_.model)) {
      if (says_failure(result) || is_missing_marker(result))
        add_default(o, result.is_map() ? "" : path, result, says_failure(result) ? Role::info : Role::absent);
    }
  }

  // A status such as false does not say that the operation had no effect. A text or code that only failures have may tell.
  void weigh_failure(OperationIndex o) {
    const Value& assumed = history_.extra(history_.completed(o)).get(mapped::assumed_outcome);
    const bool is_assumed = history_.outcome(o) == Outcome::fail && assumed.is_map();
    for (const auto& [path, column] : unread_.columns()) {
      const Value word = column.at(o);
      if (!(mapped::is_word(word) || word.is_integer()) || is_no_error(word) || !assumed.get(path).is_null()) continue;
      const auto [is_reason, is_new] = reasons_.try_emplace(path);
      if (is_new) {
        is_reason->second = std::ranges::all_of(column.cells, [&](const FieldCell& cell) {
          return history_.outcome(cell.operation) != Outcome::ok || is_no_error(cell.value);
        });
      }
      const bool may_be_absent = mapped::is_read(function_of(history_, o)) && !mapped::missing_key_text(word).empty();
      if ((may_be_absent || (is_assumed && is_reason->second)) && add_default(o, path, word, Role::info)) return;
    }
    // A file that marks unknown outcomes in another way shows that its failures are certain.
    const Value& error = history_.operation_extra(o, "error");
    if (!is_assumed || is_failed_precondition(error) || (has_unknown_outcomes_ && !proves_nothing(error))) return;
    if (!mapped::is_word(error) || !add_default(o, "", error, Role::info))
      add_default(o, "", assumed.as_map().front().second, Role::info, SIZE_MAX);
  }

  const FileFields& unread_;
  const History& history_;
  const Places& places_;
  const OutcomeContext& context_;
  std::unordered_set<Value> written_{context_.initial};
  std::map<std::string, std::vector<OperationIndex>> successes_;  // by the name of the operation
  std::map<std::string, bool> reasons_;                           // by path: only failures have a value there
  bool has_unknown_outcomes_ = false, has_unanswered_changes_ = false;
  std::vector<OutcomeWord> found_;
  std::map<std::pair<std::string, std::string>, std::map<Value, std::size_t>> defaults_;  // positions in found_
};

}  // namespace

std::string OutcomeWord::entry(std::string_view meaning) const {
  const std::string place = path.empty() || meaning == "absent" ? "" : "." + mapped::quoted_word(path);
  return fmt::format("{}.{}{}={}", escape_controls(f), meaning, place, mapped::quoted_word(mapped::word_of(value)));
}

bool OutcomeContext::is_refusable(const std::string& f) const {
  return mapped::is_refusable(f) || (f == "put" && model == "versioned-kv") ||
         (has_capacity && !mapped::may_find_nothing(f));
}

std::vector<OutcomeWord> outcome_words(const FileFields& unread, const Places& places, const OutcomeContext& context) {
  return OutcomeSurvey(unread, places, context).run();
}

}  // namespace faultline::cli
