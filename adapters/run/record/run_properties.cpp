#include "run_properties.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "history/notes/faults/inferred_status.hpp"
#include "nemesis/episode_records.hpp"
#include "reports/causes/broken_rules.hpp"
#include "run_figures.hpp"
#include "workloads/analyses.hpp"
#include "workloads/maelstrom/workloads.hpp"
#include "workloads/proposed.hpp"
#include "workloads/service/requests.hpp"

namespace faultline::runner {
namespace {

Property stated(const char* id, const char* unit, std::string lack) {
  Property property = usual_property(id);
  property.unit = unit;
  property.lack = std::move(lack);
  return property;
}

std::string blindness_of(const RunConfig& config) {
  if (config.faults.injected_by == InjectedBy::outsider || !config.faults.marks.empty())
    return "faultline does not know which faults are in force";
  return service::blindness_under(config.workload);
}

Property stated_failover(const RunConfig& config) {
  Property property = stated("failover", "time", no_failover_seen);
  if (const auto limit = config.system.failover_limit) {
    property.claim = "A majority fails over within " + to_text(*limit);
    if (blindness_of(config).empty()) property.limit = *limit;
  } else {
    property.lack = "it has no limit";
    if (blindness_of(config).empty()) property.remedy = {"fails-over-within", "10s"};
  }
  if (const std::string blindness = blindness_of(config); !blindness.empty()) property.lack = blindness;
  return property;
}

// The properties that only a status probe can show.
std::vector<Property> stated_by_status(const SystemConfig& system, const ProbeRecord& record) {
  const auto status = system.description ? system.description->node.status.value_or(systems::StatusDescription())
                                         : systems::StatusDescription();
  const auto needing = [&](const char* fields, bool is_described, Property property) {
    property.lack = record.why_unchecked(property.lack.c_str());
    if (is_described || !system.description) return property;
    property.lack = "the nodes are not asked";
    property.remedy.edit = fmt::format("add {} to [node] status", fields);
    return property;
  };
  const bool has_positions = !status.role.empty() && !(status.applied.empty() && status.commit.empty());
  const bool has_terms = !status.term.empty() || !status.log.empty();
  return {
      needing("`role` and `applied`", has_positions, stated("catch-up", "comparison", "too few sound nodes answered")),
      needing("`digest`", !status.digest.empty(),
              stated("replicas", "comparison", "too few sound nodes were seen at one position")),
      needing("`role` and `term`", has_terms, stated("raft", "status sample", "no status sample has a term"))};
}

bool can_show_lost_writes(const RunConfig& config) {
  const std::string& level = config.check.consistency;
  const bool is_counted = std::ranges::count(analyses_of(config.workload, level), Analysis::durability) > 0;
  // Transactions on registers may be ordered so that the final reads miss a write, unless real time counts.
  if (config.workload.objects == Objects::transactions)
    return config.workload.name.ends_with("append") || level.empty();
  return level.empty() || level == "linearizable" || is_counted || only_converges(config.workload);
}

std::vector<Property> stated_properties(const RunConfig& config, const ProbeRecord& record) {
  const SystemConfig& system = config.system;
  const Objects objects = config.workload.objects;
  std::vector<Property> list{usual_property("consistency")};
  const bool has_data = objects == Objects::values || objects == Objects::sets || objects == Objects::transactions;
  if (has_data && !is_proposed(config.workload))
    list.push_back(stated("durability", "key", "no written key was read at the end"));
  if (config.faults.injected_by != InjectedBy::outsider && system.expects_failover())
    list.push_back(stated_failover(config));
  if (const auto limit = system.outage_limit) {
    list.push_back(stated("outage", "", "no write was sent"));
    list.back().claim = "No outage is longer than " + to_text(*limit);
    list.back().is_required = true;
  }
  list.push_back(stated("recovery", "time", record.why_unchecked("the recovery check at the end did not succeed")));
  list.back().claim = "A healed cluster serves within " + to_text(system.recovery_limit);
  if (system.placement.is_supervised) {
    list.push_back(stated("crashes", "node", ""));
    if (system.nodes > 1 && !system.row->facts.infers_status)
      std::ranges::move(stated_by_status(system, record), std::back_inserter(list));
    if (system.description && !system.description->checks.empty())
      list.push_back(stated("assertions", "command", record.why_unchecked("the cluster had not recovered")));
  }
  if (config.faults.has_episodes())
    list.push_back(
        stated("episodes", "test or fault sequence", "none came to its end before a finding or the time limit"));
  if (!config.faults.packages.empty()) list.push_back(stated("faults", "fault", ""));
  return list;
}

// A wait that is broken has a finding too. If that were missing, the doubt would still keep the run from passing.
void add_wait(Property& property, const SystemEvent& wait) {
  const bool is_against_system = wait.result == WaitResult::broken || wait.result == WaitResult::undecided;
  if (is_against_system && property.doubt.empty()) property.doubt = wait.detail;
  // add_figures() counts the timed rows.
  const bool is_counted = property.id != "episodes" && property.id != "failover" && property.id != "recovery";
  if (is_counted && wait.result == WaitResult::met) ++property.count;
}

void add_keys_read_back(Property& property, const RunConfig& config, const History& history) {
  if (!can_show_lost_writes(config)) {
    property.lack = "this level allows a read to miss a write; use a workload of sets or appends";
  } else if (const auto losses = system_events(history, SystemEvent::Kind::lost_writes); !losses.empty()) {
    const std::string& excuse = losses.front().excuse;
    property.lack = excuse.empty() ? "some writes are in no final read" : "writes were lost, and " + excuse;
  } else {
    auto after_writes = static_cast<EventIndex>(history.size());
    const auto begins_write = [](const Event& event) {
      return event.process >= 0 && event.type == EventType::invoke && service::need_of(event) == service::Need::writes;
    };
    while (after_writes > 0 && !begins_write(history.event(after_writes - 1))) --after_writes;
    const UnreadKeys unread = unread_keys(config.workload, history, after_writes);
    if (unread.count > 0) {
      property.lack = fmt::format("{} of {} written keys were not read at the end", unread.count, unread.written);
      return;
    }
    property.count = property.attempts = unread.written;
    property.evidence = "read back at the end";
  }
}

std::size_t nodes_with_applied_index(const History& history) {
  std::set<std::string> nodes;
  for (const SystemEvent& sample : system_events(history, SystemEvent::Kind::status)) {
    if (sample.status.applied) nodes.insert(sample.nodes.begin(), sample.nodes.end());
  }
  return nodes.size();
}

// A description with a digest asks for the comparison, unless faults may have left too few sound nodes for it. A node
// whose applied index is null throughout has no replica, or is of a release that does not show it.
void require_comparison(Property& property, const SystemConfig& system, const History& history) {
  const auto may_damage = [](const FaultRecord& fault) {
    return fault.is_one_of({FaultKind::bit_flip, FaultKind::truncate, FaultKind::wipe, FaultKind::fsync_error});
  };
  const auto status = system.description ? system.description->node.status : std::nullopt;
  if (!status || status->digest.empty()) return;
  if (!status->applied.empty() && nodes_with_applied_index(history) < system.nodes) {
    property.lack = "not every node reports `applied`";
  } else {
    property.is_required = std::ranges::none_of(fault_records(history), may_damage);
  }
}

std::uint64_t count_of(const auto& range, const auto& holds) {
  return static_cast<std::uint64_t>(std::ranges::count_if(range, holds));
}

// The evidence that is no wait.
void add_observations(Property& property, const RunConfig& config, const History& history, const ProbeRecord& record) {
  const std::string& id = property.id;
  if (id == "durability") {
    add_keys_read_back(property, config, history);
    if (record.was_interrupted && can_show_lost_writes(config)) property.lack = record.why_unchecked("");
  } else if (id == "observation") {
    for (const SystemEvent& event : system_events(history, SystemEvent::Kind::inconclusive))
      property.doubt = event.what;
  } else if (id == "crashes") {
    property.count = config.system.nodes;
    property.evidence = "watched";
  } else if (id == "replicas") {
    require_comparison(property, config.system, history);
  } else if (id == "raft") {
    const auto has_term = [](const SystemEvent& sample) {
      return sample.status.term && sample.what != inferred_status;
    };
    property.count = count_of(system_events(history, SystemEvent::Kind::status), has_term);
  } else if (id == "assertions" && record.has_checked_final_state && config.system.description) {
    property.count = config.system.description->checks.size();
  } else if (id == "episodes") {
    property.count = count_of(composed::episode_records(history), [](const auto& one) { return one.ended != no_time; });
  } else if (id == "operations") {
    property.attempts = history.operation_count();
    for (OperationIndex o = 0; o < history.operation_count(); ++o)
      property.count += history.outcome(o) == Outcome::ok ? 1 : 0;
    property.evidence = "succeeded";
  }
}

// A system without a leader cannot have these, so their absence is no gap.
bool is_inapplicable(const Property& property, const SystemConfig& system) {
  const bool needs_leader = property.id == "catch-up" || property.id == "raft";
  return needs_leader && system.description && system.description->node.is_leaderless && property.count == 0 &&
         property.doubt.empty();
}

}  // namespace

service::WatchOptions watch_options(const RunConfig& config, std::vector<NodeName> nodes, Availability before_faults) {
  const SystemConfig& system = config.system;
  const auto& described = system.description;
  const auto status = described ? described->node.status : std::nullopt;
  // A position or a role that comes from a log or from messages lags.
  const bool is_probed = !system.row->facts.infers_status && (!described || (status && status->log.empty()));
  return {.nodes = std::move(nodes),
          .workers = config.concurrency,
          .limits = {system.recovery_limit, system.failover_limit, system.outage_limit},
          .before = before_faults,
          .blindness = blindness_of(config),
          .has_exact_positions = is_probed && (!described || described->node.shows_position()),
          .has_exact_roles = is_probed && (!status || !status->role.empty())};
}

void show_nodes(service::ServiceWatch& watch, const std::vector<NodeView>& views, Instant now) {
  std::vector<service::NodeSample> samples;
  samples.reserve(views.size());
  for (const NodeView& view : views) samples.push_back({view.name, view.is_up, view.status, view.sampled});
  watch.see_nodes(samples, now);
}

std::vector<Property> run_properties(const RunConfig& config, const History& history, const ProbeRecord& record) {
  const std::vector<SystemEvent> waits = system_events(history, SystemEvent::Kind::expectation);
  std::vector<Property> own = stated_properties(config, record);
  own.push_back(stated("operations", "operation", "none succeeded"));
  own.push_back(usual_property("observation"));
  std::vector<Property> list = record.of_deployment_properties;
  for (Property& property : own) {
    if (std::ranges::count(list, property.id, &Property::id) > 0) continue;
    for (const SystemEvent& wait : waits) {
      if (wait.what == property.id) add_wait(property, wait);
    }
    add_observations(property, config, history, record);
    if (!is_inapplicable(property, config.system)) list.push_back(std::move(property));
  }
  // Nodes that need no leader are often no Raft.
  const auto messages = message_summary(history);
  if (messages &&
      (messages->messages > 0 || !config.system.row->facts.may_lack_leader || config.check.reads_messages)) {
    list.push_back(reports::message_property(*messages, rule_violations(history)));
    list.back().is_required = config.check.reads_messages && (messages->checks.empty() || !messages->problem.empty());
  }
  return list;
}

}  // namespace faultline::runner
