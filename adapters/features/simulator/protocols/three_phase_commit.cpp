// Three-phase commit (Skeen, "Nonblocking Commit Protocols", 1981). It takes whoever is silent for a timeout to be dead.
//
// The paper's backup coordinators take turns by their numbers: each moves all others to its own state (Align) and then decides by that. A node
// that has restarted only asks; if all have, nobody can have committed without remembering it.
#include "parts.hpp"

namespace faultline::protocols::three_phase_commit {
namespace {

struct CanCommit {
  Value txn, votes;
  FL_MESSAGE(CanCommit, txn, votes)
};
// From the first coordinator, this is the paper's "prepare to commit".
struct Align {
  Value txn;
  bool is_prepared = false;
  FL_MESSAGE(Align, txn, is_prepared)
};

class Node final : public Participant {
 public:
  explicit Node(Seat seat) : Participant(seat) {
    for (const CanCommit& voted : kept<CanCommit>()) inquire(*forgotten_.insert(voted.txn).first);
    on<CanCommit>([this](NodeIndex, const CanCommit& asked) { return vote(asked); });
    on<Align>([this](NodeIndex, const Align& align) {
      if (!is_prepared_.contains(align.txn) ||
          std::exchange(is_prepared_[align.txn], align.is_prepared) == align.is_prepared)
        return;
      tell(text_of(align.txn), align.is_prepared ? "is prepared to commit " : "is no longer prepared to commit ",
           align.txn);
    });
    on<Inquiry>([this](NodeIndex from, const Inquiry& inquiry) {
      const auto decided = decision_of(inquiry.txn);
      if (decided) send(from, Decision{inquiry.txn, *decided});
      return Vote{!decided && !is_prepared_.contains(inquiry.txn)};  // for giving up
    });
  }

 private:
  void coordinate(const Request& request) override {
    call<Vote>(everybody, CanCommit{request.key, request.value}, size(),
               [=, this](const Replies<Vote>& votes) { finish({request.key, are_all_yes(votes)}, request); });
  }

  Vote vote(const CanCommit& asked) {
    if (!asked.votes.as_list()[self()].as_boolean()) decide({asked.txn, false});
    if (decision_of(asked.txn) || forgotten_.contains(asked.txn) || !is_prepared_.emplace(asked.txn, false).second)
      return {false};
    keep(asked);
    tell(text_of(asked.txn), "votes for ", asked.txn);
    after(3 * timeout * (self() + 1), [this, txn = asked.txn] {
      if (decision_of(txn)) return;
      tell(text_of(txn), "assumes that all nodes before it are dead, and finishes ", txn);
      finish({txn, is_prepared_[txn]}, {});
    });
    after(3 * timeout * (size() + 1), [this, txn = asked.txn] {
      if (!decision_of(txn)) violate("progress", text_of(txn), text_of(name(self()), " is still in doubt about ", txn));
    });
    return {true};
  }

  void finish(const Decision& decision, const Request& request) {
    send(everybody, Align{decision.txn, decision.commits});
    after(timeout / 2, [=, this] {
      decide(decision);
      send(everybody, decision);
      answer(request, {decision.word()});
    });
  }

  void inquire(const Value& txn) {
    after(2 * timeout, [=, this] {
      if (!decision_of(txn))
        call<Vote>(everybody, Inquiry{txn}, size(),
                   [=, this](const Replies<Vote>& votes) { are_all_yes(votes) ? decide({txn, false}) : inquire(txn); });
    });
  }

  std::map<Value, bool> is_prepared_;  // of those that this boot has voted for
  std::set<Value> forgotten_;          // those that an earlier one has
};

std::string expected(const SimResult& result) {
  return had(result, {"partition", "clog", "swizzle_clog", "packet", "pause", "pressure", "clock", "slow_disk"})
             ? "three-phase commit treats a partitioned or slow node as dead, so two sides may decide differently"
             : "";
}

}  // namespace

Target target() {
  return {.name = "three-phase-commit",
          .system = group_of<Node>(),
          .workloads = {"commits"},
          .own_workload = commits,
          .untolerated = {"membership", "partition", "directed", "clog", "packet", "frames", "pause", "pressure",
                          "clock", "disk"},
          .frames = {"CanCommit", "Align", "Decision"},
          .draw = wide_area,
          .expected = expected};
}

}  // namespace faultline::protocols::three_phase_commit
