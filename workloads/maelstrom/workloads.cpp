#include "workloads.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "live_keys.hpp"
#include "logs.hpp"
#include "transactions.hpp"

namespace faultline {
namespace {

// `queues` stands for objects that cannot be read again, as in the workload `program`.
constexpr WorkloadInfo maelstrom_infos[] = {
    {"lin-kv", "cas-register", "Maelstrom: reads, writes and compare-and-sets of unique values", Objects::values,
     "read|write|cas"},
    {"echo", "echo", "Maelstrom: each request is sent back", Objects::queues, "echo", "echo"},
    {"unique-ids", "unique-ids", "Maelstrom: no id is generated twice", Objects::queues, "generate", "ids"},
    {"broadcast", "broadcast", "Maelstrom: each message reaches every node in the end", Objects::sets, "read|add",
     "set"},
    {"g-set", "g-set", "Maelstrom: a set that only grows, and converges", Objects::sets, "read|add", "set"},
    {"g-counter", "g-counter", "Maelstrom: a counter that only grows, and converges", Objects::values, "read|add",
     "counter"},
    {"pn-counter", "pn-counter", "Maelstrom: a counter that rises and falls, and converges", Objects::values,
     "read|add", "counter"},
    {"txn-list-append", "txn", "Maelstrom: transactions that read lists and append to them", Objects::transactions,
     "txn"},
    {"txn-rw-register", "txn", "Maelstrom: transactions that read and write registers", Objects::transactions, "txn"},
    {"kafka", "log", "Maelstrom: sends to logs, polls, and committed offsets", Objects::queues, "poll|send"},
};

// A cas mostly expects what the key would hold if operations took effect in order, so that many succeed.
Invocation next_of_registers(LiveKeys& keys, Rng& rng) {
  LiveKeys::Key& key = keys.pick(rng);
  const Value name = fmt::format("r{}", key.number);
  if (rng.chance(0.5)) return {"read", {}, name};
  const std::int64_t value = ++key.writes;
  if (value == 1 || rng.chance(0.5)) {
    key.expected = value;
    return {"write", value, name};
  }
  const std::int64_t from = rng.chance(0.75) ? key.expected : rng.between(1, value - 1);
  if (from == key.expected) key.expected = value;
  return {"cas", Value::list({from, value}), name};
}

Invocation next_transaction(const char* write, std::int64_t longest, LiveKeys& keys, Rng& rng) {
  std::vector<Value> steps;
  for (std::int64_t left = rng.between(1, longest); left > 0; --left) {
    LiveKeys::Key& key = keys.pick(rng);
    steps.push_back(rng.chance(0.5) ? Value::list({"r", key.number, {}})
                                    : Value::list({write, key.number, ++key.writes}));
  }
  return {"txn", Value::list(std::move(steps)), {}};
}

Invocation next_of_one_object(const WorkloadInfo& workload, std::int64_t& count, Rng& rng) {
  if (workload.name == "echo") return {"echo", fmt::format("Please echo {}", count++), workload.only_key};
  if (workload.name == "unique-ids") return {"generate", {}, workload.only_key};
  if (rng.chance(0.5)) return {"read", {}, workload.only_key};
  if (workload.objects == Objects::sets) return {"add", count++, workload.only_key};
  return {"add", rng.between(workload.name == "pn-counter" ? -5 : 0, 4), workload.only_key};
}

Generator read_each_key_once(const History& history) {
  std::vector<Invocation> reads;
  for (const Value& key : history.keys()) {
    if (!key.is_null()) reads.push_back({"read", {}, key});
  }
  return operations(std::move(reads));
}

// Only the marked reads count. A counter on seq-kv that is read again and again would catch up by that alone.
Generator read_once_on_each_worker(const History& history) {
  const auto marked = [](const Event& read) { return read.with("final?", true); };
  return each_worker(map(marked, read_each_key_once(history)));
}

Workload unpaced_workload(const WorkloadInfo& info, const Rng& rng, std::size_t keys, const KeyLimits& limits) {
  if (info.model == "log") {
    const LogOptions options{.keys = keys, .sends_per_key = limits.writes_per_key.value_or(200), .keys_per_poll = 4};
    return {info, producers_and_consumers(rng, options), poll_logs_on_each_worker};
  }
  if (info.objects == Objects::transactions) {
    const char* write = info.name == "txn-list-append" ? "append" : "w";
    const auto next = [=](LiveKeys& live, const Context&, Rng& r) {
      return next_transaction(write, limits.transaction_length, live, r);
    };
    return {info, unfold<LiveKeys>(rng, LiveKeys(keys, limits.writes_per_key.value_or(16)), next), final_transactions};
  }
  if (info.only_key.empty()) {
    const auto next = [](LiveKeys& live, const Context&, Rng& r) { return next_of_registers(live, r); };
    return {info, unfold<LiveKeys>(rng, LiveKeys(keys, limits.writes_per_key.value_or(100)), next), read_each_key_once};
  }
  const auto next = [info](std::int64_t& count, const Context&, Rng& r) { return next_of_one_object(info, count, r); };
  return {info, unfold<std::int64_t>(rng, 0, next), only_converges(info) ? read_once_on_each_worker : nullptr};
}

}  // namespace

std::span<const WorkloadInfo> maelstrom_workloads() { return maelstrom_infos; }

bool is_of_maelstrom(const WorkloadInfo& workload) {
  return std::ranges::count(maelstrom_infos, workload.name, &WorkloadInfo::name) > 0;
}

bool only_converges(const WorkloadInfo& workload) {
  return is_of_maelstrom(workload) && workload.functions == "read|add";
}

Workload make_maelstrom_workload(const WorkloadInfo& workload, const WorkloadOptions& options,
                                 const KeyLimits& limits) {
  const Rng rng = Rng(options.seed).fork("workload").fork(workload.name);
  Workload made = unpaced_workload(workload, rng.fork("operations"), options.keys, limits);
  made.clients = stagger(rng.fork("pace"), Duration(std::llround(1e9 / options.rate)), made.clients);
  return made;
}

}  // namespace faultline
