#include "walk.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "nemesis/suite/scripts/catalogue.hpp"
#include "nemesis/suite/stage/stage.hpp"

namespace faultline::suite {
namespace {

// One play of a walk. The steps on the stage keep it alive.
class Walker : public std::enable_shared_from_this<Walker> {
 public:
  Walker(Scenario script, Stage& stage) : stage_(stage), script_(std::move(script)), order_(stage.setting().nodes) {}

  void take(WalkStep step, std::size_t number) {
    if (state().joining != 0 && (step.kind->conditions & StepKind::knows_voters) != 0) {
      Scenario joining;
      joining.end_join();
      joining.add_steps_to(stage_);
      return stage_.then([=, self = shared_from_this()] { self->take(step, number); });
    }
    follow_leader();
    if (step.kind->plays_script()) return continue_script(step, number);
    NodeName node = in_role(step.role);
    // No majority can count on a node that is being removed.
    if (step.kind->ends_walk() && !state().doubtful.empty()) node = *state().doubtful.begin();
    if (!can_take(*step.kind, node)) return;
    Cast cast = cast_for(node, step.number);
    Scenario steps;
    step.kind->add(steps, cast);
    attempt(steps, number, [=, this](bool was_taken) {
      if (was_taken && (step.kind->conditions & StepKind::leaves_out) != 0) leave_out(node, *cast.partner);
    });
  }

 private:
  [[nodiscard]] TestState& state() const { return stage_.state(); }

  void attempt(const Scenario& steps, std::size_t number, const composed::Script::Outcome& next, std::size_t first = 0,
               std::size_t count = SIZE_MAX) {
    stage_.note(composed::walk_step_note(number, /*was_missed=*/false));
    stage_.attempt([=, this] { steps.add_steps_to(stage_, first, count); },
                   [=, self = shared_from_this()](bool was_taken) {
                     if (!was_taken) self->stage_.note(composed::walk_step_note(number, /*was_missed=*/true));
                     next(was_taken);
                   });
  }

  // The later steps of a script need the nodes that its earlier ones have chosen.
  void continue_script(const WalkStep& step, std::size_t number) {
    if (played_ >= script_.size()) return;
    const std::size_t count = step.number > 0 ? static_cast<std::size_t>(step.number) : script_.size();
    attempt(
        script_, number, [this, count](bool was_taken) { played_ = was_taken ? played_ + count : script_.size(); },
        played_, count);
  }

  void move(const NodeName& node, std::size_t place) {
    if (std::erase(order_, node) > 0)
      order_.insert(order_.begin() + static_cast<std::ptrdiff_t>(std::min(place, order_.size())), node);
  }

  void follow_leader() {
    if (state().has_voter && std::ranges::count(order_, stage_.setting().spare) == 0)
      order_.insert(order_.begin() + std::min<std::ptrdiff_t>(2, std::ssize(order_)), stage_.setting().spare);
    for (const NodeName& node : stage_.voters()) {
      if (!stage_.status(node).leads() || stage_.term(node) <= led_term_) continue;
      led_term_ = stage_.term(node);
      std::ranges::rotate(order_, order_.begin() + 1);
      move(node, 0);
    }
  }

  void leave_out(const NodeName& node, const NodeName& partner) {
    follow_leader();
    if (partner != order_.front()) move(partner, 1);
    if (node != order_.front()) move(node, order_.size());
  }

  // Empty if the spare node has not begun to join.
  [[nodiscard]] NodeName in_role(Role role) const {
    const bool has_spare = state().has_voter || state().has_learner || state().joining != 0;
    if (role == Role::spare) return has_spare ? stage_.setting().spare : NodeName();
    if (role == Role::other || order_.size() == 1) return order_.back();
    return order_[role == Role::leader ? 0 : 1];
  }

  [[nodiscard]] Nodes staying_without(const NodeName& node) const {
    Nodes nodes = order_;
    std::erase_if(nodes, [&](const NodeName& one) { return one == node || state().doubtful.contains(one); });
    return nodes;
  }

  [[nodiscard]] bool can_take(const StepKind& kind, const NodeName& node) const {
    const auto holds = [&](StepKind::Condition condition, bool is_true) {
      return (kind.conditions & condition) == 0 || is_true;
    };
    const NodeName& leader = order_.front();
    const bool is_running =
        !stage_.is_down(node) && !state().absences.contains(node) && !state().doubtful.contains(node);
    const bool is_calm = state().strikes.empty() && state().doubtful.empty() && stage_.status(leader).leads();
    return !node.empty() && holds(StepKind::runs, is_running) && holds(StepKind::follows, node != leader) &&
           holds(StepKind::has_peers, order_.size() > 1) &&
           holds(StepKind::leaves_out, 2 * staying_without(node).size() > order_.size()) &&
           holds(StepKind::has_quorum, is_calm && 2 * stage_.connected_to(leader).size() > order_.size()) &&
           holds(StepKind::lacks_spare, !state().has_voter) && holds(StepKind::is_joining, state().joining != 0);
  }

  [[nodiscard]] Cast cast_for(const NodeName& node, int number) const {
    const NodeName& spare = stage_.setting().spare;
    Nodes all = order_, majority = staying_without(node);
    majority.resize(std::min(majority.size(), order_.size() / 2 + 1));
    if (state().has_learner) all.push_back(spare);
    if (state().has_learner && node != spare) majority.push_back(spare);
    Nodes peers = all;
    std::erase(peers, node);
    return {.node = Node(node),
            .leader = Node(order_.front()),
            .partner = Node(in_role(Role::partner)),
            .all = group_of(all),
            .peers = group_of(peers),
            .majority = group_of(majority),
            .staying = group_of(state().doubtful.empty() ? order_ : Nodes()),
            .number = number,
            .has_learner = state().has_learner};
  }

  Stage& stage_;
  const Scenario script_;
  std::size_t played_ = 0;  // of the script's steps
  Nodes order_;             // the voters: the leader, its partner, and last the other follower
  std::int64_t led_term_ = 0;
};

}  // namespace

Result<Needs> needs_of(const ComposedEpisode& episode) {
  Result<Needs> needs = Scenario().needs();
  if (!episode.test.empty()) {
    const auto test = find_test(episode.test);
    needs = test ? needs_of(*test.value(), episode.variant) : test.error();
  }
  if (!needs) return needs;
  if (episode.walk.size() > longest_walk)
    return Error::bad_input(fmt::format("a walk has at most {} steps", longest_walk), "split it");
  for (const std::string& text : episode.walk) {
    const auto step = parse_step(text);
    if (!step) return step.error();
    const StepKind& kind = *step.value().kind;
    if (kind.plays_script() && episode.test.empty())
      return Error::bad_input(fmt::format("the step {} needs a test", text), "add one, as in test=figure-8");
    if (kind.ends_walk() && &text != &episode.walk.back())
      return Error::bad_input(fmt::format("no step can follow {}", text), "move it to the end of the walk");
    Needs own = needs_of(kind, std::max(step.value().number, 1));
    for (std::size_t Needs::* const count : {&Needs::leader_requests, &Needs::follower_requests})
      needs.value().*count = std::max(needs.value().*count, own.*count);
    needs.value().groups.merge(own.groups);
    for (bool Needs::* const flag : {&Needs::snapshot, &Needs::compaction, &Needs::learner})
      needs.value().*flag |= own.*flag;
  }
  return needs;
}

Scenario script_of(const ComposedEpisode& episode) {
  Scenario script(episode.variant);
  if (!episode.test.empty()) find_test(episode.test).value()->script(script);
  return script;
}

void play_walk(const ComposedEpisode& episode, Stage& stage) {
  const Scenario script = script_of(episode);
  const NodeName& leader = stage.setting().nodes.front();
  if (episode.test.empty())
    stage.tell(fmt::format("{} leads term {}.", leader, stage.term(leader)), stage.as_leader(leader));
  script.check_needs(stage);
  const auto walker = std::make_shared<Walker>(script, stage);
  for (std::size_t index = 0; index < episode.walk.size(); ++index)
    stage.then([walker, index, step = parse_step(episode.walk[index]).value()] { walker->take(step, index + 1); });
  // The end of a strike tells which call it has hit.
  stage.then([&stage] {
    Scenario ending;
    for (const auto& [node, strike] : stage.state().strikes) ending.end_strike(Node(node));
    ending.end_join();
    ending.add_steps_to(stage);
  });
  stage.then([&stage] {
    using enum composed::TestResult::Reach;
    const std::string& bypass = stage.calibration().bypass;
    stage.conclude({bypass.empty() ? reached : missed, bypass});
  });
}

}  // namespace faultline::suite
