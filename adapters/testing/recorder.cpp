#include <faultline/assert.hpp>
#include <faultline/recorder.hpp>

#include <algorithm>
#include <memory>

#include "call_observer.hpp"
#include "history/read/recording/null_argument.hpp"

namespace faultline {
namespace {

// The recorder's atomics order the calls that do not overlap. If ThreadSanitizer knew that, it would report no race between
// them. So it must not instrument these two functions, and they use no std::atomic, whose members it would instrument.
#if defined(__clang__)
#define FL_UNSEEN_BY_SANITIZERS __attribute__((noinline, disable_sanitizer_instrumentation))
#else
#define FL_UNSEEN_BY_SANITIZERS __attribute__((noinline, no_sanitize_thread))
#endif

FL_UNSEEN_BY_SANITIZERS std::uint64_t take_number(std::uint64_t& counter) {
  return __atomic_fetch_add(&counter, 1, __ATOMIC_SEQ_CST);
}

FL_UNSEEN_BY_SANITIZERS HistoryRecorder::Client* replace_latest(HistoryRecorder::Client*& latest,
                                                                HistoryRecorder::Client* added) {
  return __atomic_exchange_n(&latest, added, __ATOMIC_SEQ_CST);
}

// In histories of other recorders, a null may stand for an argument that only the completion has.
OperationIndex record_invocation(History& history, Event invocation) {
  static const Value marked = Value::map({{null_argument_field, true}});
  if (invocation.value.is_null()) invocation.extra = marked;
  return history.operation_of(history.append(std::move(invocation)).value());
}

}  // namespace

// Each event reads the clock and then takes its number, as close to the call as it can. A narrow interval leaves the
// checker fewer orders that could excuse a wrong answer.
void HistoryRecorder::Client::invoke(std::string_view f, Value input, Value key) {
  FL_ASSERT(!is_calling() && "a client makes one call at a time: give each thread a client of its own");
  entries_.push_back({.f = std::string(f), .key = std::move(key), .value = std::move(input), .time = recorder_.now()});
  entries_.back().number = take_number(recorder_.events_);
  if (detail::call_observer != nullptr) detail::call_observer(true);
}

void HistoryRecorder::Client::complete(EventType type, Value value) {
  if (detail::call_observer != nullptr) detail::call_observer(false);
  const Instant time = recorder_.now();
  const std::uint64_t number = take_number(recorder_.events_);
  FL_ASSERT(is_calling() && "a completion needs an invocation");
  entries_.push_back({.type = type, .f = {}, .key = {}, .value = std::move(value), .time = time, .number = number});
}

void HistoryRecorder::Client::ok(Value output) { complete(EventType::ok, std::move(output)); }
void HistoryRecorder::Client::fail(Value error) { complete(EventType::fail, std::move(error)); }
void HistoryRecorder::Client::info(Value error) { complete(EventType::info, std::move(error)); }

HistoryRecorder::~HistoryRecorder() {
  for (Client* next = latest_; next != nullptr;) {
    const std::unique_ptr<Client> owned(next);
    next = owned->earlier_;
  }
}

HistoryRecorder::Client& HistoryRecorder::client() {
  auto* const added = new Client(*this);
  added->earlier_ = replace_latest(latest_, added);
  return *added;
}

Instant HistoryRecorder::now() const {
  return Instant(std::chrono::duration_cast<Duration>(std::chrono::steady_clock::now() - begun_));
}

History HistoryRecorder::history() const {
  struct Caller {
    Process process = nemesis_process;  // none yet, or retired
    OperationIndex open = none;
  };
  std::deque<Caller> callers;
  std::vector<std::pair<const Client::Entry*, Caller*>> in_order(events_);
  for (const Client* one = latest_; one != nullptr; one = one->earlier_) {
    Caller& caller = callers.emplace_back();
    for (const Client::Entry& entry : one->entries_) in_order.at(entry.number) = {&entry, &caller};
  }

  History recorded;
  Process next_process = 0;
  Instant time{};
  for (const auto& [entry, caller] : in_order) {
    FL_ASSERT(entry != nullptr && "join the threads before asking for the history");
    // A thread may be held up between reading the clock and taking its number.
    time = std::max(time, entry->time);
    if (caller->process == nemesis_process) caller->process = next_process++;
    switch (entry->type) {
      case EventType::invoke:
        caller->open = record_invocation(
            recorded,
            {.process = caller->process, .f = entry->f, .key = entry->key, .value = entry->value, .time = time});
        break;
      case EventType::ok: recorded.ok(caller->open, entry->value, time); break;
      case EventType::fail: recorded.fail(caller->open, entry->value, time); break;
      case EventType::info:
        recorded.info(caller->open, entry->value, time);
        caller->process = nemesis_process;
        break;
    }
  }
  return recorded;
}

}  // namespace faultline
