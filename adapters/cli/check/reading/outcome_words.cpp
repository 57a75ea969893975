#include "outcome_words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <faultline/text.hpp>
#include <unordered_set>

#include "checker/explain/recording.hpp"
#include "checker/prepare.hpp"
#include "history/mapping/vocabulary.hpp"

namespace faultline::cli {
namespace {

using WordDoubt = OutcomeWord::Doubt;
using OperationsByWord = std::map<Value, std::vector<OperationIndex>>;

constexpr std::size_t most_words = 5;
constexpr std::size_t most_fields = 200;

bool is_zero_value(const Value& value) { return mapped::is_blank(value) || value == Value(0) || value == Value(false); }

bool names_failure(const std::string& name) {
  return name_has_part(
      name, {"fail", "reject", "refus", "conflict", "mismatch", "abort", "denied", "err", "timedout", "unknown"});
}

bool names_success(const std::string& name) {
  return !name_has_part(name, {"not", "un", "fail"}) &&
         name_has_part(name, {"applied", "swapped", "succe", "committed", "acquired", "updated", "acked",
                              "acknowledged", "completed"});
}

bool suggests_success(const std::string& path, const Value& word) {
  if (names_failure(path) && (is_zero_value(word) || mapped::says_no_error(word))) return true;
  if (word == Value(true) || word == Value(1)) return names_success(path);
  if (word.is_integer()) return word.as_integer() / 100 == 2;
  return mapped::is_word(word) &&
         (mapped::usual_outcome(word) == mapped::Role::ok || names_success(mapped::word_of(word)));
}

bool suggests_failure(const std::string& path, const Value& word) {
  if (suggests_success(path, word)) return false;
  if (names_failure(path) || (!word.is_integer() && proves_nothing(word))) return true;
  if (word.is_integer()) return word.as_integer() >= 400 && name_has_part(path, {"http", "code", "stat"});
  if (word == Value(false)) return names_success(path);
  return mapped::is_word(word) && (mapped::usual_outcome(word) || names_failure(mapped::word_of(word)));
}

// One field of the successful operations with one name.
struct WordColumn {
  OperationsByWord by_word;
  bool is_data = false;  // It has many values, or numbers that are no codes. They all count as "*".
  bool has_numbers = false;
  bool is_result = false;
  bool is_unsettled = false;

  void add(const Value& value, OperationIndex operation) {
    has_numbers = has_numbers || value.is_integer() || value.is_real();
    const bool is_code = value.is_integer() && value.as_integer() >= -1 && value.as_integer() < 600;
    const bool is_short_word = mapped::is_word(value) && value.as_text().size() <= 80;
    const bool is_word = is_code || is_short_word || value.is_boolean() || value.is_null();
    if (!is_data && (!is_word || (by_word.size() > most_words && !by_word.contains(value)))) {
      is_data = true;
      for (const auto& [word, operations] : std::exchange(by_word, {}))
        std::ranges::copy(operations, std::back_inserter(by_word[class_of(word)]));
    }
    by_word[class_of(value)].push_back(operation);
  }

  [[nodiscard]] Value class_of(const Value& value) const { return is_data && !mapped::is_blank(value) ? "*" : value; }

  // 0, 1 and the statuses of HTTP are codes.
  [[nodiscard]] bool has_only_counts() const {
    return std::ranges::all_of(by_word, [](const auto& word) {
      const std::int64_t number = word.first.is_integer() ? word.first.as_integer() : 0;
      return number > 1 && number != 200 && number < 400;
    });
  }
};

struct Successes {
  std::vector<OperationIndex> operations;
  std::map<std::string, WordColumn> columns;  // by path

  // Gives the word nil to the operations that lack a field.
  void add_missing() {
    for (auto& [path, column] : columns) {
      if (column.is_unsettled || column.is_result) continue;
      std::vector<OperationIndex> present, missing;
      for (const auto& [word, having] : column.by_word) present.insert(present.end(), having.begin(), having.end());
      std::ranges::sort(present);
      std::ranges::set_difference(operations, present, std::back_inserter(missing));
      if (!missing.empty()) column.by_word[Value()] = std::move(missing);
    }
  }
};

// The words of one field in the operations that cannot be refused.
struct PlainWords {
  std::set<Value> of_writes, of_reads, of_answered_reads;
  bool varies = false;  // among operations with one name
  bool varies_among_writes = false;
};

class OutcomeSurvey {
 public:
  OutcomeSurvey(const FileFields& unread, const OutcomeContext& context)
      : unread_(unread), history_(unread.history()), context_(context), has_result_(history_.operation_count()) {}

  std::vector<OutcomeField> run() {
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) note_argument(o);
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (history_.outcome(o) == Outcome::ok) collect_success(o);
    }
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (history_.outcome(o) == Outcome::fail || history_.outcome(o) == Outcome::info) collect_failure(o);
    }
    for (auto& [f, successes] : successes_) successes.add_missing();
    for (const auto& [f, successes] : successes_) {
      for (const auto& [path, column] : successes.columns) weigh(f, path, column);
    }
    for (const auto& [place, words] : failures_) add_all(OutcomeField::Kind::failure, place.first, place.second, words);
    for (const auto& [f, words] : markers_) add_all(OutcomeField::Kind::missing_key, f, "", words);
    for (const auto& [f, words] : error_results_) add_all(OutcomeField::Kind::unread, f, result_path(f), words);
    return std::move(found_);
  }

 private:
  [[nodiscard]] std::string result_path(const std::string& f) const {
    return context_.places.result.empty() ? unread_.path_of(mapped::Role::result, f) : context_.places.result;
  }

  [[nodiscard]] std::span<const Value::Entry> assumptions(OperationIndex o) const {
    const Value& assumed = history_.extra(history_.completed(o)).get(mapped::assumed_outcome);
    return unread_.layout().is_mapped && assumed.is_map() ? assumed.as_map() : std::span<const Value::Entry>();
  }

  void note_argument(OperationIndex o) {
    has_unknown_outcomes_ = has_unknown_outcomes_ || history_.outcome(o) == Outcome::info;
    if (!unread_.layout().is_mapped || mapped::may_find_nothing(function_of(history_, o))) return;
    const Operation operation = operation_with(unread_, context_.places, o);
    if (operation.f != "delete")
      written_.insert(operation.input.is_pair() ? operation.input.as_list()[1] : operation.input);
  }

  WordColumn* column_at(const std::string& f, const std::string& path) {
    auto& columns = successes_[f].columns;
    return columns.size() < most_fields || columns.contains(path) ? &columns[path] : nullptr;
  }

  void collect_success(OperationIndex o) {
    const std::string& f = function_of(history_, o);
    const bool reads = mapped::may_find_nothing(f);
    const Places& places = context_.places;
    successes_[f].operations.push_back(o);
    Fields fields = unread_.of_answer(o);
    if (history_.packed(history_.completed(o)).empty()) {
      const Value& answer = history_.value(history_.completed(o));
      const bool may_be_wrapper =
          reads ? !places.result.empty() : has_plain_answer(f) && answer != history_.value(history_.invoked(o));
      if (answer.is_map() && may_be_wrapper) fields.merge(fields_in(unread_.path_of(mapped::Role::result, f), answer));
      if (!answer.is_map() && has_plain_answer(f)) collect_answer(o, answer);
    }
    if (reads) collect_result(o);
    for (const auto& [path, value] : fields) {
      if (path == places.argument || (path == places.result && (reads || written_.contains(value)))) continue;
      if (WordColumn* column = column_at(f, path)) column->add(value, o);
    }
    for (const auto& [path, value] : assumptions(o)) {
      WordColumn& column = successes_[f].columns[mapped::word_of(path)];
      column.is_unsettled = true;
      column.add(value, o);
    }
  }

  [[nodiscard]] bool has_plain_answer(const std::string& f) const {
    const bool is_home_made_write = unread_.layout().is_mapped && mapped::is_listed(" put write append delete ", f);
    return !context_.checks_answers && (f == "cas" || is_home_made_write);
  }

  // The answer to a change may be a word for its outcome, unless it repeats a value.
  void collect_answer(OperationIndex o, const Value& answer) {
    const std::string& f = function_of(history_, o);
    const Value& asked = history_.value(history_.invoked(o));
    if (answer == asked || (asked.is_pair() && std::ranges::count(asked.as_list(), answer) > 0)) return;
    const bool may_be_status = answer.is_null() || (mapped::is_word(answer) && !written_.contains(answer));
    if (f != "cas" && !may_be_status) return;
    WordColumn& column = successes_[f].columns[unread_.path_of(mapped::Role::result, f)];
    column.is_result = true;
    column.add(answer, o);
  }

  void collect_result(OperationIndex o) {
    const Operation read = operation_with(unread_, context_.places, o);
    const Value& result = read.output;
    const bool is_empty =
        (result.is_map() && result.as_map().empty()) || (result.is_list() && result.as_list().empty());
    has_result_[o] = !is_zero_value(result) && !is_empty;
    const bool holds_one_value =
        context_.model.empty() || mapped::is_listed(" register cas-register kv ", context_.model);
    if (!unread_.layout().is_mapped || !holds_one_value || result.is_null()) return;
    if (written_.contains(result) || result == context_.initial || (result == Value("") && read.f == "get")) return;
    const bool says_nil =
        mapped::is_word(result) && mapped::is_listed(" nil null none ", mapped::squeezed(result.as_text()));
    const bool says_missing = mapped::is_word(result) && !mapped::missing_key_text(result).empty();
    // Protocols answer with words in capitals, such as END.
    const bool is_reply = mapped::is_word(result) && result.as_text().size() > 2 && !suggests_failure("", result) &&
                          result.as_text().find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ_") == std::string_view::npos;
    const bool is_marker =
        is_empty || is_reply || says_nil || says_missing || result == Value("") || result == Value(-1);
    if (!is_marker && !(mapped::is_word(result) && suggests_failure("", result))) return;
    has_result_[o] = false;
    OperationsByWord& words = (is_marker ? markers_ : error_results_)[read.f];
    if (words.size() < most_words || words.contains(result)) words[result].push_back(o);
  }

  // An unread field that is empty in all successes may say why an operation failed.
  bool collect_reason(OperationIndex o) {
    const std::string& f = function_of(history_, o);
    for (const auto& [path, word] : unread_.of_answer(o)) {
      if (!mapped::is_word(word) || mapped::is_blank(word) || names_circumstance(path)) continue;
      const bool is_assumed = history_.outcome(o) == Outcome::fail && !assumptions(o).empty();
      const bool may_be_absent = mapped::is_read(f) && !mapped::missing_key_text(word).empty();
      const auto column = successes_[f].columns.find(path);
      const auto is_blank = [](const auto& counted) { return mapped::is_blank(counted.first); };
      const bool is_reason =
          column == successes_[f].columns.end() || std::ranges::all_of(column->second.by_word, is_blank);
      if (!may_be_absent && !(is_assumed && is_reason)) continue;
      OperationsByWord& words = failures_[{f, path}];
      if (words.size() == most_words && !words.contains(word)) continue;
      words[word].push_back(o);
      return true;
    }
    return false;
  }

  // A file that marks unknown outcomes in another way shows that its failures are certain, unless their error denies it.
  void collect_failure(OperationIndex o) {
    if (collect_reason(o) || history_.outcome(o) != Outcome::fail || assumptions(o).empty()) return;
    const Value& error = history_.operation_extra(o, "error");
    if (is_failed_precondition(error) || (has_unknown_outcomes_ && !proves_nothing(error))) return;
    OperationsByWord& words = failures_[{function_of(history_, o), ""}];
    const bool is_told_by_error = mapped::is_word(error) && (words.size() < most_words || words.contains(error));
    words[is_told_by_error ? error : assumptions(o).front().second].push_back(o);
  }

  void add_all(OutcomeField::Kind kind, const std::string& f, const std::string& path, const OperationsByWord& words) {
    OutcomeField& field = found_.emplace_back(OutcomeField{kind, f, path});
    for (const auto& [word, operations] : words) field.words.push_back({word, operations, WordDoubt::likely});
  }

  [[nodiscard]] bool any_has_result(const std::vector<OperationIndex>& operations) const {
    return std::ranges::any_of(operations, [&](OperationIndex o) { return has_result_[o]; });
  }

  const PlainWords& plain_words(const std::string& path) {
    const auto [known, is_new] = plain_words_.try_emplace(path);
    PlainWords& plain = known->second;
    if (!is_new) return plain;
    for (const auto& [f, successes] : successes_) {
      const auto column = successes.columns.find(path);
      if (column == successes.columns.end() || context_.is_refusable(f)) continue;
      const bool reads = mapped::may_find_nothing(f), varies = column->second.by_word.size() > 1;
      plain.varies = plain.varies || varies;
      plain.varies_among_writes = plain.varies_among_writes || (!reads && (varies || column->second.is_data));
      for (const auto& [word, operations] : column->second.by_word) {
        (reads ? plain.of_reads : plain.of_writes).insert(word);
        if (any_has_result(operations)) plain.of_answered_reads.insert(word);
      }
    }
    return plain;
  }

  void weigh(const std::string& f, const std::string& path, const WordColumn& column) {
    if (unread_.is_ignored(path, f) || is_last_word(f, path, column)) return;
    const PlainWords& plain = plain_words(path);
    const Value success = column.is_unsettled ? stated_success(f, path) : Value();
    const bool reads = mapped::may_find_nothing(f);
    OutcomeField field{column.is_unsettled ? OutcomeField::Kind::unsettled : OutcomeField::Kind::unread, f, path};
    // Go's omitempty and the JSON of protocol buffers leave out what is false.
    const bool may_omit_false = success == Value(true) && !reads;
    field.may_be_refusal = may_omit_false || (context_.is_refusable(f) && may_mark_refusals(f, path, column, plain));
    for (const auto& [word, operations] : column.by_word) {
      OutcomeWord& weighed = field.words.emplace_back(OutcomeWord{word, operations});
      if (suggests_success(path, word) || any_has_result(operations)) continue;
      if (field.may_be_refusal || !success.is_null() || may_mark_lost_answer(path, column, word, plain))
        weighed.doubt = suggests_failure(path, word) || !success.is_null() ? WordDoubt::likely : WordDoubt::possible;
    }
    const auto is_in_doubt = [](const OutcomeWord& word) { return word.doubt != WordDoubt::unlikely; };
    if (std::ranges::none_of(field.words, is_in_doubt)) return;
    if (!success.is_null()) field.words.push_back({success});
    found_.push_back(std::move(field));
  }

  // The word with which other such operations say that they succeeded; nil if none does.
  [[nodiscard]] Value stated_success(const std::string& f, const std::string& path) const {
    const auto stated = unread_.layout().successes.find(path);
    if (stated == unread_.layout().successes.end()) return {};
    if (const auto own = stated->second.find(f); own != stated->second.end()) return own->second;
    return context_.is_refusable(f) ? stated->second.begin()->second : Value();
  }

  // The word of the entry that marks refusals in this field, if there is one.
  [[nodiscard]] std::optional<std::string> refusal_word(const std::string& f, const std::string& path) const {
    for (const mapped::Entry& entry : unread_.layout().mapping.entries) {
      const bool is_refusal = entry.role == mapped::Role::fail || entry.role == mapped::Role::mismatch;
      if (is_refusal && entry.path == path && (entry.operation.empty() || entry.operation == f)) return entry.word;
    }
    return std::nullopt;
  }

  // Whether every word has an entry, except that beside the entry for a refusal one word may remain for the successes.
  [[nodiscard]] bool is_last_word(const std::string& f, const std::string& path, const WordColumn& column) const {
    std::vector<Value> left;
    for (const auto& counted : column.by_word) {
      const auto names_it = [&](const mapped::Entry& entry) {
        return is_outcome(entry.role) && entry.path == path && (entry.operation.empty() || entry.operation == f) &&
               mapped::matches(entry.word, counted.first);
      };
      if (std::ranges::none_of(unread_.layout().mapping.entries, names_it)) left.push_back(counted.first);
    }
    const auto refusal = refusal_word(f, path);
    if (left.size() != 1 || !refusal) return left.empty();
    const bool is_third_state = mapped::is_blank(left[0]) && refusal == "false";
    return !is_third_state && left[0] != Value(false) && !suggests_failure("", left[0]);
  }

  [[nodiscard]] bool may_mark_refusals(const std::string& f, const std::string& path, const WordColumn& column,
                                       const PlainWords& plain) const {
    const auto is_blank = [](const auto& word) { return mapped::is_blank(word.first); };
    if (std::ranges::all_of(column.by_word, is_blank)) return column.is_unsettled && refusal_word(f, path) == "false";
    if (column.is_unsettled) return column.by_word.size() > 1 || !column.by_word.contains(true);
    const auto is_failure = [&](const auto& word) { return suggests_failure(path, word.first); };
    if (std::ranges::any_of(column.by_word, is_failure)) return true;
    // Plain writes are not refused, so what they have in the same way means something else.
    const auto is_shared = [&](const auto& word) {
      return !mapped::is_word(word.first) || plain.of_writes.contains(word.first) || plain.of_writes.contains("*");
    };
    if (names_circumstance(path) || (plain.varies_among_writes && std::ranges::all_of(column.by_word, is_shared)))
      return false;
    if (column.is_data && column.is_result) return !column.has_numbers;
    if (column.has_only_counts()) return false;
    if (column.by_word.size() > 1 || column.is_data) return column.by_word.size() > 1;
    // Of a field that is the same on all operations, only the name and the word tell anything.
    const Value& word = column.by_word.begin()->first;
    if (word == Value(false)) return !name_has_part(path, {"retr", "time"});
    if (word == Value(true) && (!context_.is_violation || column.is_result)) return false;
    return word != Value(1) && !plain.of_writes.contains(word);
  }

  // Whether the word may mark operations that got an error or no answer.
  static bool may_mark_lost_answer(const std::string& path, const WordColumn& column, const Value& word,
                                   const PlainWords& plain) {
    // Reads may have a field only because Go fills it in.
    const bool is_filled_in = is_zero_value(word) && plain.of_reads.size() == 1 && column.by_word.size() > 1;
    if (plain.of_answered_reads.contains(word) && !is_filled_in) return false;
    if (suggests_failure(path, word)) return !name_has_part(path, {"swapped"});
    if (names_circumstance(path) || !plain.varies) return false;
    if (column.is_result) return !column.is_data && !mapped::is_blank(word);
    if (column.is_data) return !column.has_numbers && column.by_word.size() > 1 && !mapped::is_blank(word);
    if (name_has_part(path, {"code", "stat", "res", "repl"})) return true;
    // The reads that got their answer show the word for success, and some writes must have it too.
    const auto is_on_writes = [&](const Value& success) { return plain.of_writes.contains(success); };
    const std::set<Value>& successes = plain.of_answered_reads;
    if (!plain.of_writes.empty() && !std::ranges::all_of(successes, is_zero_value))
      return successes.size() == 1 && std::ranges::all_of(successes, is_on_writes);
    const auto is_code = [](const auto& other) {
      return !other.first.is_integer() || other.first.as_integer() <= 1 || other.first.as_integer() >= 200;
    };
    return (successes.contains(0) && is_on_writes(0)) || std::ranges::all_of(column.by_word, is_code);
  }

  const FileFields& unread_;
  const History& history_;
  const OutcomeContext& context_;
  std::vector<bool> has_result_;  // by operation: it is a read that returned a value
  std::unordered_set<Value> written_;
  bool has_unknown_outcomes_ = false;
  std::map<std::string, Successes> successes_;  // These three are by the name of the operation.
  std::map<std::string, OperationsByWord> markers_, error_results_;
  std::map<std::pair<std::string, std::string>, OperationsByWord> failures_;  // by operation and path
  std::map<std::string, PlainWords> plain_words_;                             // by path
  std::vector<OutcomeField> found_;
};

}  // namespace

std::string OutcomeField::entry(std::string_view outcome, const OutcomeWord& word) const {
  const std::string place = path.empty() ? "" : "." + mapped::quoted_word(path);
  return fmt::format("{}.{}{}={}", escape_controls(f), outcome, place,
                     mapped::quoted_word(mapped::word_of(word.value)));
}

bool OutcomeContext::is_refusable(const std::string& f) const {
  return mapped::is_refusable(f) || (f == "put" && model == "versioned-kv") ||
         (has_capacity && !mapped::may_find_nothing(f));
}

std::vector<OutcomeField> doubtful_outcomes(const FileFields& unread, const OutcomeContext& context) {
  return OutcomeSurvey(unread, context).run();
}

}  // namespace faultline::cli
