// What the faults that are in force add up to, and how all of them end.
#include <algorithm>
#include <thread>

#include "handler.hpp"
#include "skew.hpp"
#include "supervision/supervisor.hpp"

namespace faultline::live {

bool Cluster::is_under(std::string_view kind, std::size_t node) const {
  return std::any_of(active.begin(), active.end(),
                     [&](const auto& each) { return each->fault().kind == kind && each->holds(node); });
}

std::vector<ClockChange> Cluster::clock_changes(std::size_t node) const {
  std::vector<ClockChange> changes = nodes[node].lasting_clock_steps;
  for (const auto& fault : active) {
    if (fault->burden().clock && fault->holds(node)) changes.push_back(*fault->burden().clock);
  }
  return changes;
}

Result<void> Cluster::load_grudges() const {
  Grudge total;
  ClientCuts clients;
  for (const auto& fault : active) {
    for (const auto& [node, sources] : fault->burden().grudge) total[node].insert(sources.begin(), sources.end());
    for (const auto& [node, workers] : fault->burden().clients) clients[node].insert(workers.begin(), workers.end());
  }
  if (auto cut = network->cut_clients(clients); !cut) return cut;
  return network->apply(total);
}

Result<void> Cluster::load_traffic() const {
  Traffic total;
  for (const auto& fault : active) {
    for (const auto& [link, faults] : fault->burden().traffic) {
      LinkFaults& sum = total[link];
      sum.packets.insert(sum.packets.end(), faults.packets.begin(), faults.packets.end());
      sum.clogs.insert(sum.clogs.end(), faults.clogs.begin(), faults.clogs.end());
    }
  }
  return network->shape(total);
}

void Cluster::heal_disks(Failures& failures) {
  for (auto at = active.begin(); at != active.end();) {
    if (!(*at)->needs_healing()) {
      ++at;
      continue;
    }
    const std::unique_ptr<FaultHandler> healed = std::move(*at);
    at = active.erase(at);
    failures.check(healed->end());
  }
  for (const std::size_t node : members()) {
    if (nodes[node].disk) failures.check(nodes[node].disk->probe(), places[node].name);
  }
}

// For heal_all(), which starts what is down: those of another version than the rest stop.
Result<void> Cluster::stop_old_versions() {
  for (std::size_t node = 0; node < places.size(); ++node) {
    if (places[node].version == version) continue;
    places[node].version = version;
    if (nodes[node].state() == State::down) continue;
    if (auto stopped = stop_daemon(node, options.stop_grace); !stopped) return stopped;
  }
  return {};
}

// REQUIRES: no clock fault is active and no daemon paused. Every clock is right when this returns, but for lasting steps: {"n1":0.02}, the last
// error that was read in each daemon that was bent, in milliseconds; null for one that was restarted instead.
Fields Cluster::settle_clocks(Failures& failures) {
  constexpr auto look_again = std::chrono::milliseconds(5);
  constexpr auto right = std::chrono::milliseconds(1);
  Indices bent;
  for (std::size_t node = 0; node < nodes.size(); ++node) {
    const bool was_disturbed = std::exchange(nodes[node].has_passing_clock_fault, false);
    if (!nodes[node].has_bent_clock() || (!was_disturbed && !nodes[node].lasting_clock_steps.empty())) continue;
    bent.push_back(node);
    // A clock that slews has been reset already, but its lasting steps were applied again after that.
    const bool is_reset = nodes[node].clock->settles_in() > Duration::zero() && nodes[node].lasting_clock_steps.empty();
    if (!is_reset) failures.check(nodes[node].clock->reset(), places[node].name);
  }
  Fields settled;
  const auto until = Steady::now() + options.slew_limit;
  for (const std::size_t node : bent) {
    const NodeName& name = places[node].name;
    ClockControl& clock = *nodes[node].clock;
    const bool waits = Steady::now() + clock.settles_in() <= until;
    while (waits && !stopping && clock.settles_in() > Duration::zero()) std::this_thread::sleep_for(look_again);
    if (clock.settles_in() > Duration::zero()) {
      if (failures.check(nodes[node].daemon->kill(), name)) failures.check(start_those_down({node}), name);
      settled[name] = Value();
      continue;
    }
    const auto skew = clock.read_back();
    if (!failures.check(skew, name)) continue;
    const Duration off = skew_of(skew.value(), ClockGroup::both);
    if (std::chrono::abs(off) >= right) failures.add(name + ": its clock is still off by " + to_text(off));
    settled[name] = milliseconds(off);
    failures.check(clock.restore(), name);
    for (const ClockChange& step : nodes[node].lasting_clock_steps)
      failures.check(clock.change(nodes[node].pid(), step), name);
  }
  return settled;
}

Result<void> Cluster::wait_for_members() {
  if (supervisor) {
    const auto down = supervisor->bring_back_members();
    if (!down) return down.error();
    return down.value().empty() ? Result<void>() : bring_back_forgetful();
  }
  if (auto ready = wait_until_ready(members()); ready || !options.membership) return ready;
  if (auto back = bring_back_forgetful(); !back) return back;
  return wait_until_ready(members());
}

Result<Value> Cluster::heal_all() {
  constexpr auto probe_limit = std::chrono::seconds(10);
  note_exits();
  Failures failures;
  heal_disks(failures);
  active.clear();
  failures.check(load_grudges());
  failures.check(load_traffic());
  failures.check(stop_old_versions());
  Fields died;
  for (std::size_t node = 0; node < nodes.size(); ++node) {
    const ClusterNode& at = nodes[node];
    failures.check(at.daemon->resume());
    if (!at.should_run() || at.state() != State::down) continue;
    if (at.daemon->ended_unasked() && !at.is_excused() && at.standing == Standing::member)
      died[places[node].name] = at.daemon->end();
    failures.check(start_those_down({node}));
  }
  const Fields clocks = settle_clocks(failures);
  const auto probed = network->probe(probe_limit);
  failures.check(probed);
  if (!failures.any()) failures.check(wait_for_members());
  if (!failures.any()) failures.check(restore_founders());
  // A supervised run has a recovery check instead.
  if (!failures.any() && options.serves && !supervisor)
    visit_unlocked({0}, [&](std::size_t) { failures.check(options.serves()); });
  for (std::size_t node = 0; node < nodes.size(); ++node) {
    // A fatal line that still waits for its stack trace has to be judged while the failed disk excuses it.
    if (supervisor && nodes[node].has_suffered) supervisor->observe(node);
    nodes[node].has_suffered = nodes[node].has_rotten;
  }
  if (failures.any()) return failures.error("read the logs of the nodes");
  // The writes of the recovery check could cure a follower that is stuck.
  if (supervisor) supervisor->await_replicas();

  std::vector<Value> running;
  for (const std::size_t node : members()) {
    if (nodes[node].state() != State::down) running.emplace_back(places[node].name);
  }
  Fields value{{"reachable_pairs", probed.value().get("reachable_pairs")},
               {"running", Value::list(std::move(running))}};
  if (const Value& links = probed.value().get("sounded_links"); links != Value(0)) value["sounded_links"] = links;
  if (!clocks.empty()) value["clocks"] = to_value(clocks);
  if (!died.empty()) value["died"] = to_value(died);
  for (const auto& [name, count] : network->counters()) value[name] = count;
  return to_value(value);
}

}  // namespace faultline::live
