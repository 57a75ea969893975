// Basic Paxos (Lamport, "Paxos Made Simple", 2001), one instance for each key. Every node is proposer, acceptor and learner.
// The paper's proposal number is a Ballot; its phases 1a, 1b, 2a and 2b are Prepare, Promise, Accept and Ack.
#include "parts.hpp"

namespace faultline::protocols::paxos {
namespace {

struct Prepare {
  Value key;
  Ballot ballot;
  FL_MESSAGE(Prepare, key, ballot)
};
// All that an acceptor knows.
struct Promise {
  Value key;
  Ballot promised, accepted;
  Value value;
  FL_MESSAGE(Promise, key, promised, accepted, value)
};
struct Accept {
  Value key;
  Ballot ballot;
  Value value;
  FL_MESSAGE(Accept, key, ballot, value)
};
struct Chosen {
  Value key, value;
  FL_MESSAGE(Chosen, key, value)
};

class Node final : public Replica {
 public:
  explicit Node(Seat seat) : Replica(seat) {
    for (const Promise& vote : kept<Promise>()) state_[vote.key] = vote;
    for (const Prepare& own : kept<Prepare>()) rounds_[own.key] = own.ballot.first;
    on<Prepare>([this](NodeIndex, const Prepare& asked) { return promise(asked); });
    on<Accept>([this](NodeIndex, const Accept& asked) { return accept(asked); });
    on<Chosen>([this](NodeIndex, const Chosen& chosen) { learned_[chosen.key] = chosen.value; });
  }

  void serve(const Request& request) override {
    request.f == "learn" ? answer(request, {learned_[request.key]}) : propose(request, 3);
  }

 private:
  void propose(const Request& request, int tries) {
    if (tries == 0) return;
    const Prepare prepare{request.key, {++rounds_[request.key], self()}};
    keep(prepare);
    call<Promise>(
        everybody, prepare, majority(),
        [=, this](const Replies<Promise>& votes) {
          if (votes.size() < majority()) return propose(request, tries - 1);
          Promise highest{.value = request.value};
          for (const auto& [from, vote] : votes) {
            if (vote.accepted > highest.accepted) highest = vote;
          }
          push(request, {request.key, prepare.ballot, highest.value}, tries);
        },
        10 * timeout);
  }

  void push(const Request& request, const Accept& proposal, int tries) {
    claim("one value for a ballot", text_of("ballot ", proposal.ballot, " of ", proposal.key), text_of(proposal.value));
    call<Ack>(
        everybody, proposal, majority(),
        [=, this](const Replies<Ack>& acks) {
          if (acks.size() < majority()) return propose(request, tries - 1);
          claim("agreement", text_of(proposal.key), text_of(proposal.value));
          send(everybody, Chosen{proposal.key, proposal.value});
          answer(request, {proposal.value});
        },
        10 * timeout);
  }

  std::optional<Promise> promise(const Prepare& asked) {
    Promise& vote = state_[asked.key];
    rounds_[asked.key] = std::max(rounds_[asked.key], asked.ballot.first);
    if (asked.ballot < vote.promised) return std::nullopt;
    vote.key = asked.key;
    vote.promised = asked.ballot;
    keep(vote);
    tell(text_of(asked.key), "promises ballot ", asked.ballot, "; it has accepted ", vote.value);
    return vote;
  }

  std::optional<Ack> accept(const Accept& asked) {
    if (asked.ballot < state_[asked.key].promised) return std::nullopt;
    keep(state_[asked.key] = {asked.key, asked.ballot, asked.ballot, asked.value});
    tell(text_of(asked.key), "accepts ", asked.value, " in ballot ", asked.ballot);
    return Ack{};
  }

  std::map<Value, Promise> state_;
  std::map<Value, std::uint64_t> rounds_;  // the highest that it has used or seen
  std::map<Value, Value> learned_;
};

}  // namespace

Target target() {
  return {.name = "paxos",
          .system = group_of<Node>(),
          .workloads = {"proposals"},
          .own_workload = proposals,
          .frames = {"Prepare", "Promise", "Accept"},
          .draw = wide_area};
}

}  // namespace faultline::protocols::paxos
