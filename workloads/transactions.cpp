#include "transactions.hpp"

#include <set>

namespace faultline {
namespace {

// Keys are numbers. One that has had its writes retires for a new one; of pairs it is the number of the pair.
struct HotKeys {
  struct Key {
    std::int64_t number = 0, writes = 0;
  };
  std::vector<Key> keys;
  std::int64_t used = 0;

  Key& any(Rng& rng) { return keys[rng.below(keys.size())]; }
  void retire_after(std::int64_t writes, Key& key) {
    if (key.writes >= writes) key = {.number = used++};
  }
};

constexpr std::int64_t writes_of_a_key = 32;

Value read_step(Value key) { return Value::list({"r", std::move(key), {}}); }

std::vector<Value> mixed_steps(bool appends, double reads, HotKeys& hot, Rng& rng) {
  std::vector<Value> steps;
  for (std::int64_t left = rng.between(1, 4); left > 0; --left) {
    HotKeys::Key& key = hot.any(rng);
    const bool writes = !rng.chance(reads);
    if (!writes || !appends) steps.push_back(read_step(key.number));
    if (writes) steps.push_back(Value::list({appends ? "append" : "w", key.number, ++key.writes}));
    hot.retire_after(writes_of_a_key, key);
  }
  return steps;
}

// One key of a pair is written, after a read of that one alone or of both; or both are only read.
std::vector<Value> steps_on_a_pair(bool reads_both, double reads, HotKeys& hot, Rng& rng) {
  HotKeys::Key& pair = hot.any(rng);
  const std::int64_t key = 2 * pair.number + rng.between(0, 1);
  std::vector<Value> steps{read_step(key), read_step(key ^ 1)};
  if (rng.chance(reads)) return steps;
  if (!reads_both) steps.pop_back();
  steps.push_back(Value::list({"w", key, ++pair.writes}));
  hot.retire_after(writes_of_a_key, pair);
  return steps;
}

// Both keys of up to ten neighbouring pairs.
std::vector<Value> wide_read(const HotKeys& hot, Rng& rng) {
  constexpr std::size_t most_pairs = 10;
  const std::size_t pairs = std::min(hot.keys.size(), most_pairs), first = rng.below(hot.keys.size());
  std::vector<Value> steps;
  for (std::size_t i = first; i < first + pairs; ++i) {
    const std::int64_t pair = hot.keys[i % hot.keys.size()].number;
    steps.insert(steps.end(), {read_step(2 * pair), read_step(2 * pair + 1)});
  }
  return steps;
}

}  // namespace

Generator transactions_of(TransactionShape shape, Rng rng, const WorkloadOptions& options) {
  using enum TransactionShape;
  const bool has_pairs = shape == long_fork || shape == write_skew;
  HotKeys first;
  while (first.keys.size() < (has_pairs ? (options.keys + 1) / 2 : options.keys))
    first.keys.push_back({.number = first.used++});
  const auto steps_of = [=, reads = options.read_fraction, is_wide = options.wide_reads](HotKeys& hot, Rng& r) {
    if (!has_pairs) return mixed_steps(shape == append, reads, hot, r);
    if (shape == write_skew) return steps_on_a_pair(true, 0, hot, r);
    if (!is_wide) return steps_on_a_pair(false, reads, hot, r);
    return r.chance(reads) ? wide_read(hot, r) : steps_on_a_pair(false, 0, hot, r);
  };
  return unfold<HotKeys>(std::move(rng), std::move(first), [steps_of](HotKeys& hot, const Context&, Rng& r) {
    return std::optional(Invocation{"txn", Value::list(steps_of(hot, r)), {}});
  });
}

std::vector<Invocation> transactions_that_read(std::span<const Value> keys) {
  constexpr std::size_t keys_at_once = 16;
  std::vector<Invocation> reads;
  for (std::size_t first = 0; first < keys.size(); first += keys_at_once) {
    reads.push_back(
        {"txn", Value::list(keys.subspan(first, std::min(keys_at_once, keys.size() - first)), read_step), {}});
  }
  return reads;
}

Generator final_transactions(const History& history) {
  std::set<Value> seen;
  std::vector<Value> keys;
  for (auto o = static_cast<OperationIndex>(history.operation_count()); o-- > 0;) {
    for (const Value& step : history.value(history.invoked(o)).as_list()) {
      if (seen.insert(step.as_list()[1]).second) keys.push_back(step.as_list()[1]);
    }
  }
  const std::vector<Invocation> reads = transactions_that_read(keys);
  return reads.empty() ? operations({}) : sequence({each_worker(operations({reads.front()})), operations(reads)});
}

Generator transfers(Rng rng, const WorkloadOptions& options) {
  return unfold<bool>(std::move(rng), true, [reads = options.read_fraction](bool&, const Context&, Rng& r) {
    if (r.chance(reads)) return std::optional(Invocation{"read", {}, {}});
    const std::int64_t from = r.between(0, bank_accounts - 1),
                       to = (from + r.between(1, bank_accounts - 1)) % bank_accounts;
    return std::optional(Invocation{
        "transfer", Value::map({{"from", from}, {"to", to}, {"amount", r.between(1, opening_balance / 2)}}), {}});
  });
}

}  // namespace faultline
