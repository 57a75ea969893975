#include <faultline/assert.hpp>
#include <faultline/history.hpp>
#include <faultline/rng.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <limits>

#include "history/client_names.hpp"
#include "txn/steps.hpp"
#include "value_parts.hpp"

namespace faultline {

namespace {
// Below the processes of addressed operations, of which the online check makes many short histories.
constexpr Process small_process_limit = 1 << 19;
constexpr std::size_t max_warnings = 100;
constexpr std::size_t max_events = none;  // indices are 32 bits, the last one means none
constexpr std::size_t functions_by_scan =
    16;  // histories have a handful of functions; comparing them all beats hashing
constexpr std::size_t recent_values = 2048;

// Keys are often numbered from 0 and met in that order: eight neighbours stand side by side.
std::uint64_t hash_of_key(const Value& key) {
  if (!key.is_integer()) return key.hash();
  const auto number = static_cast<std::uint64_t>(key.as_integer());
  return (mix64(number >> 3) & ~std::uint64_t{7}) | (number & 7);
}

// Where a value is remembered, if it is quick to hash and to compare.
std::optional<std::size_t> place_of(const Value& value) {
  const auto scalar = [](const Value& v) { return v.kind() < Value::Kind::string; };
  std::uint64_t hash = 0;
  if (value.is_integer()) {
    hash = static_cast<std::uint64_t>(value.as_integer()) * 0x9e3779b97f4a7c15ULL;
  } else if (scalar(value) || (value.is_pair() && scalar(value.as_list()[0]) && scalar(value.as_list()[1])) ||
             (value.is_string() && value.as_text().size() <= 32)) {
    hash = value.hash();
  } else {
    return std::nullopt;
  }
  return (hash >> 40) % recent_values;
}
}  // namespace

History::History() = default;
History::History(const History& other) = default;
History::History(History&& other) noexcept = default;
History& History::operator=(const History& other) = default;
History& History::operator=(History&& other) noexcept = default;
History::~History() = default;

std::string_view to_string(EventType type) {
  switch (type) {
    case EventType::invoke: return "invoke";
    case EventType::ok: return "ok";
    case EventType::fail: return "fail";
    case EventType::info: return "info";
  }
  FL_ASSERT(false && "unknown event type");
}

std::string_view to_string(Outcome outcome) {
  switch (outcome) {
    case Outcome::ok: return "ok";
    case Outcome::fail: return "fail";
    case Outcome::info: return "info";
    case Outcome::open: return "open";
  }
  FL_ASSERT(false && "unknown outcome");
}

Event Event::with(std::string_view name, Value field) const {
  Event copy = *this;
  copy.extra = with_entry(extra, name, std::move(field));
  return copy;
}

void History::warn(std::string text) {
  ++warning_count_;
  if (warnings_.size() < max_warnings) warnings_.push_back(std::move(text));
}

void History::reserve(std::size_t events) {
  kinds_.reserve(events);
  processes_.reserve(events);
  // The other columns grow without moving. Keys are expected to go on as they began.
  constexpr std::size_t few = 1000;
  if (keys_.size() > few)
    keys_.reserve(static_cast<std::size_t>(double(events) * 1.02 * double(keys_.size()) / double(size())));
}

std::optional<FunctionId> History::intern_function(std::string_view f) {
  for (std::size_t i = 0; i < std::min(functions_.size(), functions_by_scan); ++i) {
    if (functions_[i] == f) return static_cast<FunctionId>(i);
  }
  if (functions_.size() < functions_by_scan) {
    functions_.emplace_back(f);
    return static_cast<FunctionId>(functions_.size() - 1);
  }
  if (const auto found = function_index_.find(std::string(f)); found != function_index_.end()) return found->second;
  if (functions_.size() >= std::numeric_limits<FunctionId>::max()) return std::nullopt;
  const auto id = static_cast<FunctionId>(functions_.size());
  function_index_.emplace(f, id);
  functions_.emplace_back(f);
  return id;
}

std::uint32_t History::intern_key(const Value& key) {
  if (key.is_null()) return 0;
  const auto fresh = static_cast<std::uint32_t>(keys_.size());
  const std::uint32_t id =
      key_index_.find_or_add(hash_of_key(key), fresh, [&](std::uint32_t i) { return keys_[i] == key; });
  if (id == fresh) keys_.push_back(key);
  return id;
}

std::uint32_t History::intern_extra(const Value& extra) {
  if (extra.is_null()) return 0;
  if (extras_.back() != extra) extras_.push_back(extra);  // the same error or node many times in a row costs nothing
  return static_cast<std::uint32_t>(extras_.size() - 1);
}

OperationIndex History::open_operation(Process process) const {
  if (process >= 0 && process < small_process_limit) {
    return static_cast<std::size_t>(process) < clients_.size() ? clients_[static_cast<std::size_t>(process)].open
                                                               : none;
  }
  const auto found = large_clients_.find(process);
  return found == large_clients_.end() ? none : found->second.open;
}

History::Client& History::client(Process process) {
  if (process >= small_process_limit) return large_clients_[process];
  const auto slot = static_cast<std::size_t>(process);
  if (slot >= clients_.size()) clients_.resize(std::max(slot + 1, clients_.size() * 2));
  return clients_[slot];
}

std::string History::place(EventIndex i) const {
  return lines_[i] != 0 ? fmt::format("line {}", lines_[i]) : fmt::format("event {}", i);
}

// The id of a value, which is taken if it is new. Most completions repeat their invocation's, most reads a recent one.
std::uint32_t History::keep(Value& value, std::uint32_t likely) {
  if (value.is_null()) return 0;
  if (likely != 0 && values_[likely - 1] == value) return likely;
  constexpr std::size_t few = 16;
  if (recent_values_.empty() && values_.size() >= few) recent_values_.resize(recent_values);
  const auto place = recent_values_.empty() ? std::nullopt : place_of(value);
  if (place) {
    const std::uint32_t recent = recent_values_[*place];
    if (recent != 0 && values_[recent - 1] == value) return recent;
  }
  values_.push_back(std::move(value));
  const auto id = static_cast<std::uint32_t>(values_.size());
  if (place) recent_values_[*place] = id;
  return id;
}

EventIndex History::push(Row& row, std::uint32_t value_id, OperationIndex operation) {
  const auto i = static_cast<EventIndex>(size());
  kinds_.push_back(std::uint32_t{row.function} << 2 | static_cast<std::uint32_t>(row.type));
  const bool wide = row.process >= Process{wide_process} - 1;
  if (wide) wide_processes_.emplace(i, row.process);
  processes_.push_back(wide ? wide_process : static_cast<std::uint32_t>(row.process + 1));
  key_ids_.push_back(row.key_id);
  value_ids_.push_back(value_id);
  if (!row.packed.empty()) packed_.add(i, row.packed);
  times_.push_back(static_cast<std::uint64_t>(row.time.time_since_epoch().count()) ^ before_all_times);
  lines_.push_back(row.line);
  extra_ids_.push_back(row.extra_id);
  operations_of_.push_back(operation == none ? 0 : std::uint64_t{operation} + 1);
  has_times_ = has_times_ || row.time != no_time;
  return i;
}

EventIndex History::begin(Client& client, Row& row) {
  client = {.open = static_cast<OperationIndex>(invoked_.size()),
            .key_id = row.key_id,
            .value_id = keep(row.value, 0),
            .function = row.function};
  const EventIndex i = push(row, client.value_id, client.open);
  invoked_.push_back(i);
  completed_.push_back(none);
  return i;
}

EventIndex History::end(Client& client, Row& row) {
  const EventIndex i = push(row, keep(row.value, client.value_id), client.open);
  completed_[client.open] = i;
  client = {.retired = row.type == EventType::info ? i : none};
  return i;
}

[[gnu::flatten]] EventIndex History::append_row(Row& row) {
  if (size() >= max_events || (!row.packed.empty() && !packed_.has_room())) return none;
  Client& who = client(row.process);
  if (row.type == EventType::invoke) return who.open == none && who.retired == none ? begin(who, row) : none;
  if (who.open == none || who.function != row.function || who.key_id != row.key_id) return none;
  return end(who, row);
}

Result<EventIndex> History::refuse_completion(const Event& event) const {
  const OperationIndex open = open_operation(event.process);
  if (open == none) {
    std::string last = "it never invoked anything";
    for (std::size_t i = size(); i-- > 0;) {
      if (this->process(static_cast<EventIndex>(i)) != event.process) continue;
      last = fmt::format("its last event is {} {} at {}", to_string(type(static_cast<EventIndex>(i))),
                         escape_controls(functions_[function(static_cast<EventIndex>(i))]),
                         place(static_cast<EventIndex>(i)));
      break;
    }
    return Error::bad_input(
        fmt::format("expected an invocation of process {} first, found its completion {} {}; {}", client_text(event),
                    to_string(event.type), escape_controls(event.f), last),
        event.f == "txn"
            ? "record each transaction twice: as invoke before it is sent, and as ok, fail or info when it ends"
            : "each ok, fail or info needs an invoke of the same process before it");
  }
  const EventIndex invocation = invoked(open);
  const std::string f = escape_controls(functions_[function(invocation)]);
  if (event.f != functions_[function(invocation)]) {
    return Error::bad_input(
        fmt::format("expected process {} to complete its {} from {}, found {} {}", client_text(event), f,
                    place(invocation), to_string(event.type), escape_controls(event.f)),
        "a completion repeats the f of its invocation");
  }
  return Error::bad_input(
      fmt::format("expected process {} to complete its {} on key {} from {}, found key {}", client_text(event), f,
                  clip(key(invocation).to_string(), 80), place(invocation), clip(event.key.to_string(), 80)),
      "a completion repeats the key of its invocation");
}

Result<EventIndex> History::append(Event event) {
  if (size() >= max_events) {
    return Error::bad_input(fmt::format("expected at most {} events, found more", max_events),
                            "split the history by key");
  }
  if (event.process < nemesis_process) {
    return Error::bad_input(fmt::format("expected a process >= -1, found {}", event.process),
                            "-1 is the nemesis, clients count from 0");
  }
  const bool client_event = event.process >= 0;
  const OperationIndex open = client_event ? open_operation(event.process) : none;
  const bool completes = client_event && event.type != EventType::invoke;
  if (client_event && !completes && open != none) {
    return Error::bad_input(
        fmt::format("expected process {} to complete its {} from {} first, found its invocation of {}",
                    client_text(event), escape_controls(functions_[operation_function(open)]), place(invoked(open)),
                    escape_controls(event.f)),
        "a process is single-threaded: give each concurrent client its own process id");
  }
  if (completes &&
      (open == none || event.f != functions_[operation_function(open)] || event.key != key(invoked(open)))) {
    return refuse_completion(event);
  }
  const auto function = intern_function(event.f);
  if (!function) {
    return Error::bad_input(
        fmt::format("expected at most {} different f, found one more: {}", functions_.size(), escape_controls(event.f)),
        "f names a kind of operation; put its arguments in value");
  }
  Row row{.type = event.type,
          .function = *function,
          .process = event.process,
          .key_id = intern_key(event.key),
          .extra_id = intern_extra(event.extra),
          .line = event.line,
          .value = std::move(event.value),
          .time = event.time};
  if (!client_event) {
    notes_.push_back(push(row, keep(row.value, 0), none));
    return notes_.back();
  }
  Client& who = client(event.process);
  if (completes) return end(who, row);
  if (who.retired != none) {
    warn(fmt::format("process {} invokes again after its info at {}: the old operation remains indeterminate",
                     client_text(event), place(who.retired)));
  }
  return begin(who, row);
}

OperationIndex History::invoke(Process process, std::string_view f, Value value, Value key, Instant time) {
  const auto appended = append({.type = EventType::invoke,
                                .process = process,
                                .f = std::string(f),
                                .key = std::move(key),
                                .value = std::move(value),
                                .time = time,
                                .extra = {}});
  FL_ASSERT(appended.ok());
  return static_cast<OperationIndex>(invoked_.size() - 1);
}

namespace {
Event completion_of(const History& history, OperationIndex operation, EventType type, Value value, Instant time) {
  const EventIndex invocation = history.invoked(operation);
  return {.type = type,
          .process = history.process(invocation),
          .f = history.functions()[history.function(invocation)],
          .key = history.key(invocation),
          .value = std::move(value),
          .time = time,
          .extra = {}};
}
}  // namespace

void History::ok(OperationIndex operation, Value value, Instant time) {
  FL_ASSERT(operation < invoked_.size() && completed_[operation] == none);
  FL_ASSERT(append(completion_of(*this, operation, EventType::ok, std::move(value), time)).ok());
}

void History::fail(OperationIndex operation, Value error, Instant time) {
  FL_ASSERT(operation < invoked_.size() && completed_[operation] == none);
  Event event = completion_of(*this, operation, EventType::fail, {}, time);
  FL_ASSERT(append(error.is_null() ? event : event.with("error", std::move(error))).ok());
}

void History::info(OperationIndex operation, Value error, Instant time) {
  FL_ASSERT(operation < invoked_.size() && completed_[operation] == none);
  Event event = completion_of(*this, operation, EventType::info, {}, time);
  FL_ASSERT(append(error.is_null() ? event : event.with("error", std::move(error))).ok());
}

const Value& History::extra(EventIndex i) const { return extras_[extra_ids_[i]]; }

Value History::copy_of_value(EventIndex i) const { return packed_.has(i) ? txn::unpacked(packed_.bytes(i)) : value(i); }

Event History::event(EventIndex i) const {
  FL_ASSERT(i < size());
  return {.type = type(i),
          .process = process(i),
          .f = functions_[function(static_cast<EventIndex>(i))],
          .key = key(i),
          .value = copy_of_value(i),
          .time = time(i),
          .line = lines_[i],
          .extra = extra(i)};
}

Outcome History::outcome(OperationIndex o) const {
  const EventIndex completion = completed_[o];
  if (completion == none) return Outcome::open;
  switch (type(completion)) {
    case EventType::ok: return Outcome::ok;
    case EventType::fail: return Outcome::fail;
    default: return Outcome::info;
  }
}

Operation History::operation(OperationIndex o) const {
  FL_ASSERT(o < operation_count());
  const EventIndex invocation = invoked(o);
  const EventIndex completion = completed_[o];
  Operation operation{.index = o,
                      .invoked = invocation,
                      .completed = completion,
                      .outcome = outcome(o),
                      .process = process(invocation),
                      .f = functions_[function(invocation)],
                      .key = key(invocation),
                      .input = copy_of_value(invocation),
                      .output = {}};
  if (operation.outcome == Outcome::ok || operation.outcome == Outcome::fail)
    operation.output = copy_of_value(completion);
  return operation;
}

const Value& History::operation_extra(OperationIndex o, std::string_view name) const {
  if (const EventIndex completion = completed_[o]; completion != none) {
    if (const Value& field = extra(completion).get(name); !field.is_null()) return field;
  }
  return extra(invoked(o)).get(name);
}

}  // namespace faultline
