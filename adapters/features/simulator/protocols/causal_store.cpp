// A causal store: causal broadcast with vector clocks (Birman, Schiper and Stephenson 1991), and sessions that carry a clock (Terry et al. 1994).
// Any replica answers by itself. Of concurrent writes, that with the greater sum of its clock wins everywhere.
#include "parts.hpp"

namespace faultline::protocols::causal_store {
namespace {

using Clock = std::vector<std::uint64_t>;

struct Update {
  NodeIndex origin = 0;
  Clock past;  // what its origin had applied before it
  Value key, value;
  FL_MESSAGE(Update, origin, past, key, value)

  [[nodiscard]] Ballot rank() const { return {std::accumulate(past.begin(), past.end(), std::uint64_t{0}), origin}; }
};
struct Gossip {
  Clock applied;
  FL_MESSAGE(Gossip, applied)
};

class Node final : public Replica {
 public:
  explicit Node(Seat seat) : Replica(seat), clock_(size()) {
    for (const Update& update : kept<Update>()) apply(update);
    on<Update>([this](NodeIndex, const Update& update) { deliver(update); });
    on<Gossip>([this](NodeIndex from, const Gossip& gossip) {
      for (const Update& update : log_) {
        if (update.past[update.origin] >= gossip.applied[update.origin]) send(from, update);
      }
    });
    every(timeout, [this] { send(static_cast<NodeIndex>(rng.below(size())), Gossip{clock_}); });
  }

  void serve(const Request& request) override {
    // As a load balancer would.
    if (request.origin == self() && size() > 1 && rng.chance(0.3)) return forward((self() + 1) % size(), request);
    if (!request.session.empty() && !has_applied(decode<Clock>(request.session)))
      return answer(request, {{}, "behind this session"});
    if (!request.reads()) {
      const Update update{self(), clock_, request.key, request.value};
      deliver(update);
      send(everybody, update);
    }
    answer(request, {.value = winners_[request.key].value, .session = encode(clock_)});
  }

  [[nodiscard]] std::string summary() const override {
    std::uint64_t digest = 0;
    for (const auto& [key, winner] : winners_) digest += winner.past.empty() ? 0 : key.hash() * winner.value.hash();
    return text_of("the clock ", clock_, " with values of digest ", digest);
  }

 private:
  [[nodiscard]] bool has_applied(const Clock& clock) const {
    return std::ranges::equal(clock_, clock, std::greater_equal());
  }

  void deliver(const Update& arrived) {
    if (arrived.past[arrived.origin] < clock_[arrived.origin]) return;
    waiting_[arrived.rank()] = arrived;
    std::erase_if(waiting_, [&](const auto& entry) {
      const Update& update = entry.second;
      if (!has_applied(update.past)) return false;
      keep(update);
      apply(update);
      return true;
    });
  }

  void apply(const Update& update) {
    log_.push_back(update);
    ++clock_[update.origin];
    if (update.rank() >= winners_[update.key].rank()) winners_[update.key] = update;
  }

  Clock clock_;
  std::vector<Update> log_;
  std::map<Ballot, Update> waiting_;  // each after those that it depends on
  std::map<Value, Update> winners_;
};

std::string expected(const SimResult& result) {
  const std::string& asked = *result.run.consistency;
  return result.signature().starts_with("H") && (asked == "linearizable" || asked == "sequential" || asked == "regular")
             ? "a store whose replicas answer without coordination is at best causally consistent"
             : "";
}

}  // namespace

Target target() {
  return {.name = "causal-store",
          .system = group_of<Node>(),
          .workloads = {"register"},
          .consistency = "causal",
          .frames = {"Update"},
          .draw = wide_area,
          .expected = expected};
}

}  // namespace faultline::protocols::causal_store
