// The model `mvcc`: a multi-version store with etcd's revisions, watches, leases and compaction. check() takes it by
// name.
//
// Plain data. docs/internals/etcd.md has the format of its histories, the rules, and the classes of their violations.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/event.hpp>

namespace faultline {

inline constexpr std::string_view mvcc_model = "mvcc";

// The certificate of an `mvcc` verdict.
struct MvccProof {
  // The cause of a revision that no acknowledged write names: an indeterminate operation, or the end of a lease.
  struct Cause {
    std::int64_t revision = 0;
    OperationIndex operation = none;
    bool took_else = false;
    std::int64_t lease = 0;

    friend bool operator==(const Cause&, const Cause&) = default;
  };
  struct Violation {
    std::string name;
    OperationIndex culprit = none;
    std::string key;                         // if the class is about one
    std::vector<std::int64_t> revisions;     // the first is where it happened
    std::vector<OperationIndex> operations;  // that contradict each other; empty: it takes the whole history

    friend bool operator==(const Violation&, const Violation&) = default;
  };

  std::vector<Cause> causes;          // of a valid history, by revision
  std::vector<Violation> violations;  // of an invalid one

  friend bool operator==(const MvccProof&, const MvccProof&) = default;
};

// The revision log around a violation, beside what one client observed.
struct RevisionView {
  struct Row {
    std::int64_t revision = 0;
    std::string logged, observed;
    bool is_wrong = false;
  };

  std::string observer;  // "watch 7 on n2 received"
  std::vector<Row> rows;
  bool forks_the_log = false;  // members are expected to differ from then on
};

}  // namespace faultline
