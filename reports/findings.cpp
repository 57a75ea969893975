// The findings of a report: one for each cause, and which of them leads.
#include <fmt/format.h>

#include <algorithm>

#include "causes/clock_skews.hpp"
#include "causes/symptoms.hpp"
#include "checker/wrong_reads.hpp"
#include "history/unreadable_reply.hpp"
#include "reports/causes.hpp"
#include "run/faults.hpp"
#include "run/member_notes.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline {
namespace reports {
namespace {

bool has_invalid_history(const ReportInput& input) {
  return input.verdict && input.verdict->kind == VerdictKind::invalid;
}

// Moves the finding's time and node to the wrong answer of this anomaly, if that came earlier.
void note_wrong_answer(Finding& finding, const History& history, const Anomaly& anomaly) {
  OperationIndex answer = anomaly.culprit;
  if (answer >= history.operation_count()) return;
  // A cycle of transactions has no single wrong answer. It is wrong once its last transaction has completed.
  if (!anomaly.level.empty()) {
    for (const OperationIndex other : anomaly.core) {
      if (other >= history.operation_count() || history.completed(other) == none) continue;
      if (history.completed(answer) == none || history.completed(other) > history.completed(answer)) answer = other;
    }
  }
  if (history.completed(answer) == none) return;
  const Instant time = history.time(history.completed(answer));
  const bool is_earlier = time != no_time && (finding.time == no_time || time < finding.time);
  if (finding.anomaly != &anomaly && !is_earlier) return;
  finding.time = time;
  finding.nodes.clear();
  std::string node = node_text(history, answer);
  const auto is_of_node = [&](OperationIndex o) {
    return o < history.operation_count() && node_text(history, o) == node;
  };
  const bool is_certain = anomaly.is_culprit_certain || (std::ranges::all_of(anomaly.core, is_of_node) &&
                                                         std::ranges::all_of(anomaly.context, is_of_node));
  if (is_certain && !node.empty()) finding.nodes.push_back(std::move(node));
}

Finding unexplained_violation(const Verdict& verdict) {
  const auto invalid = std::ranges::count(verdict.by_key, VerdictKind::invalid, &KeyVerdict::kind);
  const bool names_key = invalid > 0 && verdict.by_key.front().kind == VerdictKind::invalid;
  return {.detector = "no-legal-order",
          .sentence = spoken(verdict.reason),
          .count = std::max<std::size_t>(static_cast<std::size_t>(invalid), 1),
          .key = names_key ? verdict.by_key.front().key : Value(),
          .cause = "no-legal-order"};
}

std::vector<Finding> findings_of_history(const ReportInput& input) {
  if (!has_invalid_history(input)) return {};
  if (input.verdict->anomalies.empty()) return {unexplained_violation(*input.verdict)};
  std::vector<Finding> found;
  for (const Anomaly& anomaly : input.verdict->anomalies) {
    auto same = std::ranges::find(found, reported_cause(anomaly), &Finding::cause);
    if (same == found.end()) {
      same = found.insert(same, {.detector = anomaly.name,
                                 .sentence = spoken(anomaly.sentence),
                                 .count = 0,
                                 .key = anomaly.key,
                                 .anomaly = &anomaly,
                                 .cause = reported_cause(anomaly)});
    }
    if (const auto bug = input.known_bugs.find(same->cause); bug != input.known_bugs.end())
      same->known_bug = bug->second;
    ++same->count;
    note_wrong_answer(*same, *input.history, anomaly);
  }
  return found;
}

// After a rollback, reads are stale and revisions fall. Only what went wrong before it is a finding of its own.
std::vector<Finding> led_by_rollback(std::vector<Finding> found, Instant first_lost) {
  // The workload's first lost write may be a little older than the first lost key.
  constexpr Duration between_keys = std::chrono::seconds(1);
  std::erase_if(found, [&](const Finding& one) {
    const bool is_wrong_answer = !one.is_of_nodes() || one.detector == "revision" || one.detector == "lost-write";
    const bool is_earlier = one.time != no_time && one.time + between_keys < first_lost;
    return is_wrong_answer && !is_earlier && one.cause != rollback_cause;
  });
  std::ranges::stable_partition(found, [](const Finding& one) { return one.cause == rollback_cause; });
  return found;
}

}  // namespace

bool is_about_missed_write(const Anomaly& anomaly) {
  return anomaly.name == "stale-read" || anomaly.name == "inversion" || anomaly.name == "lost-write" ||
         anomaly.name == "lost-element";
}

std::string reported_cause(const Anomaly& anomaly) { return anomaly.cause.empty() ? anomaly.name : anomaly.cause; }

std::string reported_cause(const Finding& finding) {
  if (!finding.cause.empty()) return finding.cause;
  return finding.signature.empty() ? finding.detector : finding.detector + ": " + finding.signature;
}

const Finding* rollback_in(const ReportInput& input) {
  const auto rollback = std::ranges::find(input.observed, rollback_cause, &Finding::cause);
  return rollback == input.observed.end() ? nullptr : &*rollback;
}

const Finding* leading_node_finding(const ReportInput& input) {
  if (!input.verdict || input.observed.empty()) return nullptr;
  for (const Finding& finding : input.observed) {
    if (finding.is_of_nodes() && reported_cause(finding) == input.focus) return &finding;
  }
  if (const Finding* rollback = rollback_in(input)) return rollback;
  const Finding& first = input.observed.front();
  return first.is_of_nodes() && !has_invalid_history(input) ? &first : nullptr;
}

std::vector<const Anomaly*> ordered_anomalies(const ReportInput& input) {
  if (!input.verdict) return {};
  std::vector<const Anomaly*> ordered;
  ordered.reserve(input.verdict->anomalies.size());
  for (const Anomaly& anomaly : input.verdict->anomalies) ordered.push_back(&anomaly);
  const auto leading = std::ranges::find(ordered, leading_anomaly(input));
  if (leading != ordered.end()) std::rotate(ordered.begin(), leading, leading + 1);
  return ordered;
}

std::vector<Finding> findings(const ReportInput& input) {
  if (!input.verdict) return {};
  std::vector<Finding> found = findings_of_history(input);
  // Members that differ after a fork of the log are that finding once more.
  const Anomaly* first = found.empty() ? nullptr : found.front().anomaly;
  const bool has_forked = first != nullptr && first->revisions && first->revisions->forks_the_log;
  for (const Finding& seen : input.observed) {
    if (has_forked && seen.detector == "diverged" && reported_cause(seen) != input.focus) continue;
    Finding& finding = found.emplace_back(seen);
    finding.sentence = spoken(seen.sentence);
    finding.origin = seen.is_of_nodes() ? Origin::nodes : Origin::simulator;
    if (seen.is_of_program()) finding.origin = Origin::program;
    finding.cause = reported_cause(seen);
  }
  found = with_clock_skews_named(input, with_symptoms_marked(*input.history, std::move(found)));
  if (const Finding* rollback = rollback_in(input))
    found = led_by_rollback(std::move(found), rollback->time - rollback->rolled_back);
  const auto focused = std::ranges::find(found, input.focus, &Finding::cause);
  if (focused != found.end() && focused->origin != Origin::simulator) std::rotate(found.begin(), focused, focused + 1);
  return found;
}

std::string cause_beyond_class(const Finding& finding) {
  const std::string cause = reported_cause(finding);
  return cause == finding.detector ? std::string() : outside(cause, 500);
}

namespace {

// Most compare-and-sets of the workload expect another value than the key has, so a store refuses many.
std::string unrefused_cas_hint(const History& history) {
  constexpr std::size_t beyond_chance = 10;
  std::size_t succeeded = 0;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.functions()[history.operation_function(o)] != "cas") continue;
    const Value& error = history.operation_extra(o, "error");
    if (error == Value("precondition-failed") || error == Value("conflict") || error == Value(unsent_cas_error))
      return {};
    succeeded += history.outcome(o) == Outcome::ok ? 1 : 0;
  }
  if (succeeded < beyond_chance) return {};
  return fmt::format(
      "{} cas succeeded and none was ever refused, so the client may take a refusal for success; for HTTP, check "
      "`refused` and `done`",
      succeeded);
}

}  // namespace

std::string probe_hint(const ReportInput& input) {
  const Anomaly* anomaly = leading_anomaly(input);
  if (anomaly != nullptr && input.run && input.run->is_described) {
    if (std::string hint = unrefused_cas_hint(*input.history); !hint.empty()) return hint;
  }
  if (anomaly == nullptr || !can_analyse_reads(*input.verdict) || !is_about_missed_write(*anomaly)) return {};
  const History& history = *input.history;
  // A single server has no roles, and an exact run has its failure trace.
  if (input.run && (input.run->nodes == 1 || input.run->exact_repeat)) return {};
  // Another tool's history has no description, and its faults name no kind.
  const auto is_own_fault = [&](EventIndex note) { return history.value(note).get("kind").is_string(); };
  if (!input.run && std::ranges::none_of(history.notes(), is_own_fault)) return {};
  // No status probe is used on a running cluster.
  if (input.run && input.run->was_running) return {};
  // Roles would add nothing to a loss of what was not synced.
  const auto has_undone_calls = [](const FaultBand& band) { return !band.undone.empty(); };
  if (anomaly->name == "lost-write" && std::ranges::any_of(fault_bands(history), has_undone_calls)) return {};
  if (!caveat(input).empty() || !system_events(history, SystemEvent::Kind::status).empty()) return {};
  return "a status probe (node.status in a description) would tell the causes of missed writes apart";
}

std::vector<std::string> top_of_stack(const Finding& finding, std::size_t most_lines) {
  const std::size_t shown = std::min(finding.stack.size(), most_lines);
  std::vector<std::string> lines;
  for (const std::string& line : std::span(finding.stack).first(shown)) lines.push_back(outside(line));
  if (shown < finding.stack.size()) lines.push_back("… " + counted(finding.stack.size() - shown, "more line"));
  return lines;
}

}  // namespace reports

const Anomaly* leading_anomaly(const ReportInput& input) {
  if (!reports::has_invalid_history(input) || input.verdict->anomalies.empty()) return nullptr;
  if (reports::leading_node_finding(input) != nullptr) return nullptr;
  for (const Anomaly& anomaly : input.verdict->anomalies) {
    if (reports::reported_cause(anomaly) == input.focus) return &anomaly;
  }
  return &input.verdict->anomalies.front();
}

}  // namespace faultline
