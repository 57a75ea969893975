// Of the thousands of messages of a run, those that lead to the last steps of its story.
#include <algorithm>
#include <set>

#include "simulated.hpp"

namespace faultline::cli {
namespace {

void add_spans(SpaceTime& picture, const sim::SimResult& result) {
  std::map<std::pair<NodeName, bool>, std::size_t> open;  // by node, and whether it is a pause
  for (const sim::TraceLine& line : result.trace) {
    const bool is_pause = line.kind == "pause" || line.kind == "resume",
               is_down = line.kind == "crash" || line.kind == "refused";
    if (!is_pause && !is_down && line.kind != "boot" && line.kind != "role") continue;
    for (const bool pause : {is_pause, is_pause || is_down}) {
      if (const auto ended = open.extract({line.node, pause})) picture.spans[ended.mapped()].to = line.time;
    }
    const std::string state = is_down ? "down" : line.kind == "pause" ? "paused" : line.kind == "role" ? line.text : "";
    if (state.empty() || state == "follower" || state.ends_with("candidate")) continue;
    open[{line.node, is_pause}] = picture.spans.size();
    picture.spans.push_back({line.node, state, line.time});
  }
}

// The chain that ends at the step: what its node got last, what the sender of that got last, and so on. And the last that it lost.
void add_messages(SpaceTime& picture, const sim::SimResult& result, const SpaceTime::Step& step, Instant since,
                  std::set<const sim::Flight*>& drawn) {
  const auto add_last = [&](const auto& is_wanted) {
    const sim::Flight* last = nullptr;
    for (const sim::Flight& flight : result.flights) {
      if (flight.arrived > since && flight.arrived <= step.time && !drawn.contains(&flight) && is_wanted(flight) &&
          (last == nullptr || flight.arrived >= last->arrived))
        last = &flight;
    }
    if (last != nullptr && drawn.insert(last).second)
      picture.messages.push_back(
          {picture.nodes[last->from], picture.nodes[last->to], last->text, last->sent, last->arrived, last->is_lost});
    return last;
  };
  const auto node = static_cast<sim::NodeIndex>(std::ranges::find(picture.nodes, step.node) - picture.nodes.begin());
  const sim::Flight here{.from = node, .sent = step.time};
  const sim::Flight* next = &here;
  for (int hops = 0; hops < 3 && next != nullptr; ++hops)
    next = add_last([&](const sim::Flight& flight) {
      return !flight.is_lost && flight.to == next->from && flight.arrived <= next->sent;
    });
  add_last([&](const sim::Flight& flight) { return flight.is_lost && (flight.from == node || flight.to == node); });
}

}  // namespace

SpaceTime space_time_of(const sim::SimResult& result, const std::vector<Moment>& story) {
  constexpr std::size_t most_steps = 10;
  if (!result.failed() || !result.run.world) return {};
  SpaceTime picture{.nodes = result.run.world->nodes};
  picture.nodes.insert(picture.nodes.end(), result.run.world->spares.begin(), result.run.world->spares.end());
  add_spans(picture, result);
  std::set<const sim::Flight*> drawn;
  for (std::size_t i = story.size() - std::min(story.size(), most_steps); i < story.size(); ++i) {
    if (story[i].time == no_time) continue;
    picture.steps.push_back({i + 1, story[i].time, story[i].node, story[i].kind == "violation"});
    add_messages(picture, result, picture.steps.back(), i == 0 ? no_time : story[i - 1].time, drawn);
  }
  return picture;
}

}  // namespace faultline::cli
