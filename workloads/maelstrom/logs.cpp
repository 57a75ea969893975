#include "logs.hpp"

#include <algorithm>
#include <map>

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
    const Value& first = own.is_null() ? assign.extra.get("committed").get(key.as_text()) : own;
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

// Drains one log. REQUIRES: it has a single worker.
class LogDrain final : public Generator::Node, public std::enable_shared_from_this<LogDrain> {
 public:
  LogDrain(const Value& key, std::int64_t highest) : key_(key), offsets_(Value::map({{key, 0}})), highest_(highest) {}

  [[nodiscard]] Step op(const Context& context) const override {
    if (context.ready().empty()) return Step::pending(never);
    const Generator same(shared_from_this());
    if (stage_ == Stage::send) return Step::invoke(context, send_to_log(key_, last_message), same);
    if (stage_ == Stage::rewind) {
      Step step = Step::invoke(context, {"assign", Value::list({key_}), {}}, same);
      step.event = step.event.with(rewind_field, true);
      return step;
    }
    const bool is_drained = !awaits_last_ && offsets_.get(key_.as_text()).as_integer() > highest_;
    if (is_drained || context.now > progressed_ + std::chrono::seconds(10)) return Step::exhausted();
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

  void complete(const Event& event, Instant now) {
    const bool is_ok = event.type == EventType::ok;
    if (stage_ != Stage::poll) {
      if (stage_ == Stage::send) awaits_last_ = is_ok;
      stage_ = stage_ == Stage::send ? Stage::rewind : Stage::poll;
      progressed_ = now;
      return;
    }
    const Value offsets = is_ok ? offsets_after(offsets_, event) : offsets_;
    if (offsets == offsets_) {
      rests_until_ = now + std::chrono::milliseconds(100);
      return;
    }
    offsets_ = offsets;
    progressed_ = now;
    for (const Value& record : log_step(event.value)[1].get(key_.as_text()).as_list())
      awaits_last_ = awaits_last_ && record.as_list()[1] != Value(last_message);
  }

  Value key_, offsets_;
  std::int64_t highest_;  // of the offsets that the workload's sends got
  Stage stage_ = Stage::send;
  bool awaits_last_ = false;
  Instant progressed_{}, rests_until_{};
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
  std::map<Value, std::int64_t> highest;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation send = history.operation(o);
    if (send.f != "send" || !send.is_ok()) continue;
    std::int64_t& offset = highest[log_step(send.input)[1]];
    offset = std::max(offset, offset_of_send(send.output));
  }
  std::vector<Generator> drains;
  for (const auto& [key, offset] : highest) drains.push_back(make_generator<LogDrain>(key, offset));
  return concurrent_keys(
      1, [drains](std::uint64_t n) { return n < drains.size() ? std::optional(Keyed{{}, drains[n]}) : std::nullopt; });
}

}  // namespace faultline
