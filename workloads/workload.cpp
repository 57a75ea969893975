#include <faultline/workload.hpp>

#include <ranges>

#include <faultline/text.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <set>

#include "cold_keys.hpp"
#include "history/base/unknown_word.hpp"
#include "locks.hpp"
#include "maelstrom/logs.hpp"
#include "maelstrom/workloads.hpp"
#include "mvcc/mvcc.hpp"
#include "proposed.hpp"
#include "transactions.hpp"

namespace faultline {

namespace {

constexpr std::size_t most_keys = 1000;
constexpr double highest_rate = 1e6;
constexpr std::size_t most_final_keys = 100;
constexpr double put_share = 0.125;  // of kv-append's writes: appends must have something to pile up on

constexpr double set_read_share = 0.1;  // of the reads that others would do: each returns a whole set
constexpr std::int64_t longest_ttl_ms = 3'600'000;

struct Slot {
  std::uint64_t key = 0;
  std::uint64_t operations = 0;
  std::int64_t writes = 0;
};

struct Live {
  std::vector<Slot> slots;
  std::uint64_t keys_used = 0;
};

// What to do with a key; `writes` counts up for every value that must be new to it.
using KeyDraw = std::function<Invocation(std::int64_t& writes, Rng& rng)>;

Generator on_live_keys(Rng rng, const WorkloadOptions& options, std::uint64_t ops_per_key, std::string_view prefix,
                       KeyDraw draw) {
  Live live{.slots = std::vector<Slot>(options.keys), .keys_used = options.keys};
  for (std::size_t i = 0; i < live.slots.size(); ++i) live.slots[i].key = i;
  const auto next = [=, name = std::string(prefix), draw = std::move(draw)](Live& state, const Context&, Rng& r) {
    Slot& slot = state.slots[r.below(state.slots.size())];
    Invocation invocation = draw(slot.writes, r);
    invocation.key = name + std::to_string(slot.key);
    if (++slot.operations == ops_per_key) slot = {.key = state.keys_used++};
    return std::optional(std::move(invocation));
  };
  return unfold<Live>(std::move(rng), std::move(live), next);
}

KeyDraw register_draw(const WorkloadOptions& options) {
  return [reads = options.read_fraction](std::int64_t& writes, Rng& rng) {
    if (rng.chance(reads)) return Invocation{"read", {}, {}};
    return Invocation{"write", ++writes, {}};
  };
}

KeyDraw cas_draw(const WorkloadOptions& options) {
  return [reads = options.read_fraction, values = options.value_count](std::int64_t&, Rng& rng) {
    if (rng.chance(reads)) return Invocation{"read", {}, {}};
    const std::int64_t to = rng.between(0, values - 1);
    if (rng.chance(0.5)) return Invocation{"write", to, {}};
    const std::int64_t from = (to + rng.between(1, values - 1)) % values;  // a cas to the same value changes nothing
    return Invocation{"cas", Value::list({from, to}), {}};
  };
}

KeyDraw append_draw(const WorkloadOptions& options) {
  return [reads = options.read_fraction](std::int64_t& writes, Rng& rng) {
    if (rng.chance(reads)) return Invocation{"get", {}, {}};
    const char* f = rng.chance(put_share) ? "put" : "append";
    return Invocation{f, std::to_string(++writes) + ",", {}};
  };
}

KeyDraw set_draw(const WorkloadOptions& options) {
  return [reads = options.read_fraction * set_read_share](std::int64_t& writes, Rng& rng) {
    if (rng.chance(reads)) return Invocation{"read", {}, {}};
    return Invocation{"add", ++writes, {}};
  };
}

// Reads of keys that are always in use.
Generator reads_of(Rng rng, const WorkloadOptions& options) {
  return unfold<bool>(std::move(rng), true, [keys = options.keys](bool&, const Context&, Rng& r) {
    return std::optional(Invocation{"read", {}, "r" + std::to_string(r.below(keys))});
  });
}

std::function<Generator(const History&)> final_reads_of(std::string_view f, std::size_t keys) {
  return [f = std::string(f), most = std::min(keys, most_final_keys)](const History& history) {
    std::set<Value> seen;
    std::vector<Invocation> reads;
    for (auto o = history.operation_count(); o-- > 0 && reads.size() < most;) {
      const Value& key = history.key(history.invoked(static_cast<OperationIndex>(o)));
      if (seen.insert(key).second) reads.push_back({f, {}, key});
    }
    return each_worker(operations(std::move(reads)));
  };
}

// Every set once, the last ones by every worker: an element may be lost from a set long retired.
std::function<Generator(const History&)> final_reads_of_sets(std::size_t keys) {
  return [latest = final_reads_of("read", keys)](const History& history) {
    std::set<Value> seen;
    std::vector<Invocation> reads;
    for (OperationIndex o = 0; o < history.operation_count(); ++o) {
      const Value& key = history.key(history.invoked(o));
      if (seen.insert(key).second) reads.push_back({"read", {}, key});
    }
    return sequence({latest(history), operations(std::move(reads))});
  };
}

Result<void> check_options(const WorkloadOptions& options) {
  const auto refuse = [](std::string message, std::string remedy) {
    return Error::bad_input(std::move(message), std::move(remedy));
  };
  if (options.keys < 1 || options.keys > most_keys) {
    return refuse(fmt::format("keys = {} is out of range", options.keys), fmt::format("choose 1 to {}", most_keys));
  }
  if (!(options.rate > 0 && options.rate <= highest_rate)) {
    return refuse(fmt::format("rate = {}/s is out of range", options.rate),
                  fmt::format("choose more than 0/s and at most {}/s", highest_rate));
  }
  if (!(options.read_fraction >= 0 && options.read_fraction <= 1)) {
    return refuse(fmt::format("read fraction = {} is out of range", options.read_fraction), "choose 0 to 1");
  }
  if (options.ttl < std::chrono::seconds(1) || options.ttl > std::chrono::milliseconds(longest_ttl_ms)) {
    return refuse(fmt::format("ttl = {} is out of range", to_text(options.ttl)), "choose 1s to 1h");
  }
  return {};
}

// --- the workloads ---------------------------------------------------------------------------------------------------

// What the clients do, as fast as they are asked; and what they read in the end, if anything.
struct Work {
  Generator operations;
  std::function<Generator(const History&)> final_reads;
  bool is_paced = false;  // by itself
};

Work on_registers(const Rng& rng, const WorkloadOptions& options, std::uint64_t ops_per_key, KeyDraw draw) {
  Generator all = on_live_keys(rng.fork("operations"), options, ops_per_key, "r", std::move(draw));
  if (options.readers > 0 && ops_per_key == 0)
    all = reserve({{static_cast<Worker>(options.readers), reads_of(rng.fork("readers"), options)}}, all);
  return {std::move(all), final_reads_of("read", options.keys)};
}

std::uint64_t lifetime_of_keys(const WorkloadOptions& options) { return options.ops_per_key.value_or(200); }

std::int64_t ttl_ms_of(const WorkloadOptions& options) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(options.ttl).count();
}

Result<Work> use_registers(const Rng& rng, const WorkloadOptions& options) {
  return on_registers(rng, options, options.ops_per_key.value_or(0), register_draw(options));
}

Result<Work> use_cas_registers(const Rng& rng, const WorkloadOptions& options) {
  if (options.value_count < 2)
    return Error::bad_input(fmt::format("{} values are too few for cas-register", options.value_count),
                            "choose at least 2");
  return on_registers(rng, options, lifetime_of_keys(options), cas_draw(options));
}

Result<Work> use_strings(const Rng& rng, const WorkloadOptions& options) {
  return Work{on_live_keys(rng.fork("operations"), options, lifetime_of_keys(options), "k", append_draw(options)),
              final_reads_of("get", options.keys)};
}

Result<Work> use_sets(const Rng& rng, const WorkloadOptions& options) {
  return Work{on_live_keys(rng.fork("operations"), options, lifetime_of_keys(options), "s", set_draw(options)),
              final_reads_of_sets(options.keys)};
}

// More is taken than put, so that queues stay short and what is lost is missed soon.
Result<Work> use_queues(const Rng& rng, const WorkloadOptions& options) {
  const auto draw = [](std::int64_t& writes, Rng& r) {
    return r.chance(0.55) ? Invocation{"dequeue", {}, {}} : Invocation{"enqueue", ++writes, {}};
  };
  return Work{on_live_keys(rng.fork("operations"), options, lifetime_of_keys(options), "q", draw),
              final_reads_of("dequeue", options.keys)};
}

Result<Work> use_logs(const Rng& rng, const WorkloadOptions& options) {
  return Work{producers_and_consumers(rng.fork("operations"), {.keys = options.keys}), drain_logs};
}

template <bool Fenced>
Result<Work> use_locks(const Rng& rng, const WorkloadOptions& options) {
  return Work{
      lock_work(rng.fork("operations"), {.locks = options.keys, .ttl_ms = ttl_ms_of(options), .fenced = Fenced})};
}

Result<Work> use_leases(const Rng& rng, const WorkloadOptions& options) {
  return Work{lease_work(rng.fork("operations"), {.keys = options.keys, .ttl_ms = ttl_ms_of(options)})};
}

template <TransactionShape Of>
Result<Work> use_transactions(const Rng& rng, const WorkloadOptions& options) {
  return Work{transactions_of(Of, rng.fork("operations"), options), final_transactions};
}

Result<Work> use_accounts(const Rng& rng, const WorkloadOptions& options) {
  return Work{transfers(rng.fork("operations"), options), final_reads_of("read", 1)};
}

Result<Work> use_revisions(const Rng& rng, const WorkloadOptions& options) {
  const MvccSettings settings = options.mvcc ? *options.mvcc : sample_mvcc_settings({.seed = options.seed}).value();
  return Work{mvcc_workload::clients(rng.fork("operations"), options, settings), mvcc_workload::ending, true};
}

Generator with_cold_keys(const Rng& rng, const WorkloadInfo& info, const WorkloadOptions& options, Generator hot) {
  const auto next = [](ColdKeys& keys, const Context&, Rng& r) { return std::optional(keys.next(r)); };
  Generator cold = unfold<ColdKeys>(rng.fork("operations"), ColdKeys(info.model == "kv", options.deletes), next);
  return mix(rng.fork("mix"), {{9, std::move(hot)}, {1, std::move(cold)}});
}

struct WorkloadRow {
  WorkloadInfo info;
  Result<Work> (*work)(const Rng& rng, const WorkloadOptions& options);
};

// A row is enough for the command line, campaigns, hunts and the built-in targets.
constexpr WorkloadRow workload_rows[] = {
    {{"register", "register", "reads and writes of unique values on many keys", Objects::values, "read|write"},
     use_registers},
    {{"cas-register", "cas-register", "reads, writes and compare-and-sets of few values on many keys", Objects::values,
      "read|write|cas"},
     use_cas_registers},
    {{"kv-append", "kv", "gets, puts and appends of unique tokens on many keys", Objects::values, "get|put|append"},
     use_strings},
    {{"set", "set", "additions of unique elements to many sets, and reads of whole sets", Objects::sets, "read|add"},
     use_sets},
    {{"queue", "fifo-queue", "unique elements through many first-in, first-out queues", Objects::queues,
      "dequeue|enqueue", "", "unordered-queue"},
     use_queues},
    {{"log", "log", "unique messages sent to Kafka-style logs, and polled by offset", Objects::queues, "poll|send"},
     use_logs},
    {{"lock", "mutex", "a few locks with leases, acquired, held and released", Objects::locks, "acquire|release"},
     use_locks<false>},
    {{"fenced-lock", "fencing",
      "the same with fencing tokens: the protected resource rejects tokens older than one it has seen", Objects::locks,
      "acquire|release"},
     use_locks<true>},
    {{"lease", "lease", "keys with leases, kept alive for a while, and read until they are gone", Objects::leases,
      "read|grant|keep"},
     use_leases},
    {{"append", "txn", "transactions that read lists and append to them", Objects::transactions, "txn"},
     use_transactions<TransactionShape::append>},
    {{"wr", "txn", "transactions on registers; each write follows a read of its key", Objects::transactions, "txn"},
     use_transactions<TransactionShape::read_then_write>},
    {{"long-fork", "txn", "writes to one key, and reads of many", Objects::transactions, "txn"},
     use_transactions<TransactionShape::long_fork>},
    {{"write-skew", "txn", "transactions that read both keys of a pair and write one", Objects::transactions, "txn"},
     use_transactions<TransactionShape::write_skew>},
    {{"bank", "bank-total", "transfers between accounts, whose total never changes; none is overdrawn",
      Objects::accounts, "read|transfer", "", "bank-total-overdraft|bank|bank-overdraft"},
     use_accounts},
    {{"mvcc", "mvcc", "revisions, ranges, watches and compaction, as etcd has them; the mix is random per seed",
      Objects::revisions, "range|put|delete|transaction|grant|revoke|compact|defragment|watch|begin"},
     use_revisions},
};

Result<const WorkloadRow*> row_of(std::string_view name) {
  std::vector<std::string_view> names;
  for (const WorkloadRow& row : workload_rows) {
    if (row.info.name == name) return &row;
    names.push_back(row.info.name);
  }
  return unknown_word("workload", name, names);
}

}  // namespace

std::span<const WorkloadInfo> workloads() {
  static constexpr auto infos = [] {
    std::array<WorkloadInfo, std::size(workload_rows)> all{};
    for (std::size_t i = 0; i < all.size(); ++i) all[i] = workload_rows[i].info;
    return all;
  }();
  return infos;
}

Result<WorkloadInfo> find_workload(std::string_view name) {
  if (name == program_workload.name) return program_workload;
  for (const WorkloadInfo& info : maelstrom_workloads()) {
    if (info.name == name) return info;
  }
  const auto row = row_of(name);
  if (!row) return row.error();
  return row.value()->info;
}

Result<WorkloadInfo> with_model(WorkloadInfo workload, std::string_view model) {
  if (model.empty() || model == workload.model) return workload;
  std::string models(workload.model);
  for (const auto other : std::views::split(workload.other_models, '|')) {
    models += ", " + std::string(other.begin(), other.end());
    if (!std::ranges::equal(other, model)) continue;
    workload.model = std::string_view(other.begin(), other.end());
    return workload;
  }
  return Error::bad_input(fmt::format("the workload {} cannot be checked with the model '{}'", workload.name,
                                      escape_controls(clip(model, 80))),
                          "use " + models);
}

Result<Workload> make_workload(std::string_view name, const WorkloadOptions& options) {
  const auto row = row_of(name);
  if (!row) return row.error();
  if (const auto checked = check_options(options); !checked) return checked.error();
  const Rng rng = Rng(options.seed).fork("workload").fork(name);
  auto work = row.value()->work(rng, options);
  if (!work) return work.error();
  const auto interval = Duration(std::llround(1e9 / options.rate));
  Generator& unpaced = work.value().operations;
  if (options.cold_keys && row.value()->info.objects == Objects::values)
    unpaced = with_cold_keys(rng.fork("cold keys"), row.value()->info, options, std::move(unpaced));
  return Workload{.info = row.value()->info,
                  .clients = work.value().is_paced ? unpaced : stagger(rng.fork("pace"), interval, std::move(unpaced)),
                  .final_reads = options.final_reads ? std::move(work.value().final_reads) : nullptr};
}

std::function<Generator(const History&)> final_reads_for(const Workload& workload, std::string_view consistency) {
  // Maelstrom's workloads have a longer quiet period of their own.
  if (consistency != "eventual" || !workload.final_reads || only_converges(workload.info)) return workload.final_reads;
  return [reads = workload.final_reads](const History& history) {
    return sequence({sleep(std::chrono::seconds(2)), reads(history)});
  };
}

}  // namespace faultline
