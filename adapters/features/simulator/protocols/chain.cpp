// Chain replication (van Renesse and Schneider, OSDI 2004): updates enter at the head, and the tail answers them and all reads. n1 is the master.
//
// The paper's failures are known for certain; here a server holds a lease, and is only removed once that has ended. Its history Hist travels
// down the chain as a whole State, so that a lost message needs no list Sent.
#include "parts.hpp"

namespace faultline::protocols::chain {
namespace {

struct Chain {
  std::uint64_t epoch = 0;
  std::vector<NodeIndex> servers;
  bool is_extending = false;  // the tail is new, and not known to have the state
  FL_MESSAGE(Chain, epoch, servers, is_extending)
};
struct Ping {
  std::uint64_t epoch = 0;  // of its state
  FL_MESSAGE(Ping, epoch)
};
struct State {
  std::uint64_t epoch = 0, updates = 0;
  KeyValues store;
  Request last;
  Answer result;
  FL_MESSAGE(State, epoch, updates, store, last, result)
};

class Node final : public Replica {
 public:
  explicit Node(Seat seat) : Replica(seat), heard_(size(), world.monotonic()) {
    for (const State& state : kept<State>()) state_ = state;
    if (self() == master) {
      chain_ = {1, {size() - 1}};
      for (const Chain& chain : kept<Chain>()) chain_ = chain;
      on<Ping>([this](NodeIndex from, const Ping& ping) { return reconfigure(from, ping); });
      return;
    }
    on<State>([this](NodeIndex, const State& state) {
      if (state.epoch == chain_.epoch &&
          std::pair(state.epoch, state.updates) > std::pair(state_.epoch, state_.updates))
        take(state);
    });
    every(timeout / 2, [this] {
      call<Chain>(master, Ping{state_.epoch}, 1, [this, asked = world.monotonic()](const Replies<Chain>& replies) {
        if (!replies.empty()) follow(replies.at(master), asked + 2 * timeout);
      });
    });
  }

  void serve(const Request& request) override {
    const NodeIndex server = chain_.servers.empty() ? no_node
                             : request.reads()      ? chain_.servers.back()
                                                    : chain_.servers.front();
    if (server != self() || world.monotonic() >= lease_ || state_.epoch != chain_.epoch)
      return forward(server, request);
    const Answer result = state_.store.apply(request);
    request.reads() ? answer(request, result) : take({state_.epoch, state_.updates + 1, state_.store, request, result});
  }

 private:
  static constexpr NodeIndex master = 0;

  // The last server that has the state stays, however long it is silent.
  Chain reconfigure(NodeIndex from, const Ping& ping) {
    heard_[from] = world.monotonic();
    Chain next = chain_;
    const auto is_silent = [&](NodeIndex node) { return heard_[from] - heard_[node] > 3 * timeout; };
    const NodeIndex tail = chain_.servers.back();
    next.is_extending &= !is_silent(tail) && (from != tail || ping.epoch != chain_.epoch);
    std::erase_if(next.servers, is_silent);
    if (next.servers.size() <= (next.is_extending ? 1U : 0U)) return chain_;
    if (!next.is_extending && std::ranges::count(next.servers, from) == 0) {
      next.servers.push_back(from);
      next.is_extending = true;
    }
    if (next.servers != chain_.servers) {
      ++next.epoch;
      tell("", "makes chain ", next.epoch, ", with the head ", name(next.servers.front()), " and the tail ",
           name(next.servers.back()));
    }
    if (encode(next) != encode(chain_)) keep(chain_ = next);
    return chain_;
  }

  void follow(const Chain& chain, Instant lease) {
    if (chain.epoch < chain_.epoch) return;
    chain_ = chain;
    lease_ = lease;
    become(chain.servers.front() == self() ? "leader" : chain.servers.back() == self() ? "tail" : "follower");
    leads() && state_.epoch != chain.epoch ? take({chain.epoch, state_.updates, state_.store}) : pass_on();
  }

  void take(const State& state) {
    keep(state_ = state);
    chain_.servers.back() == self() ? answer(state.last, state.result) : pass_on();
  }

  void pass_on() {
    const auto place = std::ranges::find(chain_.servers, self());
    if (state_.epoch == chain_.epoch && chain_.servers.end() - place > 1) send(place[1], state_);
  }

  Chain chain_;
  State state_;
  Instant lease_ = Instant::min();
  std::vector<Instant> heard_;  // by the master
};

}  // namespace

Target target() {
  return {
      .name = "chain", .system = group_of<Node>(), .frames = {"State", "Chain"}, .nodes = {3, 4, 5}, .draw = wide_area};
}

}  // namespace faultline::protocols::chain
