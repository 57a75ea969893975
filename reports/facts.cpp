#include "facts.hpp"

#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "checker/verdict_worth.hpp"
#include "conclusion.hpp"
#include "history/base/held_faults.hpp"
#include "history/base/phrases.hpp"
#include "history/client_names.hpp"
#include "isolation.hpp"
#include "pictures/chart_axis.hpp"
#include "properties/program_properties.hpp"
#include "run/experience.hpp"
#include "run/faults.hpp"
#include "stored/versions.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {

namespace {

void add(std::vector<Fact>& list, std::string label, std::string value) {
  if (!value.empty()) list.push_back({std::move(label), std::move(value)});
}

std::string lookup(const std::map<std::string, std::string>& map, const std::string& name) {
  const auto found = map.find(name);
  return found == map.end() ? std::string() : outside(found->second);
}

std::string target_text(const RunInfo& run) {
  const std::string name = outside(run.target);
  if (const std::string program = tested_program(run); !program.empty())
    return run.was_running && !run.is_described ? program + " at " + name : program;
  const std::string version = lookup(run.versions, run.target);
  return version.empty() ? name : name + " " + version;
}

std::string search_text(const ReportInput& input) {
  if (!input.verdict || input.history->operation_count() == 0 || has_only_properties(input)) return {};
  const Verdict& verdict = *input.verdict;
  std::vector<std::string> parts{verdict.kind == VerdictKind::unknown ? "stopped" : "exhaustive"};
  if (verdict.kind == VerdictKind::valid || untested(verdict)) parts[0] = "order found";
  if (verdict.mvcc) parts[0] = "none, ordered by revision";
  if (verdict.cost.time > Duration::zero()) parts.push_back(to_text(verdict.cost.time));
  if (verdict.cost.peak_bytes > 0) parts.push_back(bytes_text(verdict.cost.peak_bytes));
  if (input.certificate_verified) parts.emplace_back("certificate verified");
  return join_non_empty(parts, " · ");
}

// How far the search came on the first key it left undecided.
std::string undecided_prefix(const ReportInput& input) {
  if (!input.verdict || effective_verdict(input) != VerdictKind::unknown) return {};
  for (const KeyVerdict& key : input.verdict->by_key) {
    if (key.kind != VerdictKind::unknown) continue;
    const std::string where = key.key.is_null() ? "" : ", key " + show_key(key.key, 40);
    return fmt::format("{} of {}{}", grouped(key.longest_prefix), grouped(key.operations), where);
  }
  return {};
}

std::string operations_text(const ReportInput& input, const Anomaly* anomaly) {
  const std::string total = grouped(input.history->operation_count());
  if (anomaly == nullptr) return total;
  return fmt::format("{} of {}", anomaly->core.size(), total);
}

void add_origin(std::vector<Fact>& list, const ReportInput& input) {
  if (input.run && input.properties.empty()) add(list, "effect", outside(input.run->remarks.effect));
  if (input.properties.empty()) add(list, "excused", join_non_empty(excused_failures(*input.history), " · "));
  if (const auto nodes = restarted_for_clocks(*input.history); !nodes.empty())
    add(list, "final healing", "restarted " + node_names(nodes) + ", since a monotonic clock cannot be set back");
  add(list, "faults held back", held_faults_text(input));
  if (input.run) add(list, "seed", fmt::format("{}", input.run->seed));
  add(list, "started", outside(input.utc));
  add(list, "faultline", lookup(input.tool, "version"));
}

// The steps of a finding show a request at the time of its answer.
std::string moment_of_request(const ReportInput& input, OperationIndex request) {
  constexpr Duration noticeable = std::chrono::milliseconds(100);
  const History& history = *input.history;
  const Instant sent = history.time(history.invoked(request));
  const Instant answered = history.completed(request) == none ? no_time : history.time(history.completed(request));
  const std::string moment = moment_text(input, sent);
  if (!input.run || sent == no_time || answered == no_time || answered - sent < noticeable) return moment;
  return fmt::format("sent {}, and answered {} later", moment, to_text(answered - sent));
}

// "n1 leader in term 2 · n2 follower in term 2": what each node had last reported before that time.
std::string roles_before(const History& history, Instant time) {
  constexpr std::size_t most_nodes = 9;
  std::map<std::string, NodeStatus> last;
  for (const SystemEvent& sample : system_events(history, SystemEvent::Kind::status)) {
    if (sample.nodes.empty() || sample.time >= time || (sample.status.role.empty() && !sample.status.term)) continue;
    if (last.size() < most_nodes || last.contains(sample.nodes.front()))
      last[sample.nodes.front()] = {.role = sample.status.role, .term = sample.status.term};
  }
  std::vector<std::string> roles;
  roles.reserve(last.size());
  for (const auto& [node, status] : last) roles.push_back(outside(node + " " + status.to_string(), 80));
  return join_non_empty(roles, " · ");
}

std::vector<Fact> node_facts(const ReportInput& input, const Finding& finding) {
  std::vector<Fact> list;
  add(list, "class", outside(finding.detector) + (finding.count > 1 ? ", " + counted(finding.count, "time") : ""));
  add(list, "cause", cause_beyond_class(finding));
  add(list, finding.nodes.size() > 1 ? "nodes" : "node", outside(join_non_empty(finding.nodes, ", ")));
  add(list, "when", moment_text(input, finding.time));
  const bool knows_all_faults = finding.detector != "lost-write" && !finding.is_of_program();
  add(list, "fault before", finding.fault_before.empty() && knows_all_faults ? "none" : finding.fault_before);
  add(list, "roles before", roles_before(*input.history, finding.time));
  add(list, "basis", finding.is_of_program() ? std::string(program_basis) : "observed, not proved");
  add(list, "history", history_words(input) + ", " + counted(input.history->operation_count(), "operation"));
  add_origin(list, input);
  return list;
}

}  // namespace

std::string tested_program(const RunInfo& run) {
  const std::string program = lookup(run.versions, "program"), security = lookup(run.versions, "security");
  return program.empty() || security.empty() ? program : program + ", with " + security;
}

std::string held_faults_text(const ReportInput& input) {
  if (!input.run || input.run->nemesis.empty()) return {};
  std::vector<SystemEvent> holds = system_events(*input.history, SystemEvent::Kind::expectation);
  std::erase_if(holds, [](const SystemEvent& note) { return note.what != held_faults_note; });
  Duration total{};
  // A note may come from any file, and the sum must not overflow.
  for (const SystemEvent& hold : holds) total += std::clamp<Duration>(hold.waited, Duration(), std::chrono::days(1));
  if (total < std::chrono::seconds(1)) return {};
  const std::string awaited = outside(std::ranges::max(holds, {}, &SystemEvent::waited).line);
  if (holds.size() == 1) return fmt::format("{}, while {} was overdue", to_text(total), awaited);
  return fmt::format("{} in all, longest while {} was overdue", to_text(total), awaited);
}

std::string client_numbers_text(const ReportInput& input, const Anomaly& anomaly) {
  if (!input.run || input.run->concurrency == 0) return {};
  const auto was_renumbered = [&](OperationIndex o) {
    if (o >= input.history->operation_count()) return false;
    const Process client = input.history->process(input.history->invoked(o));
    return std::cmp_greater_equal(client, input.run->concurrency) && client < first_addressed_process;
  };
  if (std::ranges::none_of(anomaly.core, was_renumbered)) return {};
  return fmt::format("{} at a time; one that times out continues under a higher number", input.run->concurrency);
}

bool precedes_faults(const ReportInput& input, const Anomaly& anomaly) {
  if (!input.run || input.run->nemesis.empty() || anomaly.culprit >= input.history->operation_count()) return false;
  const EventIndex answered = input.history->completed(anomaly.culprit);
  const std::vector<FaultBand> bands = fault_bands(*input.history);
  return bands.empty() || bands.front().from > answered;
}

std::vector<Fact> facts(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  if (const Finding* finding = leading_node_finding(input)) return node_facts(input, *finding);
  std::vector<Fact> list;
  const std::vector<Finding>& found = conclusion.findings;
  const Anomaly* anomaly = found.empty() ? nullptr : found.front().anomaly;
  if (!found.empty()) {
    add(list, "class", went_unnoticed(input) ? "" : class_text(found.front().detector));
    add(list, "cause", cause_beyond_class(found.front()));
    add(list, "key", found.front().key.is_null() ? "" : show_key(found.front().key, 40));
  }
  add(list, "operations", operations_text(input, anomaly));
  add(list, "outcomes", input.history->operation_count() > 0 ? outcomes_text(*input.history) : "");
  if (anomaly != nullptr && anomaly->culprit < input.history->operation_count()) {
    std::vector<FaultBand> bands = fault_bands(*input.history);
    const std::string& cause = found.front().cause;
    const bool may_blame_crash = cause == "lost-write" || cause == "lost-write: amnesia" || cause == "amnesia";
    const auto is_earlier_crash = [&](const FaultBand& band) {
      return band.may_lose_data() && band.from < input.history->invoked(anomaly->culprit);
    };
    if (may_blame_crash && std::ranges::any_of(bands, is_earlier_crash))
      std::erase_if(bands, [](const FaultBand& band) { return !band.may_lose_data(); });
    const auto is_own_power_loss = [&](const FaultBand& band) {
      return is_earlier_crash(band) && band.cuts_power &&
             band.affected.contains(node_text(*input.history, anomaly->culprit));
    };
    if (may_blame_crash && std::ranges::any_of(bands, is_own_power_loss))
      std::erase_if(bands, [&](const FaultBand& band) { return !is_own_power_loss(band); });
    add(list, "clients", client_numbers_text(input, *anomaly));
    add(list, "when", moment_of_request(input, anomaly->culprit));
    add(list, "fault",
        precedes_faults(input, *anomaly) ? "no fault had begun" : fault_phase(*input.history, bands, anomaly->culprit));
  } else if (went_unnoticed(input) && !input.space_time.steps.empty()) {
    add(list, "when", moment_text(input, input.space_time.steps.back().time));
  }
  add(list, "consistency", still_holding(input));
  if (anomaly != nullptr && isolation_of(input) != nullptr)
    add(list, "still holds", levels_text(*isolation_of(input), "holds"));
  went_unnoticed(input) ? add(list, "history", "clients noticed nothing") : add(list, "search", search_text(input));
  add(list, "longest legal prefix", input.verdict && input.verdict->mvcc ? "" : undecided_prefix(input));
  add(list, "exercised", found.empty() ? counters_text(input) : "");
  add_origin(list, input);
  return list;
}

std::vector<Fact> configuration(const ReportInput& input) {
  std::vector<Fact> list;
  if (input.run) {
    const RunInfo& run = *input.run;
    std::vector<std::string> nemesis;
    for (const std::string& name : run.nemesis) nemesis.push_back(outside(name, 40));
    add(list, "run", outside(run.directory));
    add(list, "target", target_text(run));
    add(list, "workload", outside(run.workload));
    add(list, "nemesis", nemesis.empty() ? "none" : join_non_empty(nemesis, ", "));
    add(list, "nodes", run.nodes > 0 ? fmt::format("{}", run.nodes) : "");
    add(list, "concurrency", run.concurrency > 0 ? fmt::format("{}", run.concurrency) : "");
    // Most systems do not tell their clients who leads, so a count of 0 says nothing.
    if (run.leader_changes > 0) add(list, "leader changes", fmt::format("{}", run.leader_changes));
    for (const auto& [name, version] : stored::versions_with_remarks(run)) {
      if (name != run.target && name != "program") add(list, outside(name, 80), outside(version, 1000));
    }
  }
  add(list, "exercised", effective_verdict(input) == VerdictKind::invalid ? counters_text(input) : "");
  add(list, "history", outside(history_file(input)));
  if (input.verdict) {
    add(list, "model", outside(input.verdict->model));
    add(list, "model options", spoken(shell_words(input.model_options)));
    add(list, "engine", outside(input.verdict->engine));
    const std::uint64_t configurations = input.verdict->cost.configurations;
    add(list, "configurations searched", configurations > 0 ? grouped(configurations) : "");
  }
  add(list, "time limit", input.time_limit ? to_text(*input.time_limit) : "");
  add(list, "memory limit", input.memory_limit ? bytes_text(*input.memory_limit) : "");
  add(list, "parsed in", input.seconds_parse > Duration::zero() ? to_text(input.seconds_parse) : "");
  add(list, "peak memory", input.peak_rss_bytes > 0 ? bytes_text(input.peak_rss_bytes) : "");
  for (const auto& [name, text] : input.tool) add(list, "tool " + outside(name, 40), outside(text));
  return list;
}

std::string scope(const ReportInput& input) {
  std::vector<std::string> parts;
  if (input.verdict) {
    const KeyCounts keys = key_counts(input);
    const std::size_t bad = effective_verdict(input) == VerdictKind::invalid ? keys.invalid : keys.unknown;
    if (keys.total > 1)
      parts.push_back(bad > 0 ? fmt::format("{} of {} keys", bad, keys.total) : fmt::format("{} keys", keys.total));
    if (!input.verdict->model.empty()) parts.push_back(outside(input.verdict->model) + " model");
  }
  if (input.run) {
    parts.push_back(target_text(*input.run));
    if (!input.run->reads.empty()) parts.push_back(outside(input.run->reads, 40) + " reads");
    if (input.run->nodes > 0) parts.push_back(counted(input.run->nodes, "node"));
    std::vector<std::string> nemesis;
    for (const std::string& name : input.run->nemesis) nemesis.push_back(outside(name, 40));
    parts.push_back(join_non_empty(nemesis, " + "));
  } else {
    parts.push_back(outside(input.source, 80));
  }
  return join_non_empty(parts, " · ");
}

std::vector<std::string> subject(const ReportInput& input) {
  const std::string model = input.verdict && !input.verdict->model.empty() ? input.verdict->model + " model" : "";
  if (!input.run) return {outside(input.source, 80), outside(model), outside(input.utc)};
  const RunInfo& run = *input.run;
  const History& history = *input.history;
  const Instant end = history.empty() ? no_time : history.time(static_cast<EventIndex>(history.size() - 1));
  const bool has_usual_reads = run.reads.empty() || run.reads == "index" || run.reads == "linearizable";
  return {target_text(run) + (run.exact_repeat ? ", simulated" : ""),
          run.nodes > 0 ? counted(run.nodes, "node") : "",
          run.workload.empty() ? "" : outside(run.workload, 40) + " workload",
          has_usual_reads ? "" : outside(run.reads, 40) + " reads",
          end > Instant() ? time_in_run(end.time_since_epoch()) : "",
          outside(input.utc)};
}

std::string minimality(const Anomaly& anomaly) {
  const std::string what = counted(anomaly.core.size(), "operation");
  if (!anomaly.one_minimal && !is_about_order(anomaly)) return what + " that the proof cites";
  if (!anomaly.one_minimal) return what + " without a legal order; perhaps fewer would do";
  return anomaly.core.size() == 1 ? what + " that no order allows"
                                  : what + " that contradict each other; each is needed for that";
}

}  // namespace faultline::reports
