// Workload: what the clients of a run do, and which model judges it.
//
//   register      read and write. No value is written twice to a key, so that every read names the write it saw: the
//                 check is fast however long the history, and its explanation short.
//   cas-register  read, write and cas [from to] with few values, so that a cas often succeeds. The check is harder.
//   kv-append     get, put and append on strings; each token is unique on its key, so that a get shows which appends it
//                 saw and in what order: lost and doubled writes stay visible long after they happened.
//   set           add and read of whole sets: every element is added once; each set is read at the end.
//   queue         enqueue of unique elements, and dequeue, which gives nil if the queue is empty.
//   lock          acquire and release of few locks. A client holds a lock from the completion of its acquire until it asks
//                 for the release, as code does that knows only `lock` and `unlock`; its lease is kept alive all the while.
//   fenced-lock   the same locks, and writes [token n] to what they protect, which stands outside the system under test and
//                 refuses a token older than one it has seen. Two may believe that they hold the lock; that is no fault here.
//   lease         a key is granted a lease that is kept alive for a while; all read it until it is gone. How long it must
//                 live and may live: Lease in models.hpp.
//   append, wr, long-fork, write-skew
//                 txn [[r key nil] [append key n] [w key n] …], whose completion has what was read. Every key is read at the end.
//   bank          transfer {from to amount}, refused if the money is not there, and read of all balances.
//   mvcc          ranges, deletes, transactions, watches, leases and compaction on a store with revisions; see docs/systems/etcd.md.
//
// Of register, cas-register, kv-append and set:
// All workers work on all keys: every operation draws a random key among those live. That is what finds stale and lost
// values best where each worker is pinned to one node, for soon after a write on one side of a cut somebody reads the
// same key on the other. A key that has had its share of operations retires for a new one, so that no key's history
// grows beyond what a search can take. Operations come at one rate in all, at random intervals.
//
// All randomness comes from the seed. Generators are endless: RunOptions::time_limit ends them.
#pragma once

#include <faultline/generator.hpp>
#include <faultline/history.hpp>
#include <faultline/mvcc_settings.hpp>
#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace faultline {

struct WorkloadOptions {
  std::uint64_t seed = 0;
  std::size_t keys = 10;                     // live at a time, 1 to 1000
  double rate = 500;                         // operations per second in all
  std::optional<std::uint64_t> ops_per_key;  // then the key retires; 0: never. Default: register 0, the others 200
  double read_fraction = 0.5;                // of the operations
  // Workers that only read, the first of them: one that is blocked in a write on a node that is cut off reads nothing stale there.
  // Only where keys stay in use (register). REQUIRES: fewer than the workers there are.
  std::size_t readers = 0;
  std::int64_t value_count = 5;             // cas-register: values 0 … n - 1; at least 2
  Duration ttl = std::chrono::seconds(10);  // lock, fenced-lock, lease: of a lease that is not kept alive; 1s to 1h
  bool final_reads = true;
  std::size_t nodes = 3;                  // mvcc: each gets a client that watches all keys
  std::optional<MvccSettings> mvcc = {};  // default: random per seed
  // long-fork: a read covers up to 20 keys instead of one pair. Two replicas of a real database disagree about the order
  // of two commits only for a moment, and seldom within one pair.
  bool wide_reads = false;
  // register, cas-register, kv-append: a tenth of the operations go to cold keys, which are written once and then only
  // read. A value that a snapshot leaves out is thus not overwritten before a read can miss it.
  bool cold_keys = false;
  bool deletes = false;  // every other cold key is deleted in time. REQUIRES: the clients know `delete`
};

// What the keys of a workload stand for: a client performs `read` differently on each.
enum class Objects : std::uint8_t { values, sets, locks, leases, queues, transactions, accounts, revisions };
// Of the workload `bank`: accounts 0 to 7, and what one holds that nobody has written.
inline constexpr std::int64_t bank_accounts = 8, opening_balance = 10;
// Whether clients have to keep what they hold alive.
constexpr bool are_held(Objects objects) { return objects == Objects::locks || objects == Objects::leases; }

struct WorkloadInfo {
  std::string_view name;
  std::string_view model;  // as check() knows it
  std::string_view description;
  Objects objects = Objects::values;
  std::string_view
      functions;  // that a client has to know, separated by '|'; the first can be done on a key that nobody has used
  // The key of all operations if the system is one object. Nothing may then change it without being recorded.
  std::string_view only_key = {};
  std::string_view other_models = {};  // that can check its history too, separated by '|'

  // Whether a write to a key of its own leaves the checked state alone. If not, every write must be in the history.
  [[nodiscard]] constexpr bool has_spare_keys() const { return only_key.empty() && objects != Objects::accounts; }
};

struct Workload {
  WorkloadInfo info;
  Generator clients;
  // For Plan::final: every worker reads the keys that were live last (at most 100), so that every node is asked for
  // each. Null if not wanted.
  std::function<Generator(const History&)> final_reads;
};

// Those of the workload; for eventual consistency after 2 s in which replicas settle.
std::function<Generator(const History&)> final_reads_for(const Workload& workload, std::string_view consistency);

std::span<const WorkloadInfo> workloads();
// Bad input: an unknown name, with its nearest match.
Result<WorkloadInfo> find_workload(std::string_view name);
// The workload with another of its models; as it is if `model` is empty. Bad input: it has no such model.
Result<WorkloadInfo> with_model(WorkloadInfo workload, std::string_view model);

// Bad input: an unknown name (with its nearest match), options out of range.
Result<Workload> make_workload(std::string_view name, const WorkloadOptions& options);

}  // namespace faultline
