// Losses: whether a missed write is lost, and which fault may be named for it.
//
// A replica that lags and a store that has forgotten give the same three operations. What was read afterwards tells
// them apart. Suppose that a client writes 1 and then 2, and a later read returns 1. The write of 2 is lost only if:
//
// 1. It began after the write of 1 was acknowledged, and was itself acknowledged before the read began.
// 2. No later read returns 2, or any other write that this read missed.
// 3. A majority of the nodes returned 1 while they were up to date: during the final reads, or after they had returned
//    a newer write. Where no majority is ever asked, the final reads decide. On a single server, it is enough that the
//    server crashed between the write and the read.
//
// The arguments of the constructor must outlive the object.
#pragma once

#include "checker/wrong_reads.hpp"
#include "roles.hpp"
#include "run/faults.hpp"

namespace faultline::reports {

// Whether a read that began after this one shows a write that it missed.
bool is_shown_later(const History& history, const WrongRead& wrong);

class Losses {
 public:
  Losses(const History& history, const ReadAnalysis& reads, const Roles& roles);

  [[nodiscard]] bool is_lost(const WrongRead& wrong) const;
  // Between the missed write and the answer. REQUIRES: it missed a write.
  [[nodiscard]] bool majority_lost_power(const WrongRead& wrong) const;
  // Returns a power loss that undid file calls of the answering node, or else of its leader, between the missed write and
  // the answer. It is null if there was none, or if that node has shown the write since. REQUIRES: it missed a write.
  [[nodiscard]] const FaultBand* rollback_before(const WrongRead& wrong) const;
  // The upgrade between the write and the answer that explains the answer; null if there is none.
  [[nodiscard]] const FaultBand* upgrade_before(const WrongRead& wrong) const;
  // Whether a later write of the same term was read in a later term. The missed one was then replicated too, since a
  // log has no gaps. REQUIRES: it missed a write.
  [[nodiscard]] bool has_outlived_its_term(const WrongRead& wrong) const;

  // The faults that a sentence may name. Those of a node include those of its leader. The cause `outgoing-writer` takes
  // the writer's, `amnesia` and a loss without a status probe take all, and the other causes take the reader's.
  enum class Suspects : std::uint8_t { of_reader, of_writer, all };
  // The fault between the write and the answer that best explains the loss, or null. REQUIRES: is_lost(wrong).
  [[nodiscard]] const FaultBand* fault_before(const WrongRead& wrong, Suspects suspects) const;
  // When the nemesis next began to crash the node; Instant::max() if it never did.
  [[nodiscard]] Instant next_crash(const std::string& node, EventIndex event) const;

 private:
  // The reads that returned one version of one key.
  struct Witnesses {
    std::map<std::string, EventIndex> up_to_date;  // by node: it had every write that survived from before this event
    std::map<std::string, EventIndex> caught_up;   // the same without the evidence of final reads
    std::size_t final_reads = 0;
    std::set<Process> final_clients;
    bool has_final_leader = false;
  };
  using FaultsByNode = std::map<std::string, std::vector<const FaultBand*>>;

  void collect_survivors(const ReadAnalysis& reads);
  [[nodiscard]] std::int64_t term_at(EventIndex event) const;
  // The node that answered and its leader, which may have answered through it.
  [[nodiscard]] std::vector<std::string> sources_of(const WrongRead& wrong) const;
  void collect_witnesses(const ReadAnalysis& reads);
  [[nodiscard]] bool proves_catching_up(const std::string& node, EventIndex write, EventIndex answer) const;
  [[nodiscard]] std::size_t nodes_hit(const FaultsByNode& faults, const WrongRead& wrong) const;

  const History& history_;
  const Roles& roles_;
  const std::vector<FaultBand> bands_;
  FaultsByNode crashes_, power_losses_, upgrades_;
  std::set<std::string> nodes_;
  std::map<std::int64_t, EventIndex>
      last_survivor_;  // by term: the invocation of its last write that a later term read
  std::map<std::pair<std::uint32_t, std::uint32_t>, Witnesses> witnesses_;  // by key id and version
  std::map<std::uint32_t, std::size_t> final_reads_;                        // by key id
};

}  // namespace faultline::reports
