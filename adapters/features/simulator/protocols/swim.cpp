// SWIM (Das, Gupta and Motivala, DSN 2002), with its suspicion (§4.2) and round-robin probes (§4.3). Every message carries the whole list.
// As in its descendants, the dead are still probed and may refute their death, so that a group comes together again after a partition.
//
// Completeness: whoever is down is soon dead for everybody. Accuracy: once all is healed, all are alive for everybody.
#include "parts.hpp"

namespace faultline::protocols::swim {
namespace {

enum Status : std::uint8_t { alive, suspect, dead };
using Member = std::pair<std::uint64_t, Status>;  // with its incarnation; the greater overrides

// The paper's ping and ping-req are one message with a route, and its ack is the same on the way back.
struct Ping {
  NodeIndex prober = 0, target = 0;
  bool is_ack = false;
  std::vector<Member> members;
  FL_MESSAGE(Ping, prober, target, is_ack, members)
};

class Node final : public Replica {
 public:
  explicit Node(Seat seat)
      : Replica(seat), members_(size()), periods_unchanged_(size()), periods_down_(size()), probed_(self()) {
    on<Ping>([this](NodeIndex from, const Ping& ping) {
      for (NodeIndex node = 0; node < size(); ++node) merge(node, ping.members[node]);
      if (ping.target == self() && !ping.is_ack) return send(from, Ping{ping.prober, self(), true, members_});
      if (ping.prober != self()) return send(ping.is_ack ? ping.prober : ping.target, ping);
      is_acked_ |= ping.target == probed_;
    });
    every(timeout / 2, [this] { begin_period(); });
  }

  [[nodiscard]] std::string summary() const override {
    std::string doubted;
    for (NodeIndex node = 0; node < size(); ++node) doubted += members_[node].second == alive ? "" : " " + name(node);
    return doubted.empty() ? "all alive" : "doubts about" + doubted;
  }

 private:
  void merge(NodeIndex node, Member news) {
    if (news <= members_[node]) return;
    if (node == self()) news = {news.first + 1, alive};
    if (news.second == dead && members_[node].second != dead) tell("", "declares ", name(node), " dead");
    members_[node] = news;
    periods_unchanged_[node] = 0;
  }

  void begin_period() {
    if (!is_acked_) merge(probed_, {members_[probed_].first, suspect});
    for (NodeIndex node = 0; node < size(); ++node) {
      if (++periods_unchanged_[node] > size() && members_[node].second == suspect)
        merge(node, {members_[node].first, dead});
      watch_completeness(node);
    }
    probed_ = (probed_ + 1) % size();
    is_acked_ = false;
    send(probed_, Ping{self(), probed_, false, members_});
    after(timeout / 6, [this] {
      const auto helper = static_cast<NodeIndex>(rng.below(size()));
      if (!is_acked_ && helper != self()) send(helper, Ping{self(), probed_, false, members_});
    });
  }

  void watch_completeness(NodeIndex node) {
    periods_down_[node] = group.replicas()[node] == nullptr ? periods_down_[node] + 1 : 0;
    if (members_[node].second != dead && std::min(periods_down_[node], periods_unchanged_[node]) > 5 * size())
      violate("completeness", "",
              text_of(name(self()), " has not declared ", name(node), " dead, although it has been down for ",
                      periods_down_[node], " periods"));
  }

  std::vector<Member> members_;
  std::vector<std::uint32_t> periods_unchanged_, periods_down_;
  NodeIndex probed_;
  bool is_acked_ = true;
};

}  // namespace

Target target() {
  return {.name = "swim", .system = group_of<Node>(), .workloads = {}, .frames = {"Ping"}, .draw = wide_area};
}

}  // namespace faultline::protocols::swim
