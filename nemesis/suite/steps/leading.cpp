// The steps that elect nodes in order to read their state.
#include <algorithm>

#include "election.hpp"
#include "nemesis/suite/stage/stage.hpp"
#include "requests.hpp"
#include "scenario.hpp"

namespace faultline::suite {
namespace {

// Elects and reads nodes in turn. Each election is among nodes that have all entries, so that it puts none at risk.
class LeaderRotation : public std::enable_shared_from_this<LeaderRotation> {
 public:
  LeaderRotation(Stage& stage, Nodes unread)
      : stage_(stage), unread_(std::move(unread)), elections_left_(2 * unread_.size() + 2) {}

  void begin() {
    stage_.connect_all();
    await_level(stage_, [self = shared_from_this()] { self->rely_on_laggards(); });
    then(&LeaderRotation::choose_group);
  }

 private:
  void then(void (LeaderRotation::*step)()) {
    stage_.then([self = shared_from_this(), step] { (*self.*step)(); });
  }

  [[nodiscard]] bool is_unread(const NodeName& node) const { return std::ranges::count(unread_, node) > 0; }

  // Positions that are only inferred make no finding of a lag. But a majority that needs such a node owes a write.
  void rely_on_laggards() {
    Nodes majority = stage_.voters();
    const NodeName leader = stage_.leader_of(majority);
    if (leader.empty() || !last_leader_.empty()) return;
    std::ranges::stable_sort(majority, {},
                             [&](const NodeName& node) { return std::pair(node != leader, stage_.commit(node)); });
    majority.resize(majority.size() / 2 + 1);
    stage_.tell(majority[1] + " does not catch up.");
    if (stage_.commit(majority[1]) < stage_.commit(leader)) stage_.state().laggard = majority[1];
    stage_.demand_progress(majority, {});
  }

  void choose_group() {
    Nodes group = stage_.voters();
    const NodeName current = stage_.leader_of(group);
    if (!is_unread(current)) {
      if (elections_left_-- == 0) return stage_.miss(listed(unread_) + " won no election");
      const std::size_t majority = group.size() / 2 + 1;
      std::erase(group, current);
      std::ranges::stable_partition(group, [this](const NodeName& node) { return is_unread(node); });
      group.resize(majority);
      // Any winner will do if all are unread, and that election is the quickest.
      hold_election(stage_, group, is_unread(group.back()) ? NodeName() : group.front());
    }
    stage_.then([self = shared_from_this(), group] { commit_within(self->stage_, group, self->leader_, 3); });
    then(&LeaderRotation::read);
  }

  void read() {
    reads_ = read_all_keys(stage_, *leader_);
    then(&LeaderRotation::compare);
  }

  // A write that only this node has applied could have taken effect just now. Another node's read rules that out.
  void compare() {
    std::erase(unread_, *leader_);
    const auto differs = [this](const auto& read) {
      return last_values_.contains(read.first) && last_values_.at(read.first) != read.second;
    };
    if (unread_.empty() && *leader_ != last_leader_ && !has_repeated_ && std::ranges::any_of(reads_->values, differs)) {
      has_repeated_ = true;
      unread_.push_back(last_leader_);
    }
    last_values_ = reads_->values;
    last_leader_ = *leader_;
    if (unread_.empty()) return stage_.connect_all();
    begin();
  }

  Stage& stage_;
  Nodes unread_;
  std::size_t elections_left_;
  Node leader_;
  NodeName last_leader_;
  std::shared_ptr<composed::Receipt> reads_;
  std::map<std::uint64_t, Value> last_values_;
  bool has_repeated_ = false;
};

void read_as_leaders(Stage& stage, const Nodes& nodes) {
  if (stage.setting().sees_digests) return;
  stage.clients().hang_up();
  stage.tell(nodes.size() == 1 ? "To show its state, " + nodes.front() + " is elected and read."
                               : "To show its state, each node is elected and read.");
  std::make_shared<LeaderRotation>(stage, nodes)->begin();
}

}  // namespace

void Scenario::expose(const Node& node) {
  add([=](Stage& stage) { read_as_leaders(stage, {*node}); });
}

void Scenario::expose_all() {
  add([](Stage& stage) { read_as_leaders(stage, stage.setting().nodes); });
}

Node Scenario::lead_and_read(const Node& node) {
  needs_.basics.insert(Basic::failover);
  Node leader;
  settle();
  add([=](Stage& stage) {
    Nodes voters = stage.voters();
    const NodeName current = stage.leader_of(voters);
    if (current == *node) return;
    if (voters.size() > 2) std::erase(voters, current);
    hold_election(stage, voters, *node);
  });
  add([=](Stage& stage) { commit_within(stage, stage.voters(), leader, 3); });
  add([=](Stage& stage) {
    if (*leader != *node) stage.doubt(*leader + " won instead of " + *node);
    read_all_keys(stage, *leader);
  });
  return leader;
}

}  // namespace faultline::suite
