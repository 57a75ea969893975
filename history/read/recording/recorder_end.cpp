// The end of a history's recording: the rules that need to know all of it.
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include "clients.hpp"
#include "doubts.hpp"
#include "history/client_names.hpp"
#include "read/rewriting/answers.hpp"
#include "read/rewriting/copier.hpp"
#include "read/rewriting/drains.hpp"
#include "read/rewriting/final_reads.hpp"
#include "read/rewriting/independent.hpp"
#include "read/rewriting/keyless.hpp"
#include "read/rewriting/order.hpp"
#include "read/rewriting/versions.hpp"
#include "recorder.hpp"

namespace faultline {

namespace {

// FILE:LINE: error: …, or without the line if there is none.
Error in_line(std::string_view file, std::uint32_t line, std::string_view text, std::string remedy) {
  const std::string place = line == 0 ? std::string() : fmt::format(":{}", line);
  return Error::bad_input(fmt::format("{}{}: error: {}", escape_controls(file), place, text), std::move(remedy));
}

// Clients by whatever they are called: only which events are of the same one counts.
class Identities {
 public:
  Process of(const RawEvent& raw, std::size_t file) {
    if (!raw.unnamed && raw.process_name.is_null() && raw.event.process < 0) return nemesis_process;
    const Value name = raw.unnamed ? Value() : raw.process_name.is_null() ? Value(raw.event.process) : raw.process_name;
    const bool of_file = raw.process_name.is_null();
    const Value place = Value::list({name, static_cast<std::int64_t>(of_file ? file : 0), of_file});
    return known_.try_emplace(place, static_cast<Process>(known_.size())).first->second;
  }

 private:
  std::unordered_map<Value, Process> known_;
};

constexpr std::string_view undecided_text =
    "operations of several clients begin and end at the same timestamp, so their order is unknown; that alone may "
    "cause a violation: record finer timestamps";

}  // namespace

Result<void> Recorder::record_waiting(std::string_view file) {
  std::vector<Waiting> waiting = std::move(waiting_);
  std::vector<Stamp> stamps;
  stamps.reserve(waiting.size());
  Identities identities;
  Instant last{};
  for (const auto& [raw, of_file] : waiting) {
    const Process process = identities.of(raw, of_file);
    if (raw.event.time == no_time && process >= 0 && raw.event.type != EventType::info) {
      return in_line(file, raw.event.line, "expected a time, found none",
                     "--order time needs the time of every client event");
    }
    if (raw.event.time != no_time) last = raw.event.time;
    stamps.push_back({last, process, raw.event.type, static_cast<std::uint32_t>(stamps.size())});
  }
  TimeOrder order = order_by_time(std::move(stamps));
  if (order.undecided > 0) remark("undecided-times", undecided_text, order.undecided);
  for (const std::uint32_t next : order.events) {
    auto& [raw, of_file] = waiting[next];
    if (of_file > 0) clients_->next_file(files_[of_file - 1]);
    const std::uint32_t line = raw.event.line;
    if (const auto complaint = record(std::move(raw))) return in_line(file, line, complaint->text, complaint->remedy);
  }
  return {};
}

Result<void> Recorder::settle_order(std::string_view file) {
  const bool several = files_.size() > 1;
  const bool doubtful = several || (client_backwards_ != 0 && last_index_ < 0);
  if (options_.order == LineOrder::automatic && doubtful) {
    if (client_without_time_ != 0) {
      return in_line(file, client_without_time_, "expected a time, found none",
                     several ? "files are merged by timestamp, so every client event needs one"
                             : fmt::format("line {} is earlier than the one before it, but not every event has a "
                                           "timestamp to sort by; --order lines keeps the order of the lines",
                                           client_backwards_));
    }
    return sort_by_time(file);
  }
  if (backwards_ > 0 && options_.order != LineOrder::time) {
    remark("time-backwards",
           fmt::format("time runs backwards at line {}; the order of the lines is used", backwards_line_), backwards_);
  }
  if (earliest_ >= Instant{}) return {};
  Copier copy(history_, Instant{} - earliest_);
  for (EventIndex i = 0; i < history_.size(); ++i) copy.copy(i);
  FL_ASSERT(!copy.refusal());
  history_ = copy.take();
  return {};
}

Result<void> Recorder::sort_by_time(std::string_view file) {
  std::vector<Stamp> stamps;
  stamps.reserve(history_.size());
  std::unordered_map<Process, EventIndex> latest;
  Instant last = earliest_;
  for (EventIndex i = 0; i < history_.size(); ++i) {
    const Process process = history_.process(i);
    if (history_.time(i) != no_time) last = history_.time(i);
    stamps.push_back({last, process, history_.type(i), i});
    if (process < 0) continue;
    const auto [previous, first] = latest.try_emplace(process, i);
    if (!first && history_.time(previous->second) > history_.time(i)) {
      return in_line(file, history_.line(i),
                     fmt::format("expected the times of process {} to increase, found one before its event in line {}",
                                 client_text(history_, i), history_.line(previous->second)),
                     "if the order of lines is right, read the file with --order lines; if that of times is, with "
                     "--order time; if these are logs of several clients with the same number, give each a file of its "
                     "own and check them with --together");
    }
    previous->second = i;
  }
  const TimeOrder order = order_by_time(std::move(stamps));
  Copier copy(history_, Instant{} - earliest_);
  for (const std::uint32_t i : order.events) copy.copy(i);
  if (copy.refusal()) return in_line(file, 0, copy.refusal()->message, copy.refusal()->remedy);
  take({copy.take(), files_.size() > 1 ? fmt::format("the events of {} files are merged by timestamp", files_.size())
                                       : fmt::format("line {} is earlier than the one before it: events are sorted by "
                                                     "timestamp (--order lines keeps their order)",
                                                     client_backwards_)},
       "ordered-by-time");
  if (order.undecided > 0) remark("undecided-times", undecided_text, order.undecided);
  return {};
}

void Recorder::take(Rewritten rewritten, std::string_view kind) {
  history_ = std::move(rewritten.history);
  remark_total(kind, std::move(rewritten.remark), rewritten.count);
  if (rewritten.unchecked.empty()) return;
  std::vector<mapped::Entry> skips;
  mapped::Counts counts;
  for (const std::string& f : rewritten.unchecked) {
    const std::size_t known = counts.distinct();
    counts.add(f);
    if (counts.distinct() > known) skips.push_back({.role = mapped::Role::skip, .word = f});
  }
  remark_total(
      "unchecked-operations",
      fmt::format("acknowledged operations name no key and cannot be checked: {}; if they change nothing, pass {}",
                  counts.summary(), mapping_.advice(mapped::spelled(skips))),
      counts.total());
}

// With a misspelt path every key or value would be nil, and such a history may well pass.
Result<void> Recorder::refuse_unmatched_paths(std::string_view file) {
  using mapped::Role;
  if (account_.unused_fields.total() == 0) return {};
  for (const Role role : {Role::key, Role::value, Role::result}) {
    const mapped::Entry* given = mapping_.find(role);
    if (given == nullptr || given->path == "key" || given->path == "value") continue;
    const auto is_match = [&](const mapped::Entry& entry) { return entry.role == role && entry.is_used; };
    const auto has_match = [&](mapped::Mapper& mapper) {
      return std::ranges::any_of(mapper.mapping().entries, is_match);
    };
    if (std::ranges::any_of(mappers_, has_match)) continue;
    return in_line(file, 0,
                   fmt::format("expected the field {} that --fields names as the {}, found it in no line",
                               escape_controls(given->path), mapped::name_of(role)),
                   "correct the path; the fields that are not used are " + account_.unused_fields.summary());
  }
  return {};
}

Result<void> Recorder::settle_values(std::string_view file) {
  if (filter_ && has_final_reads(history_) && filter_(Inference::final_reads))
    take(with_plain_final_reads(history_), "final-reads");
  const bool lines_asserted = last_index_ >= 0 || options_.order != LineOrder::automatic;
  auto doubt = misplaced_field(history_, mapping_, unread_->names(),
                               {.keys = !options_.independent, .values = !names_value_, .times = !lines_asserted});
  const mapped::Mapping& applied = mappers_.empty() ? mapping_ : mappers_.front().mapping();
  if (doubt && !may_infer(Inference::misplaced_field)) doubt.reset();
  if (!doubt && !options_.independent) {
    doubt = wrapped_results(history_, applied);
    if (doubt && !may_infer(Inference::wrapped_results)) doubt.reset();
  }
  if (!doubt && filter_ && !options_.independent) {
    doubt = keys_in_values(history_, applied);
    if (doubt && !filter_(Inference::keys_in_values)) doubt.reset();
  }
  if (doubt) {
    misplaced_ = in_line(file, doubt->line, doubt->text, doubt->remedy);
    return {};
  }
  if (line_of_every_key_ != 0) {
    auto spread = with_every_key(history_);
    if (const auto* refused = std::get_if<Doubt>(&spread))
      return in_line(file, refused->line, refused->text, refused->remedy);
    take(std::get<Rewritten>(std::move(spread)), "operations-without-key");
  }
  using mapped::Role;
  if (!options_.versioned && !mapping_.tells(Role::value) && !mapping_.tells(Role::result) &&
      !mapping_.tells(Role::version)) {
    if (auto bare = without_versions(history_, !mapping_.tells(Role::key)); bare && may_infer(Inference::versions)) {
      take(std::move(*bare), "versions");
      only_pairs_ = false;
    }
  }
  if (!options_.independent && !options_.versioned && !mapping_.tells(mapped::Role::key) &&
      has_independent_keys(history_) && may_infer(Inference::keys)) {
    if (const auto flat = find_flat_cas(history_, mapping_)) return in_line(file, flat->line, flat->text, flat->remedy);
    auto split = split_into_keys(history_);
    if (const auto* mixed = std::get_if<Doubt>(&split)) {
      remark("mixed-pairs",
             fmt::format("some values look like [key value], but all are read as plain values because of "
                         "line {}: {}",
                         mixed->line, mixed->text));
    } else {
      take(std::get<Rewritten>(std::move(split)), "independent");
    }
    only_pairs_ = false;
  }
  if (auto dequeues = without_drains(history_); dequeues && may_infer(Inference::drains))
    take(std::move(*dequeues), "drains");
  if (auto plain = filter_ ? with_plain_answers(history_, DeleteCounts::kept) : std::nullopt;
      plain && filter_(Inference::answers)) {
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (history_.outcome(o) != plain->outcome(o))
        remark("false-answers", "a cas or cad that answered false is read as refused");
    }
    history_ = std::move(*plain);
  }
  return {};
}

Result<void> Recorder::refuse_invoked_chores(std::string_view file) const {
  for (OperationIndex o = 0; !chores_.empty() && o < history_.operation_count(); ++o) {
    const auto chore = chores_.find(history_.functions()[history_.operation_function(o)]);
    if (chore == chores_.end()) continue;
    return in_line(file, chore->second,
                   fmt::format("expected an invocation of this {} first, as in line {}, found only its info",
                               escape_controls(chore->first), history_.line(history_.invoked(o))),
                   "each ok, fail or info needs an invoke of the same process before it");
  }
  return {};
}

void Recorder::settle_remarks() {
  if (first_without_invocation_ != 0)
    remark("no-invocations", "the operations have no invocations, so levels that depend on real time are not checked");
  if (renumbered_)
    remark("renumbered", "the indices are not consecutive from 0; events are renumbered in the order of the lines");
  if (only_pairs_ && pair_seen_ && !options_.independent && !options_.versioned && !mapping_.tells(mapped::Role::key) &&
      std::holds_alternative<Rewritten>(split_into_keys(history_))) {
    remark("pairs", "every client value is a pair; if they are [key value], read the file with --independent");
  }
  if (auto twins = twin_keys(history_)) remark("twin-keys", *twins);
  if (auto errors = mapped::missing_key_errors(history_, mapping_))
    remark_total(errors->kind, std::move(errors->text), errors->count);
  if (!mappers_.empty()) {
    std::vector<mapped::Mapping> mappings;
    for (mapped::Mapper& mapper : mappers_) mappings.push_back(mapper.mapping());
    for (Remark& made : mapped::remarks_on(history_, mappings, account_))
      remark_total(made.kind, std::move(made.text), made.count);
    if (mappers_.size() >= files_.size()) return;
  }
  std::string unread;
  for (const std::string& name : unread_->names())
    unread += fmt::format("{}\"{}\"", unread.empty() ? "" : ", ", escape_controls(name));
  if (!unread.empty()) {
    const std::uint64_t count = unread_->names().size();
    remark_total("unread-fields",
                 fmt::format("{} {} kept, but {} not affect the verdict", clip(unread, 200), count == 1 ? "is" : "are",
                             count == 1 ? "does" : "do"),
                 count);
  }
}

mapped::Layout Recorder::layout() const {
  using mapped::Role;
  mapped::Layout layout{.mapping = {},
                        .is_mapped = !mappers_.empty(),
                        .has_indices = last_index_ >= 0,
                        .results_are_outcomes = std::ranges::count(remarks_, "results-are-ends", &Counted::kind) > 0,
                        .fills_in_flags = account_.fills_in_flags,
                        .unread = mappers_.empty() ? unread_->names() : account_.unused_fields.texts(),
                        .implied = {},
                        .successes = account_.successes,
                        .misplaced = misplaced_,
                        .rounding = rounding_};
  for (const auto& [path, role] : account_.implied) layout.implied.push_back({.role = role, .path = path});
  std::set<std::string> listed;
  for (const mapped::Mapper& mapper : mappers_) {
    for (const mapped::Entry& entry : mapper.mapping().entries) {
      if ((entry.is_used || entry.is_given) && listed.insert(mapped::spelled({&entry, 1})).second)
        layout.mapping.entries.push_back(entry);
    }
  }
  if (layout.is_mapped) return layout;
  layout.mapping = mapping_;
  for (const Role role : {Role::type, Role::process, Role::f, Role::key, Role::value}) {
    if (!mapping_.tells(role) && (role != Role::key || line_with_key_ != 0))
      layout.mapping.entries.push_back({.role = role, .path = std::string(name_of(role))});
  }
  return layout;
}

Result<ReadResult> Recorder::finish(std::string_view file) {
  if (auto recorded = record_waiting(file); !recorded) return recorded.error();
  if (auto paired = refuse_invoked_chores(file); !paired) return paired.error();
  if (auto matched = refuse_unmatched_paths(file); !matched) return matched.error();
  // Times are shifted so that the earliest is zero, and the latest must still fit.
  for (EventIndex i = 0; earliest_ < Instant{} && i < history_.size(); ++i) {
    if (history_.time(i) > Instant::max() + earliest_.time_since_epoch())
      return in_line(file, history_.line(i), "expected a time within 292 years of the earliest",
                     "use one clock for all events");
  }
  if (auto ordered = settle_order(file); !ordered) return ordered.error();
  if (auto settled = settle_values(file); !settled) return settled.error();
  settle_remarks();
  ReadResult result;
  for (Counted& counted : remarks_) {
    std::string text =
        counted.count > 1 && !counted.told ? fmt::format("{} ({} times)", counted.text, counted.count) : counted.text;
    result.remarks.push_back({std::move(counted.kind), counted.count, std::move(text)});
  }
  if (history_.warning_count() > 0) {
    std::string text = history_.warnings()[0];
    if (history_.warning_count() > 1) text += fmt::format(" ({} times)", history_.warning_count());
    result.remarks.push_back({"retired-process", history_.warning_count(), std::move(text)});
  }
  result.history = std::move(history_);
  return result;
}

}  // namespace faultline
