#include "episode_faults.hpp"

#include "drawing/draw.hpp"

namespace faultline::composed {

Duration EpisodeFaults::time(std::string_view choice, std::uint64_t low, std::uint64_t high) const {
  Rng rng = chance(choice);
  return rounded(election_time_ * static_cast<Duration::rep>(log_uniform(10 * low, 10 * high, rng)) / 1000);
}

Duration EpisodeFaults::latency() const {
  using enum ComposedEpisode::Condition;
  if (episode_.condition == slow_disk) return time("latency", 2, 200);
  if (episode_.condition == delay_in || episode_.condition == delay_out) return time("latency", 8, 250);
  return episode_.condition == slow_failing_writes ? time("latency", 1, 10) : Duration();
}

bool EpisodeFaults::is_disk_failing() const {
  using enum ComposedEpisode::Condition;
  return episode_.condition == failing_writes || episode_.condition == slow_failing_writes ||
         episode_.condition == failing_sync;
}

Fault EpisodeFaults::on_files(const Nodes& nodes, const char* kind, std::vector<Value::Entry> parameters) const {
  if (!files_.empty()) parameters.emplace_back("file", chance("file").pick(files_));
  return fault_on(nodes, kind, std::move(parameters));
}

std::vector<Fault> EpisodeFaults::condition(const Nodes& nodes) const {
  using enum ComposedEpisode::Condition;
  const Value::Entry error{"errno", chance("errno").chance(0.5) ? "EIO" : "ENOSPC"};
  const Fault slow = fault_on(nodes, "slow_disk", {{"latency", exact(latency())}});
  const Fault failing = on_files(
      nodes, "io_error", {error, {"call", "write"}, {"probability", chance("failing").chance(0.5) ? 0.25 : 1.0}});
  const auto delay = [&](const char* direction) {
    return fault_on(nodes, "packet", {{"delay", exact(latency())}, {"direction", direction}, {"streams", true}});
  };
  switch (episode_.condition) {
    case ComposedEpisode::Condition::absent: break;
    case slow_disk: return {slow};
    case failing_writes: return {failing};
    case slow_failing_writes: return {slow, failing};
    case failing_sync: return {on_files(nodes, "fsync_error", {error, {"pages", "keep"}})};
    case delay_in: return {delay("in")};
    case delay_out: return {delay("out")};
    case loss: return {fault_on(nodes, "packet", {{"loss", chance("loss").chance(0.5) ? 0.05 : 0.2}})};
  }
  return {};
}

Fault EpisodeFaults::absence(ComposedEpisode::Disruption how, const NodeName& victim, const Nodes& members) const {
  using enum ComposedEpisode::Disruption;
  if (how == power) return power_loss({victim});
  if (how == pause || how == kill) return fault_on({victim}, how == pause ? "pause" : "kill");
  if (how == partition)
    return {.kind = "partition", .nodes = {}, .grudge = isolate(members, {victim}), .parameters = {}};
  std::vector<Value> links;
  for (const NodeName& other : members) {
    if (other != victim && how != mute) links.push_back(Value::list({other, victim}));
    if (other != victim && how != deaf) links.push_back(Value::list({victim, other}));
  }
  return fault_on({victim}, "clog", {{"links", Value::list(std::move(links))}, {"streams", true}});
}

const char* EpisodeFaults::lost_writes() const {
  constexpr std::array by_loss{"lose_unsynced", "torn", "reordered", "lose_unsynced"};
  return by_loss[static_cast<std::size_t>(episode_.loss)];
}

Fault EpisodeFaults::power_loss(const Nodes& nodes) const {
  std::vector<Value::Entry> parameters{{"disk", lost_writes()}};
  if (episode_.loss == ComposedEpisode::Loss::held_syncs)
    parameters.emplace_back("hold", exact(time("held syncs", 20, 50)));
  return fault_on(nodes, "kill", std::move(parameters));
}

// Meanwhile another thread may do what ought to wait for the call, such as dropping the log or sending a reply.
Duration EpisodeFaults::strike_hold() const {
  const bool holds = episode_.strike != ComposedEpisode::Strike::error && chance("holds").chance(0.7);
  return holds ? time("hold", 5, 30) : Duration();
}

Fault EpisodeFaults::strike(const NodeName& victim) const {
  std::vector<Value::Entry> parameters{{"call", "any"}, {"nth", static_cast<std::int64_t>(episode_.call)}};
  if (episode_.strike == ComposedEpisode::Strike::error) return on_files({victim}, "io_error", std::move(parameters));
  parameters.emplace_back("disk", episode_.strike == ComposedEpisode::Strike::power ? lost_writes() : "keep");
  parameters.emplace_back("until_caught_up", true);  // so that a node which is down can take it
  if (strike_hold() > Duration()) parameters.emplace_back("hold", exact(strike_hold()));
  return on_files({victim}, "crash_point", std::move(parameters));
}

Fault EpisodeFaults::corruption(const NodeName& victim) const {
  if (episode_.restart == ComposedEpisode::Restart::bit_flip)
    return on_files({victim}, "bit_flip", {{"lasting", true}});
  Rng rng = chance("cut");
  return on_files({victim}, "truncate",
                  {{"lasting", true}, {"bytes", std::to_string(log_uniform(1, 1 << 20, rng)) + "B"}});
}

Fault EpisodeFaults::command(const Nodes& addressees) const {
  if (episode_.command == ComposedEpisode::Command::action)
    return fault_on(addressees, "action", {{"name", episode_.action}});
  const bool shrinks = episode_.command == ComposedEpisode::Command::remove_member;
  return fault_on(addressees, "membership", {{"change", shrinks ? "shrink" : "grow"}, {"once", true}});
}

}  // namespace faultline::composed
