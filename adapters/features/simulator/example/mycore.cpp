// A replicated key-value store without a leader or a log, after CASPaxos (Rystsov 2018): each request is a round of Paxos on the whole state.
#include <faultline/simulate.hpp>

using namespace faultline::sim;
using Ballot = std::pair<std::uint64_t, NodeIndex>;

struct Prepare {
  Ballot ballot;
  FL_MESSAGE(Prepare, ballot)
};
struct Accept {
  Ballot ballot;
  KeyValues store;
  FL_MESSAGE(Accept, ballot, store)
};
struct Accepted {
  FL_MESSAGE(Accepted, )
};

struct Node final : Replica {
  Ballot promised;
  Accept accepted;

  // Runs at every boot. Only what was kept comes back.
  explicit Node(Seat seat) : Replica(seat) {
    for (const Prepare& record : kept<Prepare>()) promised = record.ballot;
    for (const Accept& record : kept<Accept>()) accepted = record;

    on<Prepare>([this](NodeIndex, const Prepare& asked) {
      return promise(asked.ballot) ? std::optional(accepted) : std::nullopt;
    });
    on<Accept>([this](NodeIndex, const Accept& asked) -> std::optional<Accepted> {
      if (!promise(asked.ballot)) return std::nullopt;
      keep(accepted = asked);
      return Accepted{};
    });
  }

  bool promise(Ballot ballot) {
    if (ballot > promised && option("promises") == "kept") keep(Prepare{ballot});  // "forgotten" is the planted bug
    promised = std::max(promised, ballot);
    return ballot == promised;
  }

  void serve(const Request& request) override {
    const Ballot ballot{promised.first + 1, self()};
    promise(ballot);
    call<Accept>(everybody, Prepare{ballot}, majority(), [=, this](const Replies<Accept>& states) {
      if (states.size() < majority()) return answer(request, {{}, "no majority"});
      Accept next;
      for (const auto& [from, state] : states) {
        if (state.ballot > next.ballot) next = state;
      }
      next.ballot = ballot;
      const Answer result = next.store.apply(request);
      call<Accepted>(everybody, next, majority(), [=, this](const Replies<Accepted>& acks) {
        if (acks.size() >= majority()) answer(request, result);
      });
    });
  }
};

// An invariant sees all nodes after every step. Those that are down are null.
std::string broken_promise(const std::vector<const Node*>& nodes) {
  for (std::size_t n = 0; n < nodes.size(); ++n) {
    if (nodes[n] != nullptr && nodes[n]->promised < nodes[n]->accepted.ballot)
      return text_of("n", n + 1, " has accepted ballot ", nodes[n]->accepted.ballot, " and has promised only ",
                     nodes[n]->promised);
  }
  return {};
}

int main(int argc, char** argv) {
  return faultline::sim::main(argc, argv,
                              {.name = "mycore",
                               .system = group_of<Node>({{"promises hold", broken_promise}}),
                               .options = {{"promises", {"kept"}, {"forgotten"}}},
                               .draw = wide_area});
}
