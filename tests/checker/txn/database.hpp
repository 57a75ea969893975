// Histories of transactions from a small store that keeps all versions, for tests and benchmarks. The same options give the same events.
#pragma once

#include <functional>

#include <faultline/history.hpp>

namespace faultline::test {

struct DatabaseOptions {
  enum Data : std::uint8_t { lists, registers, registers_read_first };
  // What a read sees. Each says which level holds by construction.
  enum Reads : std::uint8_t {
    at_commit,      // strict-serializable
    old_if_alone,   // serializable: a transaction that only reads may see an older state
    from_snapshot,  // strict-snapshot-isolation
    any_committed   // strict-read-committed
  };
  std::uint64_t seed = 1;
  std::size_t transactions = 1000, clients = 10, keys = 10, writes_per_key = 32;
  Data data = lists;
  Reads reads = at_commit;
  double failed = 0.05, unknown = 0.02;
  std::size_t correct_until = 0;  // so many commits read at_commit
};

void run_database(const DatabaseOptions& options, const std::function<void(const Event&)>& record);
History database_history(const DatabaseOptions& options);

}  // namespace faultline::test
