#include "recorder.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "clients.hpp"
#include "doubts.hpp"
#include "events.hpp"
#include "read/mapping/vocabulary.hpp"
#include "read/rewriting/drains.hpp"
#include "shown.hpp"
#include "words.hpp"

namespace faultline {

namespace {

// [:append k v], [:r k v] or [:w k v].
bool is_micro_operation(const Value& value) {
  return value.is_list() && !value.as_list().empty() &&
         (value.as_list()[0].is_keyword() || value.as_list()[0].is_string());
}

bool takes_pairs_anyway(std::string_view f) { return f == "cas" || f == "txn"; }

// Functions that are about one object, so that their value must name its key.
bool is_about_one_key(std::string_view f) {
  constexpr std::array<std::string_view, 15> known{"read",    "write", "cas",    "get", "put",
                                                   "append",  "add",   "remove", "inc", "dec",
                                                   "enqueue", "push",  "pop",    "txn", "contains"};
  return std::find(known.begin(), known.end(), f) != known.end();
}

}  // namespace

Recorder::Recorder(const ReadOptions& options, mapped::Mapping mapping, InferenceFilter filter)
    : options_(options),
      mapping_(std::move(mapping)),
      filter_(std::move(filter)),
      takes_rows_(!options.independent && !options.versioned && options.order != LineOrder::time),
      clients_(std::make_unique<Clients>()),
      drains_(std::make_unique<DrainSteps>()),
      unread_(std::make_unique<UnreadFields>()) {}

Recorder::~Recorder() = default;

void Recorder::next_file(std::string_view name) {
  files_.emplace_back(name);
  clients_->next_file(name);
  takes_rows_ = false;
  event_mapper_ = nullptr;
  last_client_time_ = last_time_ = no_time;
}

void Recorder::map_events(mapped::Mapping mapping) {
  event_mapper_ = &mappers_.emplace_back(mapped::with_event_defaults(std::move(mapping)), account_);
}

std::optional<Complaint> Recorder::check_index(const RawEvent& raw) {
  if (!raw.index || !files_.empty() || options_.order == LineOrder::time) return std::nullopt;
  if (*raw.index <= last_index_) {
    return Complaint{
        raw.at_index,
        fmt::format("expected an index above {} (line {}), found {}", last_index_, last_index_line_, *raw.index),
        "the order of lines is the order of events: sort the file by index, or remove the indices"};
  }
  last_index_line_ = raw.event.line;
  renumbered_ = renumbered_ || *raw.index != static_cast<std::int64_t>(history_.size());
  last_index_ = *raw.index;
  return std::nullopt;
}

std::optional<Complaint> Recorder::check_key(const RawEvent& raw) {
  const Event& event = raw.event;
  std::uint32_t& line = event.key.is_null() ? line_without_key_ : line_with_key_;
  if (line == 0) line = event.line;
  if (line_with_key_ == 0 || line_without_key_ == 0) return std::nullopt;
  const std::string text =
      event.key.is_null()
          ? fmt::format("expected a key as first in line {}, found none", line_with_key_)
          : fmt::format("expected no key as first in line {}, found key {}", line_without_key_, shown(event.key));
  return Complaint{event.key.is_null() ? raw.at : raw.at_key, text, "give every client event a key, or none"};
}

std::optional<Complaint> Recorder::unwrap(RawEvent& raw) {
  Event& event = raw.event;
  if (!event.key.is_null()) {
    return Complaint{
        raw.at_key,
        fmt::format("expected the key within the value, as [key value], found a key field {}", shown(event.key)),
        "read this file without --independent"};
  }
  if (event.type != EventType::invoke) {
    const OperationIndex open = history_.open_operation(event.process);
    const Value key = open == none ? Value() : history_.key(history_.invoked(open));
    if (key.is_null() || event.value.is_null()) {  // of an operation on every key the value is its own
      event.key = key;
      return std::nullopt;
    }
  } else if (event.value.is_null() || (!event.value.is_pair() && !is_about_one_key(event.f))) {
    if (line_of_every_key_ == 0) line_of_every_key_ = event.line;
    return std::nullopt;
  }
  const std::string_view shape = event.f == "cas" ? "[key [from to]]" : "[key value]";
  if (!event.value.is_pair() || event.value.as_list()[0].is_null()) {
    std::string remedy = "with --independent every client value names its key; read this file without it";
    if (is_flat_cas(event.f, event.value)) remedy += ", and with " + mapping_.advice(flat_cas_mapping);
    return Complaint{raw.at_value, fmt::format("expected {}, found {}", shape, shown(event.value)), std::move(remedy)};
  }
  const Value pair = event.value;
  event.key = pair.as_list()[0];
  event.value = pair.as_list()[1];
  if (event.f == "cas" && !event.value.is_null() && !event.value.is_pair()) {
    return Complaint{raw.at_value, fmt::format("expected {}, found {}", shape, shown(pair)),
                     "a cas names what it expects and what it sets"};
  }
  return std::nullopt;
}

std::optional<Complaint> Recorder::read_time(RawEvent& raw) {
  // Jepsen writes -1 for a time that was never assigned. It is a time only on a clock that has been below zero.
  if (raw.time.is_null() || (raw.time == Value(-1) && !moments_.has_negative())) return std::nullopt;
  // Rows hold integers: if one came first, that is what times are.
  if (!std::exchange(moments_begun_, true) && last_time_ > Instant{}) (void)moments_.read(Value(1), 0);
  auto time = moments_.read(raw.time, raw.at_time);
  if (auto* complaint = std::get_if<Complaint>(&time)) return std::move(*complaint);
  raw.event.time = std::get<Instant>(time);
  plain_times_ = plain_times_ && raw.time.is_integer();
  return std::nullopt;
}

void Recorder::check_time(const Event& event) {
  if (event.process >= 0) {
    if (event.time == no_time) {
      if (client_without_time_ == 0) client_without_time_ = event.line;
    } else {
      if (event.time < last_client_time_ && client_backwards_ == 0) client_backwards_ = event.line;
      last_client_time_ = event.time;
    }
  }
  if (event.time == no_time) return;
  if (event.time < last_time_ && backwards_++ == 0) backwards_line_ = event.line;
  last_time_ = event.time;
  earliest_ = std::min(earliest_, event.time);
}

void Recorder::look_for_pairs(const Value& value, bool has_key, std::string_view f) {
  if (!only_pairs_ || value.is_null()) return;
  only_pairs_ = value.is_pair() && !has_key;
  pair_seen_ = pair_seen_ || (only_pairs_ && !takes_pairs_anyway(f));
}

std::optional<Complaint> Recorder::name_function(RawEvent& raw) const {
  if (raw.has_f) return std::nullopt;
  Event& event = raw.event;
  const OperationIndex open = history_.open_operation(event.process);
  if (open != none && event.type != EventType::invoke) {
    event.f = history_.functions()[history_.operation_function(open)];
    return std::nullopt;
  }
  const bool micro_operations =
      event.process >= 0 && event.value.is_list() && !event.value.as_list().empty() &&
      std::all_of(event.value.as_list().begin(), event.value.as_list().end(), is_micro_operation);
  if (!micro_operations) {
    return Complaint{raw.at, "expected an event with :f, found none",
                     "only transactions, whose value lists micro-operations, may leave it out"};
  }
  event.f = "txn";
  return std::nullopt;
}

std::optional<Complaint> Recorder::add(RawEvent raw) {
  if (event_mapper_ != nullptr) {
    raw.mapper = event_mapper_;
    if (raw.fields.is_null()) raw.fields = mapped::fields_of(raw);
    if (auto complaint = mapped::map_envelope(*raw.mapper, raw)) return complaint;
  }
  if (auto complaint = check_index(raw)) return complaint;
  if (auto complaint = read_time(raw)) return complaint;
  if (options_.order == LineOrder::time) {
    waiting_.push_back({std::move(raw), files_.size()});
    return std::nullopt;
  }
  return record(std::move(raw));
}

// False if the event belongs to an operation that the mapping skips.
std::variant<bool, Complaint> Recorder::apply_mapping(RawEvent& raw) {
  Event& event = raw.event;
  const bool completes = event.type != EventType::invoke;
  if (skipping_.erase(event.process) > 0 && completes) return false;
  auto is_kept = mapped::map_content(*raw.mapper, raw, history_);
  if (auto* complaint = std::get_if<Complaint>(&is_kept)) {
    complaint->offset = raw.at;
  } else if (!std::get<bool>(is_kept)) {
    skipping_.insert(event.process);
  } else if (completes && event.process >= 0 && event.key.is_null() && !options_.independent) {
    const OperationIndex open = history_.open_operation(event.process);
    if (open != none) event.key = history_.key(history_.invoked(open));
  }
  return is_kept;
}

// Elle takes transactions by their completions alone. The first one decides, because a file that lacks only some
// invocations has lost lines.
std::optional<Complaint> Recorder::infer_invocation(const RawEvent& raw) {
  const Event& event = raw.event;
  if (first_without_invocation_ == 0 && (history_.operation_count() > 0 || event.type == EventType::invoke))
    return std::nullopt;
  const bool has_steps = event.value.is_list() && !event.value.as_list().empty() &&
                         std::ranges::all_of(event.value.as_list(), is_micro_operation);
  const bool is_transaction = event.f == "txn" || (has_steps && (!raw.has_f || is_about_one_key(event.f)));
  const bool is_access = mapped::is_listed(" read get write put append delete cas ", event.f);
  if (!is_transaction && !(is_access && filter_ && filter_(Inference::register_invocations))) return std::nullopt;
  if (event.type == EventType::invoke) {
    if (!event.extra.get(inferred_invocation).is_null()) return std::nullopt;
    return Complaint{raw.at,
                     fmt::format("expected no invocations, since the {} in line {} has none, found one",
                                 is_transaction ? "transaction" : "operation", first_without_invocation_),
                     "each ok, fail or info needs an invoke of the same process before it, unless none has one"};
  }
  if (first_without_invocation_ == 0 && is_transaction && !may_infer(Inference::invocations)) return std::nullopt;
  if (first_without_invocation_ == 0) first_without_invocation_ = event.line;
  RawEvent invocation = raw;
  invocation.event.type = EventType::invoke;
  invocation.event.extra = Value::map({{inferred_invocation, true}});
  invocation.mapper = nullptr;
  invocation.may_be_error = false;
  return record(std::move(invocation));
}

// A generator of Jepsen can give a client a chore as :info, which is recorded without an invocation. A change that has
// lost its invocation may have happened, and is no chore.
bool Recorder::is_chore(const Event& event) const {
  if (event.type != EventType::info || event.process < 0 || history_.open_operation(event.process) != none)
    return false;
  constexpr std::string_view changes =
      " write put append swap cas cad delete txn add remove broadcast inc dec enqueue dequeue drain push pop transfer "
      "acquire try_acquire release grant keep generate propose vote send poll ";
  return !mapped::is_listed(changes, event.f) && !event.f.empty() && drains_->idle();
}

std::optional<Complaint> Recorder::record(RawEvent raw) {
  if (raw.mapper == nullptr) {
    if (auto complaint = infer_invocation(raw)) return complaint;
  }
  Event& event = raw.event;
  clients_->seen(largest_process_);
  if (auto complaint = clients_->number(raw)) return complaint;
  if (raw.mapper != nullptr) {
    auto is_kept = apply_mapping(raw);
    if (auto* complaint = std::get_if<Complaint>(&is_kept)) return std::move(*complaint);
    if (!std::get<bool>(is_kept)) return std::nullopt;
  }
  names_value_ = names_value_ || raw.has_value;
  if (auto complaint = name_function(raw)) return complaint;
  if (is_chore(event)) {
    if (!mapped::is_read(event.f)) chores_.try_emplace(event.f, event.line);
    remark("client-notes",
           fmt::format("a client's info without an invocation is a note, and is not checked: {} in line {}",
                       escape_controls(clip(event.f, 40)), event.line));
    const Value name = event.extra.get("process").is_null() ? Value(event.process) : event.extra.get("process");
    event = with_process_name(std::move(event), name);
  }
  if (event.process >= 0) {
    if (raw.may_be_error) event = event.with("error", std::exchange(event.value, {}));
    if (auto complaint = options_.independent ? unwrap(raw) : check_key(raw)) return complaint;
    if (options_.versioned) {
      auto bare = unwrap_versioned(std::move(event));
      if (!bare) return Complaint{raw.at_value, bare.error().message, bare.error().remedy};
      event = std::move(bare).value();
    }
    look_for_pairs(event.value, !event.key.is_null(), event.f);
    unread_->look_at(event.extra);
  }
  check_time(event);
  auto complaint = append(std::move(event), raw.at);
  plain_ = plain_times_ && clients_->plain() && drains_->idle() && first_without_invocation_ == 0;
  return complaint;
}

std::optional<Complaint> Recorder::append(Event event, std::size_t at) {
  const auto complaint = [&](const Error& error) {
    suspects_order_ = last_time_ != no_time && last_index_ < 0 && options_.order == LineOrder::automatic;
    return Complaint{at, error.message, error.remedy};
  };
  if (!drains_->concerns(event, history_)) {
    const auto appended = history_.append(std::move(event));
    return appended ? std::nullopt : std::optional(complaint(appended.error()));
  }
  for (Event& step : drains_->untangle(std::move(event), history_)) {
    const auto appended = history_.append(std::move(step));
    if (!appended) return complaint(appended.error());
  }
  return std::nullopt;
}

bool Recorder::add_row(History::Row& row, std::int64_t index, bool names_value) {
  if (!plain_) return false;
  if (index >= 0) {
    if (index <= last_index_) return false;
    if (index != static_cast<std::int64_t>(history_.size()) && !renumbered_) return false;
  }
  if ((row.key_id != 0 ? line_with_key_ : line_without_key_) == 0 || (line_with_key_ != 0 && line_without_key_ != 0))
    return false;
  if (row.time < std::max(last_time_, last_client_time_) && row.time != no_time) return false;
  const Instant time = row.time;
  const std::uint32_t line = row.line;
  const std::uint32_t extra = row.extra_id;
  const Process process = row.process;
  const bool any_value = !row.value.is_null() || !row.packed.empty();
  const bool pair = row.value.is_pair();
  const EventIndex i = history_.append_row(row);
  if (i == none) return false;
  if (only_pairs_ && any_value) {
    only_pairs_ = pair && row.key_id == 0;
    pair_seen_ = pair_seen_ || (only_pairs_ && !takes_pairs_anyway(history_.functions()[row.function]));
  }
  if (extra != 0 && extra != last_extra_) {
    unread_->look_at_lasting(history_.extra(i));
    last_extra_ = extra;
  }
  if (index >= 0) {
    last_index_ = index;
    last_index_line_ = line;
  }
  if (time != no_time) {
    last_client_time_ = last_time_ = time;
  } else if (client_without_time_ == 0) {
    client_without_time_ = line;
  }
  names_value_ = names_value_ || names_value;
  largest_process_ = std::max(largest_process_, process);
  return true;
}

void Recorder::remark(std::string_view kind, std::string_view text, std::uint64_t count) {
  for (Counted& counted : remarks_) {
    if (counted.kind != kind) continue;
    counted.count += count;
    return;
  }
  remarks_.push_back({std::string(kind), std::string(text), count});
}

void Recorder::remark_total(std::string_view kind, std::string text, std::uint64_t count) {
  remarks_.push_back({std::string(kind), std::move(text), count, true});
}

}  // namespace faultline
