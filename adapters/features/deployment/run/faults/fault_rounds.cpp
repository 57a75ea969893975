#include "fault_rounds.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <faultline/nemesis.hpp>

#include "nemesis/action.hpp"

namespace faultline::runner {
namespace {

using Groups = std::vector<std::string>;

Result<void> check_group_in_place(const std::string& group) {
  if (std::ranges::count(Groups{"partition", "clock", "pause", "packet", "kill"}, group) > 0) return {};
  return Error::bad_input(
      fmt::format(
          "the fault '{}' cannot be used with --endpoints: a cluster in service takes only partition, clock-skew, "
          "pause, packet and kill, which leave its data and its members as they are",
          group),
      "remove it, or test a copy of the data with --inventory and `takes-over`");
}

// A monotonic clock that was ahead would have to step back, and a process may not survive that.
bool can_be_undone(const action::Clock& skew) {
  using Change = action::Clock::Change;
  const bool falls_behind = skew.change == Change::freeze || (skew.change == Change::rate && skew.rate <= 1);
  return !skew.stays && (!skew.mono || falls_behind);
}

Result<void> check_decision_in_place(const Decision& decision) {
  const auto refuse = [&](const char* why, const char* remedy) {
    return Error::bad_input(fmt::format("scheduled fault {} cannot be used with --endpoints: {}", decision.id, why),
                            remedy);
  };
  if (!std::holds_alternative<Duration>(decision.when))
    return refuse("it waits for a trigger", "give it a time with `at`");
  if (!decision.lasts) return refuse("it has no end", "give it one with `for`");
  if (!decision.fault.parameters.get("clients").is_null()) return refuse("it cuts clients off", "remove `clients`");
  const auto asked = action::read(decision.fault);
  if (!asked) return asked.error();
  const auto* skew = std::get_if<action::Clock>(&asked.value());
  if (skew == nullptr || can_be_undone(*skew)) return {};
  return refuse("its skew could not be undone",
                "skew the wall clock or slow the monotonic one, or test a copy with `takes-over`");
}

std::vector<FaultRound> rounds_of(const Schedule& schedule) {
  std::vector<Decision> decisions = schedule.decisions;
  std::ranges::stable_sort(decisions, {}, [](const Decision& one) { return std::get<Duration>(one.when); });
  std::vector<FaultRound> rounds;
  Duration end{};
  for (const Decision& decision : decisions) {
    const Duration at = std::get<Duration>(decision.when), lasts = decision.lasts.value_or(Duration());
    if (at >= end) rounds.push_back({at, {}});
    rounds.back().faults.push_back({at - rounds.back().not_before, lasts, decision.fault, decision.id});
    end = std::max(end, at + lasts);
  }
  return rounds;
}

// A lease on the wall clock shows only at a leader that is skewed and cut off at once, so that comes first.
std::vector<Groups> groups_by_round(const FaultConfig& faults) {
  std::vector<Groups> cycle;
  if (faults.has("clock") && faults.has("partition")) cycle.push_back({"clock", "partition"});
  for (const std::string& group : faults.packages) cycle.push_back({group});
  std::ranges::stable_partition(cycle,
                                [](const Groups& one) { return one != Groups{"clock"} && one != Groups{"partition"}; });
  return cycle;
}

Value clock_step(const FaultConfig& faults, Rng& rng) {
  using std::chrono::milliseconds;
  if (!faults.clock_skew) return fmt::format("-{}ms", 100 * rng.between(20, largest_default_step / milliseconds(100)));
  return fmt::format("{}{}ms", rng.chance(0.5) ? "-" : "", std::chrono::ceil<milliseconds>(*faults.clock_skew).count());
}

// All parameters but the victim.
std::vector<Value::Entry> sample_parameters(const FaultConfig& faults, const std::string& group, Rng& rng) {
  if (group == "clock" && slows_monotonic_clock(faults))
    return {{"clock", "mono"}, {"change", "rate"}, {"rate", slowed_rate}};
  if (group == "clock") return {{"clock", "wall"}, {"change", "jump"}, {"by", clock_step(faults, rng)}};
  if (group != "packet") return {};
  const Value drawn = find_package(group).value()->draw({}, rng).parameters;
  std::vector<Value::Entry> entries(drawn.as_map().begin(), drawn.as_map().end());
  std::erase_if(entries, [](const Value::Entry& entry) {
    return entry.first == Value("target") || entry.first == Value("pairs");
  });
  return entries;
}

FaultRound sample_round(const FaultConfig& faults, std::size_t number, const Nodes& voters, const Nodes& leaders,
                        Rng& rng) {
  const std::vector<Groups> cycle = groups_by_round(faults);
  const Groups& groups = cycle[number % cycle.size()];
  const bool is_leaders_turn = number / cycle.size() % 2 == 0;
  Nodes candidates = voters;
  const auto leads = [&](const NodeName& voter) { return std::ranges::count(leaders, voter) > 0; };
  std::erase_if(candidates, [&](const NodeName& voter) { return leads(voter) != is_leaders_turn; });
  if (candidates.empty()) candidates = voters;
  const NodeName victim = rng.pick(candidates);
  const bool lacks_leader = is_leaders_turn && leaders.empty();
  const bool is_for_leader = leads(victim) || lacks_leader;

  FaultRound round;
  for (const std::string& group : groups) {
    Fault fault{.kind = group};
    std::vector<Value::Entry> parameters = sample_parameters(faults, group, rng);
    if (group == "partition") {
      fault.grudge = isolate(voters, {victim});
      parameters.emplace_back("shape", is_for_leader ? "primaries" : "isolate_one");
    } else {
      fault.nodes = {victim};
      parameters.emplace_back("target", is_for_leader ? "primaries" : "one");
    }
    if (lacks_leader) parameters.emplace_back("fallback", "no primary answered");
    fault.parameters = Value::map(std::move(parameters));
    round.faults.push_back({.lasts = usual_fault_time(faults, groups.back()), .fault = std::move(fault)});
  }
  return round;
}

// One end of each link has to go, so this tries both.
Nodes largest_set_without(std::span<const action::Link> links, const Nodes& nodes) {
  if (links.empty()) return nodes;
  const auto& [from, to] = links.front();
  if (from == to || std::ranges::count(nodes, from) == 0 || std::ranges::count(nodes, to) == 0)
    return largest_set_without(links.subspan(1), nodes);
  Nodes best;
  for (const NodeName& end : {from, to}) {
    Nodes others = nodes;
    std::erase(others, end);
    others = largest_set_without(links.subspan(1), others);
    if (others.size() > best.size()) best = std::move(others);
  }
  return best;
}

Result<FaultRound> resolve_round(FaultRound round, const Nodes& voters, const Nodes& leaders, Rng& rng) {
  for (TimedFault& timed : round.faults) {
    auto resolved = resolve(timed.fault, voters, leaders, rng);
    const auto read = resolved ? action::read(resolved.value(), voters) : resolved.error();
    if (!read)
      return Error::bad_input(fmt::format("scheduled fault {} does not fit the cluster: {}; its voters are {}",
                                          timed.decision, read.error().message, fmt::join(voters, ", ")));
    timed.fault = std::move(resolved).value();
  }
  return round;
}

Nodes untouched_voters(const FaultRound& round, const Nodes& voters) {
  Nodes unhit = voters;
  std::vector<action::Link> links;
  for (const TimedFault& timed : round.faults) {
    for (const NodeName& victim : timed.fault.nodes) std::erase(unhit, victim);
    for (const auto& [deaf, sources] : timed.fault.grudge) {
      for (const NodeName& source : sources) links.emplace_back(source, deaf);
    }
    const auto asked = action::read(timed.fault);
    if (const auto* packet = asked ? std::get_if<action::Packet>(&asked.value()) : nullptr)
      links.insert(links.end(), packet->links.begin(), packet->links.end());
  }
  return largest_set_without(links, unhit);
}

}  // namespace

bool slows_monotonic_clock(const FaultConfig& faults) {
  const auto clock = faults.pinned.find({"clock", "clock"});
  return clock != faults.pinned.end() && clock->second == "mono";
}

Result<void> check_faults_in_place(const RunConfig& config) {
  const FaultConfig& faults = config.faults;
  if (faults.has_episodes())
    return Error::bad_input("a schedule of episodes cannot be used with --endpoints",
                            "let faultline start the cluster");
  const bool has_sidecars = deployment_of(config).hosts && !deployment_of(config).hosts->via.runtime.empty();
  for (const std::string& group : faults.packages) {
    if (has_sidecars && group != "partition" && group != "clock")
      return Error::bad_input(
          fmt::format("the fault '{}' cannot be used with --via, which offers only partition and clock-skew", group),
          "to kill, pause or restart a container or pod, use --actions-file");
    if (auto allowed = check_group_in_place(group); !allowed) return allowed;
  }
  for (const auto& [setting, value] : faults.pinned) {
    const auto& [group, parameter] = setting;
    const bool chooses_clock = group == "clock" && parameter == "clock" && value != "both";
    if (faults.schedule || chooses_clock) continue;
    return Error::bad_input(fmt::format("nemesis.{}.{} cannot be used with --endpoints", group, parameter),
                            "write the faults into a --schedule");
  }
  for (const Decision& decision : faults.schedule ? faults.schedule->decisions : std::vector<Decision>()) {
    if (auto allowed = check_decision_in_place(decision); !allowed) return allowed;
  }
  return {};
}

Duration usual_fault_time(const FaultConfig& faults, const std::string& group) {
  return faults.intervals.contains(group) ? faults.intervals.at(group) : NemesisOptions().interval;
}

Duration longest_wait_for_majority(const RunConfig& config) {
  // The check of a limit ends the wait by itself, but first gives requests that are in flight their time.
  if (const auto limit = config.system.failover_limit) return *limit + config.operation_timeout;
  return std::chrono::seconds(15);
}

Duration longest_fault_time(const RunConfig& config, Duration usual) {
  constexpr Duration time_to_inject = std::chrono::seconds(1);
  const Duration extended = config.faults.schedule ? usual : longest_wait_for_majority(config) + time_for_stale_reads;
  return time_to_inject + std::max(usual, extended) + time_to_heal;
}

std::size_t least_rounds(const RunConfig& config) {
  const FaultConfig& faults = config.faults;
  if (faults.schedule) return rounds_of(*faults.schedule).size();
  return faults.packages.size() - (faults.has("clock") && faults.has("partition") ? 1 : 0);
}

Result<FaultRound> plan_round(const RunConfig& config, std::size_t number,
                              const std::vector<live::RunningMember>& members) {
  Nodes voters, leaders;
  for (const live::RunningMember& member : members) {
    voters.push_back(member.name);
    if (member.leads) leaders.push_back(member.name);
  }
  Rng rng = Rng(config.seed).fork("faults in place").fork(number);
  const auto& schedule = config.faults.schedule;
  auto planned = schedule ? resolve_round(rounds_of(*schedule).at(number), voters, leaders, rng)
                          : sample_round(config.faults, number, voters, leaders, rng);
  if (!planned) return planned;
  FaultRound& round = planned.value();
  round.untouched = untouched_voters(round, voters);
  if (round.untouched.size() >= quorum(voters.size()) || deployment_of(config).allows_quorum_loss) return planned;
  const std::string which = schedule ? "the faults from " + to_text(round.not_before) + " on" : "a fault";
  return Error::environment(
      fmt::format("{} would leave only {} of {} voters connected and untouched; --allow-quorum-loss accepts that",
                  which, round.untouched.size(), voters.size()));
}

Result<void> check_all_rounds(const RunConfig& config, const std::vector<live::RunningMember>& members) {
  for (std::size_t number = 0, all = least_rounds(config); number < all; ++number) {
    if (const auto round = plan_round(config, number, members); !round) return round.error();
  }
  return {};
}

}  // namespace faultline::runner
