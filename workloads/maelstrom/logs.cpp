#include "logs.hpp"

#include <algorithm>
#include <map>

#include <faultline/system_event.hpp>

#include "history/base/parse_number.hpp"
#include "live_keys.hpp"

namespace faultline {
namespace {

// Returns the offsets behind what a successful poll has returned.
Value offsets_after(const Value& offsets, const Event& poll) {
  std::vector<Value::Entry> next(offsets.as_map().begin(), offsets.as_map().end());
  for (auto& [key, offset] : next) {
    const Value& records = log_step(poll.value)[1].get(key.as_text());
    if (!records.is_list()) continue;
    for (const Value& record : records.as_list())
      offset = std::max(offset.as_integer(), record.as_list()[0].as_integer() + 1);
  }
  return Value::map(std::move(next));
}

Value offsets_assigned(const Value& offsets, const Event& assign) {
  std::vector<Value::Entry> next;
  for (const Value& key : assign.value.as_list()) {
    const Value& own = offsets.get(key.as_text());
    const Value& first = own.is_null() ? assign.extra.get(committed_offsets_field).get(key.as_text()) : own;
    next.emplace_back(key, first.is_integer() ? std::max<std::int64_t>(first.as_integer(), 0) : 0);
  }
  return Value::map(std::move(next));
}

// Returns -1 unless the value is that of an acknowledged send with a known offset.
std::int64_t offset_of_send(const Value& value) {
  const Value& placed = log_step(value)[2];
  return placed.is_pair() && placed.as_list()[0].is_integer() ? placed.as_list()[0].as_integer() : -1;
}

class LogClients final : public Generator::Node {
 public:
  LogClients(Rng rng, const LogOptions& options)
      : rng_(std::move(rng)), keys_(options.keys, options.sends_per_key), keys_per_poll_(options.keys_per_poll) {}

  [[nodiscard]] Step op(const Context& context) const override {
    const WorkerSet ready = context.ready();
    if (ready.empty()) return Step::pending(never);
    const auto next = std::make_shared<LogClients>(*this);
    const Worker worker = ready.nth(next->rng_.below(ready.size()));
    Invocation invocation = next->sample(worker);
    return Step::invoke(context.only(WorkerSet::of(worker)), std::move(invocation), Generator(next));
  }

  [[nodiscard]] std::optional<Generator> update(const Context& context, const Event& event) const override {
    if (event.type != EventType::ok || (event.f != "poll" && event.f != "assign")) return std::nullopt;
    const auto next = std::make_shared<LogClients>(*this);
    Value& offsets = next->offsets_[context.worker_of(event.process)];
    offsets = event.f == "poll" ? offsets_after(offsets, event) : offsets_assigned(offsets, event);
    return Generator(next);
  }

 private:
  Invocation sample(Worker worker) {
    if (rng_.chance(0.5)) {
      LiveKeys::Key& key = keys_.pick(rng_);
      return send_to_log(std::to_string(key.number), ++key.writes);
    }
    if (offsets_.contains(worker) && rng_.chance(0.875)) return poll_logs(offsets_.at(worker));
    std::vector<Value> keys;
    for (std::int64_t left = rng_.between(1, keys_per_poll_); left > 0; --left) {
      const Value key = std::to_string(keys_.pick(rng_).number);
      if (std::ranges::count(keys, key) == 0) keys.push_back(key);
    }
    return {"assign", Value::list(std::move(keys)), {}};
  }

  Rng rng_;
  LiveKeys keys_;
  std::int64_t keys_per_poll_;
  std::map<Worker, Value> offsets_;  // where the next poll of each consumer begins
};

using HighestOffsets = std::map<Value, std::int64_t>;  // by key

HighestOffsets highest_acknowledged_offsets(const History& history) {
  HighestOffsets highest;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation send = history.operation(o);
    if (send.f != "send" || !send.is_ok()) continue;
    std::int64_t& offset = highest[log_step(send.input)[1]];
    offset = std::max(offset, offset_of_send(send.output));
  }
  return highest;
}

// Polls some logs from the beginning up to their highest offsets. It gives up once the deadline has passed and several
// polls in a row have brought nothing. REQUIRES: it has a single worker.
class LogDrain final : public Generator::Node, public std::enable_shared_from_this<LogDrain> {
 public:
  static constexpr Duration patience = std::chrono::seconds(10);

  LogDrain(HighestOffsets highest, Instant deadline) : highest_(std::move(highest)), deadline_(deadline) {
    std::vector<Value::Entry> offsets;
    for (const auto& entry : highest_) offsets.emplace_back(entry.first, 0);
    offsets_ = Value::map(std::move(offsets));
  }

  // This drain first sends a last message, and waits for that too.
  static Generator with_last_message(const Value& key, std::int64_t highest) {
    const auto drain = std::make_shared<LogDrain>(HighestOffsets{{key, highest}}, never);
    drain->stage_ = Stage::send;
    return Generator(drain);
  }

  [[nodiscard]] Step op(const Context& context) const override {
    if (context.ready().empty()) return Step::pending(never);
    const Generator same(shared_from_this());
    if (stage_ == Stage::send) return Step::invoke(context, send_to_log(highest_.begin()->first, last_message), same);
    if (stage_ == Stage::rewind) {
      std::vector<Value> keys;
      for (const auto& entry : highest_) keys.push_back(entry.first);
      Step step = Step::invoke(context, {"assign", Value::list(std::move(keys)), {}}, same);
      step.event = step.event.with(rewind_field, true);
      return step;
    }
    if (is_drained() || late_polls_ >= most_late_polls) return Step::exhausted();
    return context.now < rests_until_ ? Step::pending(rests_until_) : Step::invoke(context, poll_logs(offsets_), same);
  }

  [[nodiscard]] std::optional<Generator> update(const Context& context, const Event& event) const override {
    if (event.type == EventType::invoke) return std::nullopt;
    const auto next = std::make_shared<LogDrain>(*this);
    next->complete(event, context.now);
    return Generator(next);
  }

 private:
  enum class Stage : std::uint8_t { send, rewind, poll };
  static constexpr std::int64_t last_message = 1'000'000'000;
  static constexpr int most_late_polls = 5;

  [[nodiscard]] bool is_drained() const {
    return !awaits_last_ && std::ranges::all_of(offsets_.as_map(), [this](const Value::Entry& next) {
      return next.second.as_integer() > highest_.at(next.first);
    });
  }

  void complete(const Event& event, Instant now) {
    const bool is_ok = event.type == EventType::ok;
    if (stage_ == Stage::send) {
      awaits_last_ = is_ok;
      deadline_ = now + patience;
    }
    if (stage_ != Stage::poll) {
      stage_ = stage_ == Stage::send ? Stage::rewind : Stage::poll;
      return;
    }
    const Value offsets = is_ok ? offsets_after(offsets_, event) : offsets_;
    if (offsets == offsets_) {
      if (now >= deadline_) ++late_polls_;
      rests_until_ = std::min(now + std::chrono::milliseconds(200), deadline_);
      return;
    }
    offsets_ = offsets;
    late_polls_ = 0;
    if (!awaits_last_) return;
    deadline_ = now + patience;
    for (const Value& record : log_step(event.value)[1].get(highest_.begin()->first.as_text()).as_list())
      awaits_last_ = awaits_last_ && record.as_list()[1] != Value(last_message);
  }

  HighestOffsets highest_;
  Instant deadline_, rests_until_{};
  Value offsets_;
  Stage stage_ = Stage::rewind;
  bool awaits_last_ = false;
  int late_polls_ = 0;
};

}  // namespace

Invocation send_to_log(Value key, Value message) {
  return {"send", Value::list({Value::list({"send", std::move(key), std::move(message)})}), {}};
}

Invocation poll_logs(Value offsets) { return {"poll", Value::list({Value::list({"poll", std::move(offsets)})}), {}}; }

bool are_log_records(const Value& records) {
  return records.is_list() && std::ranges::all_of(records.as_list(), [](const Value& record) {
           return record.is_pair() && record.as_list()[0].is_integer() && record.as_list()[0].as_integer() < INT64_MAX;
         });
}

Generator producers_and_consumers(Rng rng, const LogOptions& options) {
  return make_generator<LogClients>(std::move(rng), options);
}

Generator drain_logs(const History& history) {
  std::vector<Generator> drains;
  for (const auto& [key, offset] : highest_acknowledged_offsets(history))
    drains.push_back(LogDrain::with_last_message(key, offset));
  return concurrent_keys(
      1, [drains](std::uint64_t n) { return n < drains.size() ? std::optional(Keyed{{}, drains[n]}) : std::nullopt; });
}

Generator poll_logs_on_each_worker(const History& history) {
  // A node may need a call of a service for each message, so one poll of all keys could time out.
  constexpr std::size_t keys_per_poll = 4;
  HighestOffsets left = highest_acknowledged_offsets(history);
  if (left.empty()) return {};
  // Maelstrom waits for ten seconds, and then polls for ten more.
  const EventIndex last_request = history.invoked(static_cast<OperationIndex>(history.operation_count() - 1));
  const Instant deadline = history.time(std::max(last_request, last_fault_note(history))) + 2 * LogDrain::patience;
  std::vector<Generator> drains;
  while (!left.empty()) {
    HighestOffsets batch;
    while (!left.empty() && batch.size() < keys_per_poll) batch.insert(left.extract(left.begin()));
    drains.push_back(make_generator<LogDrain>(std::move(batch), deadline));
  }
  return each_worker(sequence(std::move(drains)));
}

bool is_unrecorded_log(const Value& key) { return leading_number<std::int64_t>(key.as_text()) >= first_probe_number; }

}  // namespace faultline
