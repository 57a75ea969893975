#include "scenario.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "history/base/parse_number.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/suite/stage/stage.hpp"

namespace faultline::suite {

Nodes names_of(const Group& group) {
  Nodes names;
  for (const Node& node : group) names.push_back(*node);
  return names;
}

Group group_of(const Nodes& names) { return {names.begin(), names.end()}; }

Scenario::Scenario(std::string_view variant)
    : words_(faultline::split(variant, '+')), unused_(words_.begin(), words_.end()) {
  unused_.erase("plain");
  is_control_ = has(control_word);
  if (has(watched_files_word)) needs_.groups.insert("disk");
  needs_.avoids_action = has("threshold");
}

bool Scenario::has(std::string_view word) {
  unused_.erase(std::string(word));
  return std::ranges::count(words_, word) > 0;
}

int Scenario::number(std::string_view word, int otherwise) {
  constexpr int largest = 150;
  for (const std::string& given : words_) {
    if (!given.starts_with(std::string(word) + "-")) continue;
    const int value = parse_number<int>(given.substr(word.size() + 1)).value_or(0);
    if (value < 1 || value > largest) continue;
    unused_.erase(given);
    return value;
  }
  return otherwise;
}

bool Scenario::decisive(Fact fact) {
  if (std::ranges::count(needs_.facts, text_of(fact)) == 0) needs_.facts.push_back(text_of(fact));
  add([fact](Stage& stage) { stage.begin_decisive_step(fact); });
  return !is_control_;
}

void Scenario::aim_at(std::initializer_list<RaftSituationId> situations) {
  needs_.situations = situations;
  if (!is_control_) add([all = needs_.situations](Stage& stage) { stage.state().situations = all; });
}

void Scenario::unless_taken(const std::function<void()>& first, const std::function<void()>& second) {
  const std::vector<Step> attempt = take_steps_of(first);
  add([attempt, repeat = take_steps_of(second)](Stage& stage) {
    if (stage.is_attempting()) return take(attempt, stage);  // Attempts do not nest, and each step of a walk is one.
    stage.attempt([=, &stage] { take(attempt, stage); },
                  [=, &stage](bool was_taken) {
                    if (!was_taken) take(repeat, stage);
                  });
  });
}

void Scenario::try_twice(const std::function<void()>& first, const std::function<void()>& second) {
  unless_taken(first, [&] {
    lose_kept();
    hang_up();
    for (const Node& node : nodes_) start(node);
    settle();
    add([nodes = nodes_](Stage& stage) {
      const auto part = std::ranges::find(nodes, stage.leader_of(names_of(nodes)), &Node::operator*);
      if (part == nodes.end()) return stage.miss("the leader changed before the second try");
      std::swap(*nodes.front(), **part);
      stage.state().last_snapshots.clear();
      stage.state().doubt.clear();
    });
    second();
  });
}

std::vector<Scenario::Step> Scenario::take_steps_of(const std::function<void()>& steps) {
  std::vector<Step> earlier = std::exchange(steps_, {});
  steps();
  return std::exchange(steps_, std::move(earlier));
}

void Scenario::take(const std::vector<Step>& steps, Stage& stage) {
  for (const Step& step : steps) stage.then([step, &stage] { step(stage); });
}

void Scenario::if_seen(Fact fact, const std::function<void()>& steps) {
  add([fact, optional = take_steps_of(steps)](Stage& stage) {
    if (stage.state().facts.at(fact)) take(optional, stage);
  });
}

void Scenario::unless_seen(Fact fact, const std::function<void()>& steps) {
  add([fact, optional = take_steps_of(steps)](Stage& stage) {
    if (!stage.state().facts.at(fact)) take(optional, stage);
  });
}

void Scenario::cast(const Group& nodes) {
  nodes_ = nodes;
  needs_.nodes = nodes.size();
  if (nodes.size() == 5) needs_.basics.insert(Basic::five_nodes);
  add([nodes](Stage& stage) {
    const Nodes& names = stage.setting().nodes;
    if (names.size() != nodes.size()) return stage.rule_out(fmt::format("it needs {} nodes", nodes.size()));
    for (std::size_t at = 0; at < nodes.size(); ++at) *nodes[at] = names[at];
    if (!stage.status(names.front()).leads()) return stage.miss("the leader changed before the first step");
    stage.tell(fmt::format("{} leads term {}.", names.front(), stage.term(names.front())),
               stage.as_leader(names.front()));
  });
}

// Most requests of other steps have ended by then, so only a few of them count beside the largest batch.
void Scenario::need_clients(const Node& node, int requests) {
  const auto add_to = [count = static_cast<std::size_t>(requests)](Batches& all) {
    constexpr std::size_t others = 4;
    all = {.sum = all.sum + count, .largest = std::max(all.largest, count)};
    return std::min(all.sum, all.largest + others);
  };
  needs_.leader_requests = add_to(all_requests_);
  const bool is_first_leader = !nodes_.empty() && &*node == &*nodes_.front();
  if (!is_first_leader) needs_.follower_requests = add_to(later_requests_);
}

Node Scenario::other(const Group& taken) {
  Node node;
  add([node, taken](Stage& stage) {
    const Nodes names = names_of(taken);
    const auto is_free = [&](const NodeName& name) { return std::ranges::count(names, name) == 0; };
    const auto free = std::ranges::find_if(stage.setting().nodes, is_free);
    FL_ASSERT(free != stage.setting().nodes.end());
    *node = *free;
  });
  return node;
}

void Scenario::wait(double elections) {
  add([elections](Stage& stage) { stage.sleep(stage.elections(elections)); });
}

void Scenario::check_needs(Stage& stage) const {
  stage.then([&stage, needs = needs_, is_control = is_control_] {
    const Calibration& known = stage.calibration();
    if (known.request_size == 0 && stage.setting().nodes.size() > 1) return stage.miss(known.bypass);
    if (needs.commit_index && !stage.sees_positions()) return stage.rule_out("the status has no commit index");
    if (needs.working_transfer && !known.transfer_delay && !is_control)
      stage.miss(known.transfer_failure, known.was_transfer_refused);
  });
  if (needs_.groups.contains("membership")) stage.sleep(stage.setting().calm_before_change);
}

void Scenario::add_steps_to(Stage& stage, std::size_t first, std::size_t count) const {
  for (std::size_t at = first; at < steps_.size() && at - first < count; ++at)
    stage.then([step = steps_[at], &stage] { step(stage); });
}

void Scenario::play(Stage& stage) const {
  check_needs(stage);
  add_steps_to(stage);
  stage.then([&stage, is_control = is_control_] { stage.conclude_by_facts(is_control); });
}

}  // namespace faultline::suite
