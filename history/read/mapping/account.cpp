#include "account.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "history/unreadable_reply.hpp"
#include "vocabulary.hpp"

namespace faultline::mapped {

void Counts::add(const std::string& text) {
  constexpr std::size_t most_kept = 1000;
  ++total_;
  if (counts_.size() < most_kept || counts_.contains(text)) ++counts_[text];
}

std::vector<std::string> Counts::texts() const {
  std::vector<std::string> all;
  all.reserve(counts_.size());
  for (const auto& [text, count] : counts_) all.push_back(text);
  return all;
}

std::string Counts::summary() const {
  constexpr std::size_t most_named = 12;
  std::vector<std::pair<std::string_view, std::uint64_t>> ranked(counts_.begin(), counts_.end());
  std::ranges::stable_sort(ranked, [](const auto& a, const auto& b) { return a.second > b.second; });
  ranked.resize(std::min(ranked.size(), most_named));
  std::string text;
  std::uint64_t others = total_;
  for (const auto& [name, count] : ranked) {
    text += fmt::format("{}{} ({})", text.empty() ? "" : ", ", escape_controls(clip(name, 100)), count);
    others -= count;
  }
  return others == 0 ? text : fmt::format("{}, others ({})", text, others);
}

namespace {

// The operations that did not simply succeed, by name and error text.
struct Outcomes {
  Counts failed;
  Counts unanswered_reads;
  Counts indeterminate;
  Counts ok_with_error;
  std::uint64_t unexplained_reads = 0;  // These failed without an error text.
};

Outcomes count_outcomes(const History& history) {
  Outcomes outcomes;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Outcome outcome = history.outcome(o);
    const Value& error = history.operation_extra(o, "error");
    if (outcome == Outcome::ok && (error.is_null() || says_no_error(error))) continue;
    const std::string& f = history.functions()[history.operation_function(o)];
    const std::string text = error.is_null() ? f : fmt::format("{} \"{}\"", f, clip(word_of(error), 60));
    if (outcome == Outcome::ok) {
      outcomes.ok_with_error.add(text);
    } else if (outcome == Outcome::fail) {
      outcomes.failed.add(text);
      if (is_read(f) && error.is_null()) ++outcomes.unexplained_reads;
    } else if (is_read(f)) {
      outcomes.unanswered_reads.add(text);
    } else {
      outcomes.indeterminate.add(text);
    }
  }
  return outcomes;
}

std::vector<Remark> describe_mapping(const Mapping& mapping) {
  std::vector<Entry> applied;
  std::vector<Entry> idle;
  for (const Entry& entry : mapping.entries) {
    if (entry.is_used || entry.is_given) applied.push_back(entry);
    if (!entry.is_used && entry.is_given) idle.push_back(entry);
  }
  // Fields come first. The other entries keep their order, because the first that matches decides.
  std::ranges::stable_sort(applied, {}, [](const Entry& entry) { return std::min(entry.role, Role::invoke); });
  std::vector<Remark> remarks;
  if (!applied.empty()) remarks.push_back({"mapping", 1, "read with " + as_option(spelled(applied))});
  if (!idle.empty()) remarks.push_back({"unmatched-entries", idle.size(), "nothing matches " + spelled(idle)});
  return remarks;
}

}  // namespace

std::vector<Remark> remarks_on(const History& history, std::span<const Mapping> mappings, const Account& account) {
  std::vector<Remark> remarks;
  for (const Mapping& mapping : mappings) {
    for (Remark& remark : describe_mapping(mapping)) {
      if (std::ranges::count(remarks, remark) == 0) remarks.push_back(std::move(remark));
    }
  }
  if (const Counts& fields = account.unused_fields; fields.total() > 0)
    remarks.push_back({"unread-fields", fields.distinct(), "fields that are not checked: " + fields.summary()});
  const auto report = [&](const char* kind, std::string_view title, const Counts& counts) {
    if (counts.total() > 0) remarks.push_back({kind, counts.total(), fmt::format("{}: {}", title, counts.summary())});
  };
  const Outcomes outcomes = count_outcomes(history);
  report("dropped-answers", "answers that are not checked", account.dropped_answers);
  report("found-blanks", "reads without a value, although a flag says that the key exists", account.found_blanks);
  report("skipped-operations", "operations that are skipped", account.skipped_operations);
  report("absent-words", "read as a missing key", account.absent_words);
  report("ignored-errors", "read as ok despite an error", outcomes.ok_with_error);
  report("indeterminate-operations", "read as info (may have happened)", outcomes.indeterminate);
  report("unanswered-reads", "reads without a result, which are not checked", outcomes.unanswered_reads);
  report("failed-operations", "read as fail (had no effect)", outcomes.failed);
  if (outcomes.unexplained_reads == 0 || mappings.front().tells(Role::absent)) return remarks;
  if (account.false_reads == 0) {
    remarks.back().text += "; if a read fails because its key is missing, add absent=STATUS to --fields";
    return remarks;
  }
  remarks.push_back({"false-reads", outcomes.unexplained_reads,
                     fmt::format("reads with the status false and no error are not checked; {} checks them as reads of "
                                 "a missing key",
                                 mappings.front().advice("absent=false"))});
  return remarks;
}

std::optional<Remark> missing_key_errors(const History& history, const Mapping& mapping) {
  Counts errors;
  std::string error_entry, pattern;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.outcome(o) == Outcome::ok || !is_read(history.functions()[history.operation_function(o)])) continue;
    const Value::Entry* other = history.operation_extra(o, "error").is_null() ? missing_key_field(history, o) : nullptr;
    const Value& error = other == nullptr ? history.operation_extra(o, "error") : other->second;
    const std::string text = missing_key_text(error);
    const auto decides = [&](const Entry& entry) { return is_outcome(entry.role) && matches(entry.word, error); };
    if (text.empty() || std::ranges::any_of(mapping.entries, decides)) continue;
    if (history.operation_extra(o, listed_refusal_field) == Value(true)) continue;
    errors.add(text);
    if (pattern.empty() && other != nullptr) error_entry = fmt::format("error={},", quoted_word(word_of(other->first)));
    if (pattern.empty()) pattern = quoted_word(is_word(error) ? text : "*" + text + "*");
  }
  if (errors.total() == 0) return std::nullopt;
  return Remark{"missing-key-errors", errors.total(),
                fmt::format("reads with the error {} are not checked; {} checks them as reads of a missing key",
                            errors.summary(), mapping.advice(error_entry + "absent=" + clip(pattern, 200)))};
}

}  // namespace faultline::mapped
