#include "story.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "checker/consistency.hpp"
#include "checker/verdict_worth.hpp"
#include "conclusion.hpp"
#include "finding_title.hpp"
#include "history/base/phrases.hpp"
#include "history/finding_classes.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "isolation.hpp"
#include "properties/deployment_words.hpp"
#include "properties/program_properties.hpp"
#include "properties/property_list.hpp"
#include "run/faults.hpp"
#include "run/goal_list.hpp"
#include "run/member_notes.hpp"
#include "run/run_account.hpp"
#include "words.hpp"

namespace faultline {

namespace reports {

namespace {

constexpr std::size_t max_fault_kinds = 50;

bool is_invalid(const ReportInput& input) { return input.verdict && input.verdict->kind == VerdictKind::invalid; }
bool is_wrong(const ReportInput& input) { return is_invalid(input) || (input.verdict && !input.observed.empty()); }
// Empty for a model of the user's own, whose name means nothing here.
std::string_view built_in_model(const ReportInput& input) {
  return input.verdict && !input.verdict->custom_model ? input.verdict->model : std::string_view();
}
// Of a simulated system that is judged by its invariants alone.
bool has_no_clients(const ReportInput& input) { return built_in_model(input) == "none"; }

// "The search stopped at the time limit (30 s; raise it with --time-limit)".
std::string stop_text(const ReportInput& input) {
  const std::string reason = stop_reason(*input.verdict);
  const auto at_limit = [&](std::string_view name, const std::string& amount, std::string_view option) {
    const std::string remedy =
        is_of_library(input) ? fmt::format("CheckOptions::{}_limit", name) : fmt::format("it with --{}", option);
    return fmt::format("The search stopped at the {} limit ({}raise {})", name, amount.empty() ? "" : amount + "; ",
                       remedy);
  };
  // The --time-limit of a run is that of its workload.
  const char* const time_option = input.run && !input.run->exact_repeat ? "check-time-limit" : "time-limit";
  if (reason == stopped_by_time)
    return at_limit("time", input.time_limit ? to_text(*input.time_limit) : "", time_option);
  if (reason == stopped_by_memory)
    return at_limit("memory", input.memory_limit ? bytes_text(*input.memory_limit) : "", "memory-limit");
  return "The search stopped (" + spoken(reason) + ")";
}

// A live run has counted them already, and also knows which were injected too late to count.
std::uint64_t faults_with_effect(const ReportInput& input, const RunAccount& account) {
  const auto row = std::ranges::find(input.properties, "faults", &Property::id);
  if (row != input.properties.end()) return row->count;
  const auto has_struck = [](const FaultAccount& fault) {
    return !fault.band.had_no_effect && fault.band.kind != FaultKind::mark;
  };
  return static_cast<std::uint64_t>(std::ranges::count_if(account.faults, has_struck));
}

std::string valid_sentence(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  if (has_no_clients(input)) return "No invariant was violated.";
  const RunAccount& account = conclusion.account();
  const std::uint64_t faults = faults_with_effect(input, account);
  std::string text = "No wrong answer in " + counted(input.history->operation_count(), "operation");
  // The sentence of a deployment has its own count of keys.
  if (input.verdict->keys > 1 && !is_deployment(input)) text += " on " + counted(input.verdict->keys, "key");
  if (faults > 0) text += ", under " + counted(faults, "fault");
  text += input.condition.empty() ? "." : ". " + input.condition;
  if (const std::string of_cluster = is_deployment(input) ? deployment_sentence(input) : ""; !of_cluster.empty())
    return of_cluster + " " + text;
  // Without faults, the pauses in a recorded history may have any reason.
  if (account.outages.empty() || (!input.run && account.faults.empty())) return text;
  std::string outage = account.outages.front().sentence();
  // One that the end of the workload has cut short may have lasted longer.
  const auto may_be_longer = [](const Outage& other) { return other.is_cut_short; };
  const bool is_longest = account.outages.front().is_cut_short || std::ranges::none_of(account.outages, may_be_longer);
  if (account.outages.size() == 1 || !is_longest) return text + " " + outage;
  outage[0] = 'n';
  return text + " In the longest outage, " + outage;
}

// ", except that it is valid before line 17", of the first undecided key whose search came some way.
std::string valid_beginning(const ReportInput& input) {
  const auto key = std::ranges::find_if(input.verdict->by_key, [&](const KeyVerdict& one) {
    return one.kind == VerdictKind::unknown && one.longest_prefix > 0 && one.legal_before < input.history->size();
  });
  if (key == input.verdict->by_key.end()) return {};
  const std::string subject = key->key.is_null() ? "it" : "key " + show_key(key->key, 40);
  return fmt::format(", except that {} is valid before {}", subject, event_text(*input.history, key->legal_before));
}

std::string unknown_sentence(const ReportInput& input) {
  const Verdict& verdict = *input.verdict;
  const KeyCounts keys = key_counts(input);
  const bool limited = std::any_of(verdict.by_key.begin(), verdict.by_key.end(), [](const KeyVerdict& key) {
    return key.kind == VerdictKind::unknown && !key.reason.empty();
  });
  if (!verdict.unfinished.empty()) return stop_text(input) + " before it had begun. Nothing is proved.";
  if (!limited && !verdict.reason.empty()) return spoken(verdict.reason);
  return fmt::format("{}: {} of {} valid, {} undecided. Nothing is proved about {}{}.", stop_text(input), keys.valid,
                     keys.total == 1 ? "1 key is" : fmt::format("{} keys are", keys.total),
                     keys.unknown == 1 ? "1 is" : fmt::format("{} are", keys.unknown),
                     keys.unknown == 1 ? "it" : "those", valid_beginning(input));
}

std::string invalid_sentence(const std::vector<Finding>& found) {
  return found.empty() || found.front().sentence.empty() ? "No legal order of the operations exists."
                                                         : found.front().sentence;
}

std::string judged_sentence(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  if (is_wrong(input)) return invalid_sentence(conclusion.findings);
  if (std::string unmet = unmet_sentence(input); !unmet.empty()) return unmet;
  if (const auto open = undecided_properties(input); !open.empty() && input.verdict->kind == VerdictKind::valid) {
    const Property& first = open.front();
    return fmt::format(
        "There is no finding, but “{}” was not tested: {}.", outside(first.claim),
        without_full_stop(spoken(first.doubt.empty() ? first.lack + remedy_text(first.remedy) : first.doubt)));
  }
  return input.verdict->kind == VerdictKind::valid ? valid_sentence(conclusion) : unknown_sentence(input);
}

std::string interrupted_sentence(const ReportInput& input, const std::vector<Finding>& found) {
  const History& history = *input.history;
  const bool timed =
      !history.empty() && history.has_times() && history.time(static_cast<EventIndex>(history.size() - 1)) != no_time;
  std::string text = "Interrupted";
  if (timed) text += " after " + to_text(history.time(static_cast<EventIndex>(history.size() - 1)).time_since_epoch());
  text += "; over the " + counted(history.operation_count(), "recorded operation") + ": ";
  if (!input.verdict) return text + "not checked.";
  if (is_invalid(input) && property(input) == "linearizability")
    return text + "not linearizable. " + invalid_sentence(found);
  if (is_wrong(input)) return text + "a finding. " + invalid_sentence(found);
  if (is_empty(input)) return text + "nothing to check.";
  if (untested(*input.verdict)) return text + "no verdict. " + spoken(input.verdict->reason);
  return text + (input.verdict->kind == VerdictKind::valid ? "no wrong answer so far." : "no verdict.");
}

// "Linearizable", "Not snapshot isolation"
std::string promise(const ReportInput& input, bool is_kept) {
  if (has_no_clients(input)) return "The invariants hold";
  if (has_only_properties(input)) return "The program's properties hold";
  if (input.verdict->mvcc && !is_kept) return "Guarantee violated";
  if (input.verdict->mvcc)
    return watch_events(*input.verdict) > 0 ? "Revisions and watches are consistent" : "Revisions are consistent";
  if (built_in_model(input) == "unique-ids" && is_kept) return "All ids are unique";
  if (built_in_model(input) == "consensus") return is_kept ? "All agree" : "No agreement";
  if (built_in_model(input) == "atomic-commit") return is_kept ? "All or nothing" : "Not atomic";
  if (built_in_model(input).starts_with("bank-total"))
    return is_kept ? "The accounts add up" : "The accounts are wrong";
  std::string words = isolation_of(input) != nullptr
                          ? isolation_of(input)->asked
                          : std::string(consistency_words(input.verdict->consistency ? input.verdict->consistency->asked
                                                                                     : "linearizable"));
  std::ranges::replace(words, '-', ' ');
  return is_kept ? capitalised(words) : "Not " + words;
}

bool broke(const ReportInput& input) { return input.ending == Ending::harness_failure && !is_wrong(input); }
bool unchecked(const ReportInput& input) { return input.ending == Ending::not_checked_yet || !input.verdict; }

}  // namespace

std::string stop_reason(const Verdict& verdict) {
  std::string reason = verdict.unfinished;
  for (const KeyVerdict& key : verdict.by_key) {
    if (key.kind == VerdictKind::unknown && reason.empty()) reason = key.reason;
  }
  return reason;
}

bool is_of_library(const ReportInput& input) {
  return input.test_command || (input.verdict && input.verdict->custom_model);
}

bool is_empty(const ReportInput& input) {
  if (has_no_clients(input)) return false;
  if (input.verdict && !input.verdict->unfinished.empty()) return false;
  return input.history->operation_count() == 0;
}

std::string without_full_stop(std::string text) {
  while (!text.empty() && (text.back() == '.' || text.back() == ' ')) text.pop_back();
  return text;
}

VerdictKind effective_verdict(const ReportInput& input) {
  if (input.ending == Ending::not_checked_yet || !input.verdict) return VerdictKind::unknown;
  if (is_wrong(input)) return VerdictKind::invalid;
  // Of an interrupted run the rest is missing: what was recorded may be in order, the run is not.
  const bool is_proved = input.ending == Ending::judged && undecided_properties(input).empty();
  return is_proved ? VerdictKind::valid : VerdictKind::unknown;
}

Tone tone(const ReportInput& input) {
  if (broke(input)) return Tone::broken;
  switch (effective_verdict(input)) {
    case VerdictKind::valid: return Tone::good;
    case VerdictKind::unknown: return Tone::unknown;
    case VerdictKind::invalid: return Tone::bad;
  }
  FL_ASSERT(false && "unknown verdict");
}

std::string_view tone_class(Tone tone) {
  return std::array{"good", "bad", "unknown", "broken"}.at(std::to_underlying(tone));
}

bool went_unnoticed(const ReportInput& input) {
  return (input.run && is_wrong(input) && !is_invalid(input)) || leading_node_finding(input) != nullptr;
}

std::string headline_of(const ReportInput& input, const Finding& finding) {
  if (finding.is_of_nodes()) return node_headline(finding);
  return leading_node_finding(input) == nullptr ? headline(input) : "✗ " + promise(input, false);
}

std::string node_headline(const Finding& finding) {
  if (finding.detector == broken_rule_class) return "✗ " + broken_rule_title(finding.signature);
  const FindingClass* row = find_class(finding.detector);
  return "✗ " +
         (row != nullptr && row->is_observed() ? std::string(row->headline) : capitalised(outside(finding.detector)));
}

std::string rule_advice(const RuleViolation* violation) {
  return violation != nullptr && find_raft_rule(violation->rule) != nullptr ? advice_for(*violation) : "";
}

std::string advice_line(const Finding& finding) {
  if (!finding.violation) return finding.advice;
  std::string line = rule_advice(finding.violation.get());
  if (!line.empty() && finding.violation->is_guess) line += fmt::format(" {}", guessed_fields_caveat);
  return line;
}

std::string evidence_title(const Finding& finding) {
  const FindingClass* row = find_class(finding.detector);
  if (row != nullptr && !row->evidence_title.empty()) return std::string(row->evidence_title);
  return finding.nodes.empty() ? "Log" : "Log of " + outside(finding.nodes.front(), 80);
}

std::string history_words(const ReportInput& input) {
  if (!input.verdict || input.verdict->kind == VerdictKind::unknown) return "undecided";
  if (has_only_properties(input)) return "checked only for the program's properties";
  std::string words = promise(input, input.verdict->kind == VerdictKind::valid);
  words[0] = static_cast<char>(words[0] - 'A' + 'a');
  return words;
}

std::string consistency_claim(const ReportInput& input) {
  std::string words = promise(input, true);
  const std::string_view model = built_in_model(input);
  if (input.verdict->mvcc || model.starts_with("bank-total") || model == "unique-ids") return words;
  if (model == "log") return "Each key is a consistent log";
  words[0] = static_cast<char>(words[0] - 'A' + 'a');
  return (isolation_of(input) != nullptr ? "Transactions meet the level " : "Operations are ") + words;
}

std::string caveat(const ReportInput& input) {
  if (!is_wrong(input) || leading_node_finding(input) != nullptr) return {};
  if (!input.expected.empty()) return "Expected by theory: " + spoken(input.expected) + ".";
  if (!input.run || (input.run->reads != "serializable" && input.run->reads != "local")) return {};
  return fmt::format("With --reads {}, a node answers from its own state, without asking a majority.",
                     input.run->reads);
}

std::vector<Exercised> counters(const ReportInput& input) {
  std::vector<Exercised> all = input.verdict ? input.verdict->counters : std::vector<Exercised>();
  if (input.run) all.insert(all.end(), input.run->counters.begin(), input.run->counters.end());
  return all;
}

std::string counters_text(const ReportInput& input) {
  std::string text;
  for (const Exercised& counter : counters(input))
    text += fmt::format("{}{} {}", text.empty() ? "" : " · ", counter.what, grouped(counter.count));
  return text;
}

std::string still_holding(const ReportInput& input) {
  // The workload may have overwritten what it lost, so its history alone can still satisfy a weaker level.
  const bool has_lost_keys = std::ranges::count(input.observed, write_once_signature, &Finding::signature) > 0;
  if (!is_invalid(input) || !input.verdict->still_holds || has_lost_keys || rollback_in(input) != nullptr) return {};
  std::string text;
  for (const std::string& level : *input.verdict->still_holds)
    text += (text.empty() ? "" : " and ") + std::string(consistency_words(level));
  return "not linearizable; " + (text.empty() ? "no weaker level is known to hold" : text);
}

std::string_view glyph(Tone tone) { return std::array{"✓", "✗", "?", "!"}.at(std::to_underlying(tone)); }

std::string property(const ReportInput& input) {
  if (const Finding* finding = leading_node_finding(input)) return finding->is_of_program() ? "program" : "nodes";
  if (has_only_properties(input)) return "program";
  if (!is_invalid(input) && is_wrong(input))
    return input.observed.front().detector == "L" ? "convergence" : "invariant";
  const Anomaly* anomaly = leading_anomaly(input);
  const bool converges = anomaly != nullptr && anomaly->name == "no-convergence";
  return converges                                                              ? "convergence"
         : isolation_of(input) != nullptr                                       ? "isolation"
         : input.verdict && (input.verdict->consistency || input.verdict->mvcc) ? "consistency"
                                                                                : "linearizability";
}

VerdictKind key_verdict(const ReportInput& input, const KeyVerdict& key) {
  return input.verdict && untested(*input.verdict) ? VerdictKind::unknown : key.kind;
}

KeyCounts key_counts(const ReportInput& input) {
  KeyCounts counts;
  if (!input.verdict) return counts;
  for (const KeyVerdict& key : input.verdict->by_key) {
    const VerdictKind kind = key_verdict(input, key);
    (kind == VerdictKind::valid ? counts.valid : kind == VerdictKind::invalid ? counts.invalid : counts.unknown) += 1;
  }
  counts.total = std::max(input.verdict->keys, input.verdict->by_key.size());
  return counts;
}

namespace {

void count(Coverage& c, const History& history, OperationIndex o) {
  const Outcome outcome = history.outcome(o);
  (outcome == Outcome::ok ? c.ok : outcome == Outcome::fail ? c.fail : c.open) += 1;
  ++c.operations;
}

}  // namespace

Coverage coverage(const History& history) {
  Coverage c;
  FaultyTimes joined;
  for (const FaultBand& band : fault_bands(history)) joined.add(band);
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    count(c, history, o);
    if (joined.cover(history, o)) ++c.under_fault;
  }
  return c;
}

std::string outcomes_text(const History& history) {
  Coverage c;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) count(c, history, o);
  return fmt::format("{} succeeded, {} failed, {} indeterminate", c.ok, c.fail, c.open);
}

std::vector<FaultCoverage> fault_coverage(const History& history) {
  std::vector<FaultCoverage> kinds;
  std::vector<FaultyTimes> joined;
  for (const FaultBand& band : fault_bands(history)) {
    const std::string name = band.kind == FaultKind::kill && band.cuts_power ? "power" : band.kind_name;
    const auto same = [&](const FaultCoverage& f) { return f.kind == name; };
    const auto at = static_cast<std::size_t>(std::find_if(kinds.begin(), kinds.end(), same) - kinds.begin());
    if (at == kinds.size() && kinds.size() == max_fault_kinds) continue;
    if (at == kinds.size()) {
      kinds.push_back({.kind = name, .under = {}});
      joined.emplace_back();
    }
    ++kinds[at].count;
    joined[at].add(band);
  }
  for (std::size_t k = 0; k < kinds.size(); ++k) {
    for (OperationIndex o = 0; o < history.operation_count(); ++o) {
      if (joined[k].cover(history, o)) count(kinds[k].under, history, o);
    }
  }
  return kinds;
}

namespace {

// The file that an option names, or else that of the run's directory. Empty if there is none.
std::string file_of_result(const ReportInput& input, const std::string& named, const std::string& name_in_run) {
  if (!input.run || !named.empty()) return named;
  return std::ranges::contains(input.missing_files, name_in_run) ? "" : input.run->directory + "/" + name_in_run;
}

}  // namespace

std::string report_file(const ReportInput& input) { return file_of_result(input, input.report_path, "report.html"); }

std::string minimal_file(const ReportInput& input) {
  return file_of_result(input, input.minimal_path, "minimal.jsonl");
}

std::string certificate_file(const ReportInput& input) {
  return file_of_result(input, input.certificate_path, "certificate.json");
}

std::string history_file(const ReportInput& input) {
  return input.run && input.source.empty() ? input.run->directory + "/history.jsonl" : input.source;
}

std::vector<Qualification> qualifications(const ReportInput& input) {
  std::vector<Qualification> list;
  for (const std::string& text : input.rewritings) list.push_back({"input", text});
  for (const std::string& text : input.unchecked) list.push_back({"not checked", text});
  if (!input.verdict || input.verdict->kind != VerdictKind::valid) return list;
  for (const std::string& text : input.verdict->unchecked) list.push_back({"not checked", text});
  return list;
}

}  // namespace reports

using namespace reports;

std::string headline(const ReportInput& input) {
  const std::string mark = std::string(glyph(tone(input))) + " ";
  if (broke(input)) return mark + "Harness error";
  if (unchecked(input)) return mark + (input.ending == Ending::not_checked_yet ? "Not checked yet" : "Not checked");
  switch (effective_verdict(input)) {
    case VerdictKind::valid: return mark + (is_deployment(input) ? deployment_headline(input) : promise(input, true));
    case VerdictKind::unknown: return mark + (input.ending == Ending::interrupted ? "Interrupted" : "Unknown");
    case VerdictKind::invalid:
      if (const Finding* finding = leading_node_finding(input)) return node_headline(*finding);
      return mark + (property(input) == "convergence" ? "Did not converge"
                     : property(input) == "invariant" ? capitalised(class_text(input.observed.front().detector))
                                                      : promise(input, false));
  }
  FL_ASSERT(false && "unknown verdict");
}

std::string reports::first_sentence(const Conclusion& conclusion) {
  const ReportInput& input = conclusion.input;
  const std::string recorded = counted(input.history->operation_count(), "operation");
  if (broke(input)) {
    return fmt::format("The run broke before it could be checked: {}. {} {} recorded.",
                       without_full_stop(spoken(input.failure)), recorded,
                       input.history->operation_count() == 1 ? "was" : "were");
  }
  if (input.ending == Ending::interrupted) return interrupted_sentence(input, conclusion.findings);
  if (unchecked(input))
    return "The verdict is still open: " + recorded + " recorded so far, and they have not been checked yet.";
  return judged_sentence(conclusion);
}

}  // namespace faultline
