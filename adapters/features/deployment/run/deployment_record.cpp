#include "deployment_record.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "commands/shell.hpp"
#include "history/base/phrases.hpp"
#include "quorum.hpp"
#include "reports/run/member_notes.hpp"
#include "reports/words.hpp"

namespace faultline::runner {
namespace {

// The list of a cluster in which no member serves is an old one.
bool is_current(const live::ClusterState& state) {
  return state.is_listed() &&
         std::ranges::count(state.members, live::MemberState::Contact::serves, &live::MemberState::contact) > 0;
}

bool has_wrong_voters(const DeploymentConfig& config, const DeploymentRecord& record) {
  const bool was_refused = config.acts() && !record.operated.has_struck;
  if (!is_current(record.after) || record.was_cut_short || was_refused) return false;
  if (const auto expected = config.expected_voters)
    return record.after.voters() != *expected || record.after.started_voters() != *expected;
  // Without a strike, nothing has waited for a new member to start.
  if (record.operated.has_struck && has_new_unstarted_voter(record.before, record.after)) return true;
  return record.after.started_voters() < record.before.started_voters();
}

// "3 → 2: m3 was removed"
std::string voters_text(const DeploymentRecord& record) {
  std::vector<std::string> changes;
  for (const live::MemberState& former : record.before.members) {
    if (former.votes() && std::ranges::count(record.after.members, former.name, &live::MemberState::name) == 0)
      changes.push_back(former.name + " was removed");
  }
  for (const live::MemberState& member : record.after.members) {
    if (!member.votes()) changes.push_back(member.name + (member.has_started ? " is a learner" : " has not started"));
  }
  return fmt::format("{} → {}{}{}", record.before.voters(), record.after.voters(), changes.empty() ? "" : ": ",
                     join(changes, ", "));
}

// "3.7.4", or "3.6.17 (m1) and 3.7.4 (m2 m3)"
std::string releases_in(const live::ClusterState& state) {
  std::map<std::string, std::vector<std::string>> members;
  for (const live::MemberState& member : state.members) {
    if (!member.release.empty() && !state.obstacles.contains(member.name))
      members[member.release].push_back(member.name);
  }
  if (members.size() == 1) return members.begin()->first;
  std::vector<std::string> parts;
  parts.reserve(members.size());
  for (const auto& [release, names] : members) parts.push_back(fmt::format("{} ({})", release, join(names, " ")));
  return join(parts, " and ");
}

Property identity_property(const RunConfig& config, const OperatorRecord& operated) {
  const bool can_identify = !deployment_of(config).actions.identify.empty();
  return {.id = "identity",
          .claim = "The actions reach this cluster",
          .is_required = can_identify,
          .count = operated.identified,
          .unit = "member",
          .evidence = "identified",
          .lack = can_identify ? "`identify` has not succeeded" : "add `identify` to the actions file"};
}

std::vector<Property> host_properties(const OperatorRecord& operated) {
  const char* const unreached = "nothing was injected";
  Property crashes = usual_property("crashes");
  crashes.count = operated.are_hosts_healed ? operated.identified : 0;
  crashes.unit = "member";
  crashes.evidence = "watched";
  crashes.lack = operated.identified == 0 ? unreached : "not every host was watched to the end";
  return {{.id = "identity",
           .claim = "The faults reach this cluster",
           .is_required = true,
           .count = operated.identified,
           .unit = "member",
           .evidence = "identified",
           .lack = unreached},
          {.id = "healed",
           .claim = "No fault remains",
           .is_required = true,
           .count = crashes.count,
           .unit = "host",
           .evidence = "confirmed it",
           .lack = operated.has_struck
                       ? "not every host confirmed it; run `faultline doctor --heal`, or with --via repeat the run"
                       : "none was injected"},
          crashes};
}

Property command_property(const DeploymentConfig& config, const OperatorRecord& operated) {
  Property property{.id = "command", .claim = "The command succeeds", .is_required = true};
  for (const TestGoal& goal : operated.goals) {
    property.count += goal.count;
    property.attempts += goal.attempts;
    if (goal.count < goal.attempts) property.doubt = (config.command.empty() ? goal.name + ": " : "") + goal.reason;
  }
  if (!config.command.empty()) {
    const std::string command = clip(shown_program(config.command), 200);
    if (property.count > 0)
      property.evidence = fmt::format("{}: exit 0 after {}", command, to_text(operated.command_time));
    if (!property.doubt.empty()) property.doubt = command + ": " + property.doubt;
    return property;
  }
  std::vector<std::string> names;
  std::ranges::transform(config.actions.actions, std::back_inserter(names), &ClusterAction::name);
  property.claim = "The actions succeed";
  property.unit = "time";
  property.evidence = "(" + join(names, ", ") + ")";
  property.lack = operated.refusal.empty() ? "none was performed" : operated.refusal;
  return property;
}

Property effect_property(const DeploymentRecord& record) {
  Property property{
      .id = "effect", .claim = "There is an effect", .evidence = record.effect.text, .lack = "none was seen"};
  for (const TestGoal& goal : record.effect.goals) property.count += goal.count;
  // A mix of releases is no failure, since it may be one step of a longer upgrade.
  const std::string before = releases_in(record.before), after = releases_in(record.after);
  if (!before.empty() && !after.empty())
    property.evidence += before == after ? "; release " + before + " before and after" : "; " + before + " → " + after;
  return property;
}

Property quiet_property(const OperatorRecord& operated) {
  std::string evidence = operated.quiet_for ? fmt::format("for {} (quiet-for)", to_text(*operated.quiet_for)) : "";
  if (operated.quiet_for && operated.has_left_processes) evidence += ", but the command has left processes running";
  return {.id = "quiet",
          .claim = "The cluster is quiet afterwards",
          .is_required = true,
          .count = operated.quiet_for ? 1U : 0U,
          .evidence = evidence,
          .lack = operated.unrest};
}

// Only etcd, whose members have ids, says in its list whether a member has started.
std::optional<NodeName> unseen_new_voter(const DeploymentRecord& record) {
  for (const live::MemberState& member : record.after.members) {
    const bool is_new = std::ranges::count(record.before.members, member.name, &live::MemberState::name) == 0;
    if (is_new && member.id == 0 && member.votes() && member.contact == live::MemberState::Contact::no_endpoint)
      return member.name;
  }
  return std::nullopt;
}

bool has_peer_doubt(const live::MemberState& member) { return member.votes() && !member.peer_doubt.empty(); }

Property voters_property(const DeploymentConfig& config, const DeploymentRecord& record) {
  Property property = usual_property("voters");
  property.is_required = config.expected_voters.has_value();
  const std::size_t expected = config.expected_voters.value_or(record.before.started_voters());
  if (!record.after.lacks.members.empty()) {
    property.lack = doubt_about_spare_voter(record.after);
  } else if (!is_current(record.after)) {
    property.lack = "the members could not be listed at the end";
  } else if (has_wrong_voters(config, record) || record.after.started_voters() < expected) {
    property.evidence = voters_text(record);
    property.lack = "the run ended early, with " + property.evidence;
  } else if (record.after.started_voters() < record.after.voters()) {
    property.lack =
        fmt::format("only {} of {} voters have started", record.after.started_voters(), record.after.voters());
  } else if (!record.after.lacks.voters.empty()) {
    property.lack =
        fmt::format("{} listed, but a member may be a learner; {}", record.after.voters(), record.after.lacks.voters);
  } else if (const auto doubted = std::ranges::find_if(record.after.members, has_peer_doubt);
             doubted != record.after.members.end()) {
    property.lack = fmt::format("{} listed, but {} is in doubt", record.after.voters(), doubted->doubted_part());
  } else if (const auto unseen = unseen_new_voter(record)) {
    property.lack = fmt::format("the new voter {} was not seen to have started", *unseen);
  } else {
    property.count = 1;
    property.evidence = fmt::format("{} of {} voters", record.after.voters(), expected);
    if (record.after.voters() != record.before.voters()) property.evidence = "voters " + voters_text(record);
    for (const live::MemberState& member : record.after.members) {
      if (member.contact == live::MemberState::Contact::silent)
        property.evidence +=
            "; " + member.name + (record.after.obstacles.contains(member.name) ? " was not seen" : " does not serve");
      if (member.contact == live::MemberState::Contact::no_endpoint)
        property.evidence += "; " + member.name + (member.has_started ? " was not reached" : " has not started");
    }
    // The list alone answers --expect-voters.
    if (!config.expected_voters && !doubt_about_spare_voter(record.after).empty()) {
      property.count = 0;
      property.lack = "the list has " + std::exchange(property.evidence, {});
    }
  }
  return property;
}

std::string lost_keys_text(const WriteAudit& writes) {
  return fmt::format("{}{} of {} acknowledged keys, each written once, {} gone",
                     writes.is_lower_bound ? "At least " : "", reports::grouped(writes.lost),
                     reports::grouped(writes.acknowledged), writes.lost == 1 ? "is" : "are");
}

Property written_keys_property(const WriteAudit& writes) {
  Property property = usual_property("durability");
  property.is_required = true;
  if (writes.lost > 0) {
    property.evidence = lost_keys_text(writes);
  } else if (!writes.why_unread.empty()) {
    property.lack = "the keys could not be read back: " + writes.why_unread;
  } else {
    property.count = writes.acknowledged;
    property.unit = "key";
    property.evidence = "written once, all read back; this run's own";
    property.lack = "no write of a new key was acknowledged";
  }
  return property;
}

Property same_data_property(const DeploymentRecord& record) {
  Property property{
      .id = "replicas", .claim = "Members agree with each other", .lack = "they were not compared at the end"};
  const auto gap = std::ranges::find(record.unexamined, true, &live::Unexamined::hides_data);
  if (!record.after.lacks.comparison.empty()) {
    property.lack = record.after.lacks.comparison;
  } else if (gap != record.unexamined.end()) {
    property.lack = fmt::format("{} ({})", gap->name, gap->reason);
  } else if (record.has_compared_members) {
    property.count = 1;
    property.evidence =
        record.operated.has_compared_first ? "compared at the start, and again at the end" : "compared at the end";
  }
  return property;
}

// Without this row, the others would read as if they covered that.
Property other_data_property(const DeploymentConfig& config) {
  return {.id = "other-data",
          .claim = "Your application's data is kept",
          .lack = fmt::format("a change on all members goes unseen; check your keys {}",
                              config.hosts ? "afterwards" : "in the command")};
}

Property unlimited_outage_property() {
  Property property = usual_property("outage");
  property.lack = "it has no limit";
  property.remedy = {"max-outage"};
  return property;
}

SystemEvent voters_finding(const DeploymentConfig& config, const DeploymentRecord& record) {
  SystemEvent event{.kind = SystemEvent::Kind::stalled, .time = record.end, .what = "voters", .cause = "voters"};
  event.line =
      fmt::format("The cluster has {} instead of {} ({}). If that is intended, give --expect-voters {}.",
                  reports::counted(record.after.voters(), "voter"),
                  config.expected_voters.value_or(record.before.voters()), voters_text(record), record.after.voters());
  if (const live::ClusterState& after = record.after; after.started_voters() < after.voters()) {
    event.line =
        fmt::format("Only {} of {} voters have started ({}), and the quorum is {}. Start the others, or remove them.",
                    after.started_voters(), after.voters(), voters_text(record), after.voters() / 2 + 1);
  }
  for (const auto& [moment, state] : {std::pair("before", &record.before), std::pair("after", &record.after)}) {
    for (const live::MemberState& member : state->members)
      event.log.push_back(fmt::format("{}: {}{}{}", moment, member.name,
                                      member.id == 0 ? "" : fmt::format(", member {:x}", member.id),
                                      member.votes() ? "" : ", no vote"));
  }
  return event;
}

// The recovery check sees only nodes that have clients, and where only the leader serves, only that one.
std::optional<SystemEvent> missing_members_finding(const DeploymentRecord& record, Duration limit) {
  if (record.was_cut_short || !record.after.obstacles.empty()) return std::nullopt;
  SystemEvent event{.kind = SystemEvent::Kind::stalled, .time = record.end, .what = "as a member", .waited = limit};
  for (const live::MemberState& member : record.after.members) {
    if (member.silence.empty() || std::ranges::count(record.operated.missing, member.name) == 0) continue;
    event.nodes.push_back(member.name);
    event.line = member.silence;
    event.log.push_back(member.name + " status: " + member.silence);
  }
  return event.nodes.empty() ? std::nullopt : std::optional(event);
}

SystemEvent lost_keys_finding(const WriteAudit& writes, Instant first_lost) {
  const char* const explanation = writes.is_rollback ? ": the cluster went back to older data" : "";
  const Duration span = writes.last_lost - writes.first_lost;
  const std::string others = span > Duration() ? "They were written within " + to_text(span) + ", and other" : "Other";
  return {.kind = SystemEvent::Kind::lost_writes,
          .time = first_lost,
          .what = lost_keys_text(writes) + explanation,
          .line = reports::write_once_signature,
          .log = writes.examples,
          .waited = span,
          .cause = writes.is_rollback ? reports::rollback_cause : "",
          .detail = others + " clients' writes of that time may be gone too."};
}

}  // namespace

std::string refusal_sentence(const OperatorRecord& operated) {
  return fmt::format("Nothing {}was struck, because {}.", operated.has_struck ? "more " : "", operated.refusal);
}

std::vector<TestGoal> deployment_goals(const DeploymentRecord& record) {
  std::vector<TestGoal> goals = record.operated.goals;
  for (TestGoal& goal : goals) goal.check = "command";
  // A missing effect is the reason why later actions were not performed, unless an action has failed.
  const bool has_failed = std::ranges::any_of(goals, [](const TestGoal& one) { return one.count < one.attempts; });
  goals.insert(has_failed ? goals.end() : goals.begin(), record.effect.goals.begin(), record.effect.goals.end());
  if (!record.operated.refusal.empty()) {
    goals.insert(goals.begin(), {TestGoal::Area::fault, "a healthy cluster", 1, 0, record.operated.refusal,
                                 TestGoal::Need::required, refusal_sentence(record.operated)});
    goals.front().check = "command";
  }
  for (const live::Unexamined& gap : record.unexamined) {
    goals.push_back({TestGoal::Area::probe, gap.name, 1, 0, gap.reason,
                     gap.is_required ? TestGoal::Need::required : TestGoal::Need::noted, gap.sentence});
    if (gap.is_of_comparison) goals.back().check = "replicas";
    const auto member = std::ranges::find(record.after.members, gap.reason, &live::MemberState::peer_doubt);
    if (gap.is_required && gap.sentence.empty() && member != record.after.members.end())
      goals.back().sentence =
          fmt::format("The other members may be unable to connect to {}: {}.", member->name, gap.reason);
  }
  const auto note = [&](const char* name, const std::string& lack) {
    if (!lack.empty()) goals.push_back({TestGoal::Area::probe, name, 1, 0, lack, TestGoal::Need::noted});
  };
  note("a count of lost writes", record.why_uncounted);
  if (!record.operated.has_struck) return goals;
  if (const auto& unread = record.operated.without_journal; !unread.empty())
    note("fatal lines in the logs", "neither systemd nor a container runtime gives the log of " + join(unread, " or "));
  note("that no other run strikes", record.why_unlocked);
  note("that a voter was spare", doubt_about_spare_voter(record.before));
  note("that no member is cut off", record.after.lacks.positions);
  note("the members' releases", record.after.lacks.releases);
  note("the cluster's identity", record.after.lacks.identity);
  return goals;
}

std::vector<Property> deployment_properties(const RunConfig& config, const DeploymentRecord& record) {
  const DeploymentConfig& deployment = deployment_of(config);
  std::vector<Property> list;
  if (!deployment.actions.actions.empty()) list.push_back(identity_property(config, record.operated));
  if (deployment.hosts) list = host_properties(record.operated);
  if (deployment.runs_commands()) list.push_back(command_property(deployment, record.operated));
  if (!record.effect.goals.empty()) list.push_back(effect_property(record));
  if (record.operated.has_struck) list.push_back(quiet_property(record.operated));
  const bool names_lacks = config.system.is_described && deployment.acts();
  const bool lacks_list = deployment.acts() && !record.before.lacks.members.empty();
  if (record.before.is_listed() || deployment.expected_voters || lacks_list)
    list.push_back(voters_property(deployment, record));
  if (record.writes) list.push_back(written_keys_property(*record.writes));
  if (record.after.members.size() > 1 || (names_lacks && record.after.members.empty()))
    list.push_back(same_data_property(record));
  if (record.operated.has_struck) list.push_back(other_data_property(deployment));
  if (record.operated.has_struck && !config.system.outage_limit) list.push_back(unlimited_outage_property());
  return list;
}

std::vector<SystemEvent> deployment_findings(const RunConfig& config, const DeploymentRecord& record) {
  std::vector<SystemEvent> events;
  if (record.writes && record.writes->lost > 0)
    events.push_back(lost_keys_finding(*record.writes, record.first_lost_write));
  if (has_wrong_voters(deployment_of(config), record)) events.push_back(voters_finding(deployment_of(config), record));
  if (const auto missing = missing_members_finding(record, config.system.recovery_limit)) events.push_back(*missing);
  if (record.operated.crash_loop && !record.was_cut_short) events.push_back(*record.operated.crash_loop);
  return events;
}

}  // namespace faultline::runner
