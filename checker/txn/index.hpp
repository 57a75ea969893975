// Index: who read which version, and what is known of the order of versions. Edges follow from it; none is stored, and no list that was read.
//
// A *version* is the last write of a transaction to a key, or the key's beginning. The longest read of a list gives its versions their
// order; a register's version follows the one that its writer has read. A transaction with an unknown outcome counts if somebody has read it.
#pragma once

#include <faultline/isolation.hpp>

#include "history/txn/steps.hpp"

namespace faultline::txn {

using Id = std::uint32_t;  // of a transaction, a key, a read or a write

struct Index {
  struct Write {
    Id txn = none;  // none: the beginning
    Id key = none;
    Id version = none;  // the last write of the transaction to the key; what follows is of that one
    Id before = none;   // the version right before it; none: not known
    Id after = none;
    Id first_read = none;
  };
  // Of what another transaction has left.
  struct Read {
    Id txn = none, version = none;
    Id next = none;  // of the same version
  };
  struct Key {
    Token token = 0;
    bool is_list = false, is_register = false;
    Id longest_reader = none;
    std::string_view longest;
    Id last_known = none;  // the end of the versions that follow each other from the beginning; all others come later
  };
  struct Transaction {
    Id first_read = 0, first_write = 0;
    Id earlier = none;        // the last one of its client that was ok
    Id completed_before = 0;  // of `completions`, when it was invoked
  };

  const StepReader* reader = nullptr;
  std::vector<Transaction> transactions;  // and one more, where their reads and writes end
  std::vector<bool> committed;
  std::vector<Id> completions;  // those that were ok, in that order
  std::vector<Write> writes;    // then the beginning of each key
  std::vector<Read> reads;
  std::vector<Key> keys;
  std::vector<Id> listed;  // the writes of the elements of all longest reads, key after key; none: nobody's
  // The first of each kind that needs no cycle. If read committed is among them, only `listed` says anything about versions.
  std::vector<LevelProof> anomalies;
  bool shows_something = false;  // a key was written and read

  [[nodiscard]] Id size() const { return static_cast<Id>(committed.size()); }
  [[nodiscard]] Id beginning(Id key) const { return transactions.back().first_write + key; }
  [[nodiscard]] Id writer(Id version) const { return writes[version].txn; }
  [[nodiscard]] std::span<const Read> reads_of(Id txn) const {
    return {reads.data() + transactions[txn].first_read, reads.data() + transactions[txn + 1].first_read};
  }
  template <class Visit>
  void versions_of(Id txn, Visit visit) const {
    for (Id w = transactions[txn].first_write; w < transactions[txn + 1].first_write; ++w) {
      if (writes[w].version == w) visit(w);
    }
  }
};

// Bad input: a value written twice, a key that is a list and a register, keys that differ in their type alone.
Result<Index> make_index(const StepReader& reader);

}  // namespace faultline::txn
