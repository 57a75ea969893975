// Two-phase commit with presumed abort (Gray 1978; Mohan, Lindsay and Obermarck 1986). The node that is asked coordinates; all take part.
// A participant that has voted yes is *in doubt*, and can only wait for its coordinator.
#include "parts.hpp"

namespace faultline::protocols::two_phase_commit {
namespace {

struct Prepare {
  Value txn, votes;
  NodeIndex coordinator = 0;
  FL_MESSAGE(Prepare, txn, votes, coordinator)
};

class Node final : public Participant {
 public:
  explicit Node(Seat seat) : Participant(seat) {
    for (const Prepare& prepared : kept<Prepare>()) wait_for(prepared, world.monotonic());
    on<Prepare>([this](NodeIndex, const Prepare& prepare) { return vote(prepare); });
    on<Inquiry>([this](NodeIndex from, const Inquiry& inquiry) {
      if (!collecting_.contains(inquiry.txn)) send(from, Decision{inquiry.txn, decision_of(inquiry.txn) == true});
    });
  }

 private:
  void coordinate(const Request& request) override {
    collecting_.insert(request.key);
    call<Vote>(everybody, Prepare{request.key, request.value, self()}, size(), [=, this](const Replies<Vote>& votes) {
      const Decision decision{request.key, are_all_yes(votes)};
      collecting_.erase(request.key);
      decide(decision);
      send(everybody, decision);
      answer(request, {decision.word()});
    });
  }

  Vote vote(const Prepare& prepare) {
    if (!prepare.votes.as_list()[self()].as_boolean()) decide({prepare.txn, false});
    if (const auto decided = decision_of(prepare.txn)) return {*decided};
    keep(prepare);
    tell(text_of(prepare.txn), "votes for ", prepare.txn, ", which ", name(prepare.coordinator), " coordinates");
    wait_for(prepare, world.monotonic());
    return {true};
  }

  void wait_for(const Prepare& prepared, Instant since) {
    after(2 * timeout, [=, this] {
      if (decision_of(prepared.txn)) return;
      const Duration waited = world.monotonic() - since;
      if (option("blocking") == "reported" && waited > 10 * timeout)
        violate("progress", text_of(prepared.txn),
                text_of(name(self()), " has waited ", to_text(waited), " for ", name(prepared.coordinator),
                        ", the coordinator of ", prepared.txn));
      send(prepared.coordinator, Inquiry{prepared.txn});
      wait_for(prepared, since);
    });
  }

  std::set<Value> collecting_;
};

std::string expected(const SimResult& result) {
  return result.signature() == "I:progress"
             ? "two-phase commit blocks while a participant in doubt cannot reach its coordinator"
             : "";
}

}  // namespace

Target target() {
  return {.name = "two-phase-commit",
          .system = group_of<Node>(),
          .options = {{"blocking", {"accepted"}, {"reported"}}},
          .workloads = {"commits"},
          .own_workload = commits,
          .frames = {"Prepare", "Vote", "Decision"},
          .draw = wide_area,
          .expected = expected};
}

}  // namespace faultline::protocols::two_phase_commit
