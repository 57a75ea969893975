// The end of an `mvcc` run. A lost event shows only when a later one arrives, so every open watch gets a last write.
#include <algorithm>
#include <set>

#include "mvcc.hpp"
#include "watchers.hpp"

namespace faultline::mvcc_workload {
namespace {

constexpr std::size_t most_last_keys = 20;
constexpr int most_attempts = 10;
// Polls in a row without an event, each of 100 ms. Counted, not timed: a starved harness does not run out of them.
constexpr int most_idle_polls = 100;

struct MvccEnding final : Generator::Node {
  struct Reader {
    Stream stream;
    int attempts = 0, idle_polls = 0;
    bool has_read = false;  // linearizably, so its node has the last write
  };

  explicit MvccEnding(const History& history) {
    for (EventIndex e = 0; e < history.size(); ++e) {
      if (history.functions()[history.function(e)] == "watch" && history.process(e) >= 0)
        readers[history.process(e)].stream.observe(history.event(e));
    }
    for (const auto& [process, reader] : readers) {
      for (const Stream::Watch& watch : reader.stream.watches) {
        if (keys.size() < most_last_keys) keys.insert(watch.request.get("key"));
      }
    }
    keys.insert(first_key);
  }

  Step op(const Context& context) const override {
    const WorkerSet ready = context.ready();
    if (is_writing || ready.empty()) return Step::pending(never);
    if (last_write == 0 && write_attempts < most_attempts) return write(context);
    for (std::size_t i = 0; i < ready.size(); ++i) {
      const Worker worker = ready.nth(i);
      const auto known = readers.find(context.process_of(worker));
      if (auto invocation = next_of(known == readers.end() ? Reader() : known->second))
        return Step::invoke(context.only(WorkerSet::of(worker)), std::move(*invocation),
                            make_generator<MvccEnding>(*this));
    }
    return ready == context.workers ? Step::exhausted() : Step::pending(never);
  }

  std::optional<Generator> update(const Context&, const Event& event) const override {
    if (event.type == EventType::invoke) return std::nullopt;
    MvccEnding next = *this;
    Reader& reader = next.readers[event.process];
    if (event.f == "transaction") {
      next.is_writing = false;
      if (event.type == EventType::ok) next.last_write = number_of(event.value, "revision");
    } else if (event.f == "range") {
      ++reader.attempts;
      reader.has_read = event.type == EventType::ok && number_of(event.value, "revision") >= last_write;
    } else if (event.f == "watch") {
      const auto has_events = [](const Value& response) { return !response.get("events").is_null(); };
      const bool has_advanced = std::ranges::any_of(items_of(event.value, "responses"), has_events);
      reader.idle_polls = has_advanced && reader.idle_polls < most_idle_polls ? 0 : reader.idle_polls + 1;
      reader.stream.observe(event);
    }
    return make_generator<MvccEnding>(std::move(next));
  }

 private:
  // The values of the main phase are positive.
  [[nodiscard]] Step write(const Context& context) const {
    MvccEnding next = *this;
    next.is_writing = true;
    ++next.write_attempts;
    std::vector<Value> steps;
    for (const Value& key : keys)
      steps.push_back(Value::map({{"put", Value::map({{"key", key}, {"value", -next.write_attempts}})}}));
    return Step::invoke(context, {"transaction", Value::map({{"then", Value::list(std::move(steps))}}), {}},
                        make_generator<MvccEnding>(std::move(next)));
  }

  [[nodiscard]] bool awaits_last_write(const Stream::Watch& watch) const {
    return watch.seen < last_write && number_of(watch.request, "start") <= last_write &&
           watch.request.get("no_put").is_null() && keys.contains(watch.request.get("key"));
  }

  [[nodiscard]] std::optional<Invocation> next_of(const Reader& reader) const {
    if (!reader.has_read) {
      if (reader.attempts >= 2) return std::nullopt;
      return Invocation{"range", Value::map({{"key", first_key}, {"end", end_of_keys}}), {}};
    }
    std::vector<Value> waiting;
    for (const Stream::Watch& watch : reader.stream.watches) {
      if (awaits_last_write(watch)) waiting.emplace_back(watch.id);
    }
    if (waiting.empty() || reader.idle_polls > most_idle_polls) return std::nullopt;
    if (reader.idle_polls < most_idle_polls) return reader.stream.poll();
    return reader.stream.poll(
        {}, {{"due", Value::map({{"revision", last_write}, {"watches", Value::list(std::move(waiting))}})}});
  }

  std::map<Process, Reader> readers;
  std::set<Value> keys;  // of the last write
  std::int64_t last_write = 0;
  int write_attempts = 0;
  bool is_writing = false;
};

}  // namespace

Generator ending(const History& history) { return make_generator<MvccEnding>(history); }

}  // namespace faultline::mvcc_workload
