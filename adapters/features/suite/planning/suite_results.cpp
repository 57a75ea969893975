#include "suite_results.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "adapters/features/campaign/ledger/run_options.hpp"
#include "adapters/features/suite/planning/compare/rechecks.hpp"
#include "adapters/platform/spelling.hpp"
#include "history/base/phrases.hpp"
#include "problems.hpp"

namespace faultline::campaign {
namespace {

using reports::SuiteState;

std::string problem_id(const FoundProblem& problem) {
  return problem.test != nullptr ? std::string(problem.test->name) : "finding-" + problem.incident->finding;
}

std::string settings_text(const Options& settings) {
  std::string text;
  for (const auto& [key, value] : settings) text += " " + setting_words(key, value);
  return text;
}

bool fails_by(const FoundProblem& problem, const SuiteCase& one) {
  if (problem.test == nullptr || problem.test->name != suite::find_test(one.test).value()->special_case_of)
    return false;
  const auto breaks_same_rule = [&problem](const RuleSighting& seen) {
    return seen.is_after_decisive_step && problem.findings.contains(seen.incident.finding);
  };
  return std::ranges::any_of(one.rule_sightings, breaks_same_rule) ||
         (one.blame != Blame::cleared && one.main_incident().circumstance == Incident::Circumstance::fitting);
}

// Such a variant cannot be played to its end on this system, like those that are spared because they send a snapshot.
bool stalls_at_its_snapshot(const SuiteCase& one, const FoundProblem& problem) {
  return one.needs.snapshot && one.main_incident().harm == suite::Harm::lag && problem.test != nullptr &&
         problem.test->proves == suite::Basic::snapshots && problem.incident->finding == one.main_incident().finding;
}

reports::SuiteVariant result_of_case(const SuiteCase& one, const Problems& problems) {
  if (const FoundProblem* blocker = problems.blocker_of(one); blocker != nullptr && problem_id(*blocker) != one.test) {
    const bool has_met_harm =
        (one.blame != Blame::cleared && !stalls_at_its_snapshot(one, *blocker)) || blocker->test == nullptr;
    SuiteState state = has_met_harm ? SuiteState::harmed : SuiteState::blocked;
    if (fails_by(*blocker, one)) state = blocker->incident->is_known ? SuiteState::known : SuiteState::failed;
    return {.name = one.variant,
            .state = state,
            .detail = "by " + problem_id(*blocker),
            .blocked_by = problem_id(*blocker),
            .has_shown_blocker = blocker->shown_by->test == one.test};
  }
  if (one.blame == Blame::own)
    return {one.variant, one.main_incident().is_known ? SuiteState::known : SuiteState::failed};
  if (one.blame == Blame::suspected || one.blame == Blame::foreign)
    return {one.variant, SuiteState::not_run, "it met a finding that was not shown to be of its rule"};
  if (one.is_undecided) return {one.variant, SuiteState::undecided, one.missed_step};
  for (const BrokenRule& rule : problems.broken_rules()) {
    if (one.passes > 0 && rule.sighting->incident.finding.empty() && rule.tests.contains(one.test))
      return {one.variant, SuiteState::not_reached,
              "it had no finding, but the messages seem to break the rule " + rule.sighting->violation->rule};
  }
  if (one.passes > 0) return {one.variant, SuiteState::passed};
  if (!one.missing_fault.empty())
    return {.name = one.variant,
            .state = SuiteState::missing_fault,
            .detail = one.lack,
            .missing_fault = one.missing_fault};
  if (!one.lack.empty()) return {one.variant, SuiteState::inapplicable, one.lack};
  if (one.misses > 0) return {one.variant, SuiteState::not_reached, one.missed_step};
  return {
      .name = one.variant, .detail = std::string(drop_reason_text(one.why_dropped)), .why_dropped = one.why_dropped};
}

// A pass with one choice of settings must not hide that another choice was not reached.
reports::SuiteVariant result_of_variant(const std::vector<const SuiteCase*>& cases, const Problems& problems) {
  std::vector<reports::SuiteVariant> results;
  std::string gap;
  for (const SuiteCase* one : cases) {
    const reports::SuiteVariant& result = results.emplace_back(result_of_case(*one, problems));
    const bool has_lease = one->has_lease && result.state == SuiteState::inapplicable;
    if (result.state == SuiteState::not_reached || has_lease || (result.state == SuiteState::not_run && gap.empty()))
      gap = fmt::format("not tested with{}: {}", settings_text(one->settings), result.why_untested());
  }
  reports::SuiteVariant best = std::ranges::min(results, {}, &reports::SuiteVariant::state);
  if (best.state == SuiteState::passed) best.detail = gap;
  best.facts = cases.front()->needs.facts;
  if (const auto& rows = cases.front()->needs.situations; !rows.empty()) best.situation = &rows.front().situation();
  best.is_minor = cases.front()->is_minor();
  return best;
}

// If another test was playing, the first variant stands for the rule.
void mark_failed(reports::SuiteTest& test, const FoundProblem& problem) {
  const SuiteCase& played = *problem.shown_by;
  const auto own = std::ranges::find(test.variants, played.variant, &reports::SuiteVariant::name);
  const bool was_playing = played.test == test.name && own != test.variants.end();
  reports::SuiteVariant& variant = was_playing ? *own : test.variants.front();
  variant = {variant.name, problem.incident->is_known ? SuiteState::known : SuiteState::failed,
             was_playing ? "" : "seen during " + played.name()};
}

// Why the harm is not laid to the rule of the test that was playing.
std::string why_unexplained(const FoundProblem& problem) {
  using enum Incident::Circumstance;
  const SuiteCase& one = *problem.shown_by;
  switch (problem.incident->circumstance) {
    case control:
      return fmt::format("No test explains it: it also comes in {} without the step that tests the rule.", one.name());
    case restart:
      return fmt::format("No test explains it: it came when all nodes were killed after {} had passed.", one.name());
    case power_loss:
      return fmt::format("No test explains it: it came when all nodes lost power after {} had passed.", one.name());
    case unrelated:
      return fmt::format("No test explains it: it came during {}, but {}.", one.name(),
                         one.fits_rule(*problem.incident) ? "not after the step that tests the rule"
                                                          : "is not what that rule prevents");
    case snapshots:
      return fmt::format("No test explains it: it came during {}. To get past it, that was played again with{}.",
                         one.name(), settings_text(one.rare_snapshots));
    case fitting: break;
  }
  if (one.blame == Blame::suspected)
    return fmt::format("Found by {}; the suite ended before its control was run.", one.name());
  if (one.controls > 0 && one.clean_controls == 0)
    return fmt::format("Found by {}; its control, without the step that tests the rule, could not be played.",
                       one.name());
  return fmt::format("No test explains it: it came during {}, but did not recur reliably when that was played alone.",
                     one.name());
}

reports::SuiteProblem reported_problem(const FoundProblem& problem, const std::string& command) {
  const SuiteCase& one = *problem.shown_by;
  reports::SuiteProblem reported{.id = problem_id(problem),
                                 .played = one.name(),
                                 .finding = problem.incident->finding,
                                 .is_known = problem.incident->is_known,
                                 .directory = problem.incident->directory,
                                 .sentence = problem.incident->sentence};
  reported.violation = problem.violation;
  reported.is_being_examined = problem.test == nullptr && one.blame == Blame::suspected;
  if (one.recheck.is_confirmed() && !reported.is_known) {
    reported.why_new = fmt::format(
        "Its cause is known, but is not expected in {}, which failed again in {} of {} runs. If it is the same bug, "
        "name that test in `tests` of a [[known]] table.",
        one.test, one.recheck.failures, one.recheck.runs);
  }
  if (problem.test == nullptr && !problem.violation) {
    reported.why_unexplained = why_unexplained(problem);
    return reported;
  }
  reported.command = command + " --test " + shell_word(one.name()) + settings_text(one.options());
  if (problem.violation) {
    reported.has_advice_of_test = problem.test != nullptr && interrupts_file_change(problem.test->name);
    for (const RuleSighting& seen : one.rule_sightings)
      reported.failures_alone += one.is_named && seen.incident.finding == reported.finding ? 1 : 0;
    reported.runs_alone = std::max(one.passes + one.misses + one.incidents.size(), reported.failures_alone);
    return reported;
  }
  reported.repeats = one.repeats;
  reported.recurrences = one.recurrences;
  reported.clean_controls = one.clean_controls;
  const auto with_finding =
      static_cast<std::size_t>(std::ranges::count(one.incidents, reported.finding, &Incident::finding));
  reported.runs_alone = one.is_named ? one.passes + one.misses + one.incidents.size() : one.repeats;
  reported.failures_alone = one.is_named ? with_finding : one.recurrences;
  return reported;
}

// From the best to the worst.
enum class Fix : std::uint8_t { confirmed, accepted, untested, refuted };

// REQUIRES: the case has failed before.
Fix fix_of(const SuiteCase& one, const Problems& problems) {
  const auto is_new = [](const Incident& incident) { return !incident.finding.empty() && !incident.is_known; };
  if (std::ranges::any_of(one.incidents, is_new) ||
      std::ranges::any_of(one.rule_sightings, is_new, &RuleSighting::incident))
    return Fix::refuted;
  switch (result_of_case(one, problems).state) {
    case SuiteState::passed:
      if (one.passes + one.misses < one.wanted_passes) return Fix::untested;
      return problems.broken_rule_of(one.test) == nullptr ? Fix::confirmed : Fix::accepted;
    case SuiteState::known: return Fix::accepted;
    // The harm had ended the play before that showed. No further try could give it a result.
    case SuiteState::inapplicable: return one.seconds > 0 ? Fix::accepted : Fix::untested;
    default: break;
  }
  const FoundProblem* blocker = problems.blocker_of(one);
  return blocker != nullptr && blocker->incident->is_known ? Fix::accepted : Fix::untested;
}

reports::SuiteFailure failure_of_case(const SuiteCase& one) {
  reports::SuiteFailure failure{
      .variant = one.test + ":" + one.variant,
      .settings = settings_key(one),
      .restart = one.restart,
      .is_reliable = !one.rule_sightings.empty() || (one.blame == Blame::own && one.passes == 0)};
  for (const Incident& incident : one.incidents) {
    if (incident.circumstance == Incident::Circumstance::restart) failure.restart = "kill";
    if (incident.circumstance == Incident::Circumstance::power_loss) failure.restart = "power";
  }
  return failure;
}

std::vector<reports::SuiteFailure> failures_in(const SuiteCases& cases, const Problems& problems) {
  std::vector<reports::SuiteFailure> failures;
  for (const SuiteCase& one : cases) {
    const auto shows_it = [&one](const FoundProblem& problem) {
      return problem.shown_by == &one && !problem.incident->is_known;
    };
    const bool has_failed = result_of_case(one, problems).state == SuiteState::failed;
    const bool is_still_open = one.has_failed_before && fix_of(one, problems) >= Fix::untested;
    if (has_failed || is_still_open || std::ranges::any_of(problems.all(), shows_it))
      failures.push_back(failure_of_case(one));
  }
  return failures;
}

std::vector<TestGoal> missing_faults_of(const std::vector<reports::SuiteTest>& tests) {
  std::vector<TestGoal> faults;
  for (const reports::SuiteTest& test : tests) {
    for (const reports::SuiteVariant& variant : test.variants) {
      if (variant.state != SuiteState::missing_fault) continue;
      add_goal(faults, {.area = TestGoal::Area::fault,
                        .name = variant.missing_fault,
                        .reason = variant.detail,
                        .is_missing_fault = true});
    }
  }
  return faults;
}

}  // namespace

std::string setting_words(const std::string& key, const std::string& value) {
  constexpr std::string_view prefix = "parameters.";
  if (key.find('.') == std::string::npos) return "--" + key + " " + shell_word(value);
  const bool is_plain_parameter =
      key.starts_with(prefix) && find_option(*find_verb("suite"), key.substr(prefix.size())) == nullptr;
  return "--set " + shell_word(key.substr(is_plain_parameter ? prefix.size() : 0) + "=" + value);
}

reports::SuiteReport suite_results(const SuiteCases& cases, const std::string& command) {
  const Problems problems(cases);
  reports::SuiteReport report;
  for (const suite::Topic& topic : suite::topics()) {
    for (const suite::Test& test : topic.tests) {
      reports::SuiteTest result{topic.title, test.name, test.title, test.story, test.source, test.advice};
      result.failure_title = test.failure.title;
      result.failure_kinds = test.failure.kinds;
      for (const std::string& variant : test.variants) {
        std::vector<const SuiteCase*> own;
        for (const SuiteCase& one : cases) {
          if (one.test != test.name || one.variant != variant) continue;
          own.push_back(&one);
          result.seconds += one.seconds;
        }
        if (!own.empty()) result.variants.push_back(result_of_variant(own, problems));
      }
      if (const FoundProblem* problem = problems.broken_rule_of(test.name)) mark_failed(result, *problem);
      if (!result.variants.empty()) report.tests.push_back(std::move(result));
    }
  }
  for (const FoundProblem& problem : problems.all()) report.problems.push_back(reported_problem(problem, command));
  std::ranges::stable_sort(report.problems, {}, &reports::SuiteProblem::is_known);
  report.failures = failures_in(cases, problems);
  report.missing_faults = missing_faults_of(report.tests);
  if (const auto avoiding = std::ranges::find(cases, true, &SuiteCase::avoids_snapshots); avoiding != cases.end()) {
    report.warnings.push_back(fmt::format("To get past a lag or a stall, some tests were played with{}.",
                                          settings_text(avoiding->rare_snapshots)));
  }
  return report;
}

reports::SuiteRetry retry_results(const SuiteCases& cases) {
  const Problems problems(cases);
  std::map<std::string, Fix> worst;  // by variant, of all its settings
  for (const SuiteCase& one : cases) {
    if (!one.has_failed_before) continue;
    Fix& fix = worst.try_emplace(one.test + ":" + one.variant, Fix::confirmed).first->second;
    fix = std::max(fix, fix_of(one, problems));
  }
  reports::SuiteRetry retry;
  for (const auto& [variant, fix] : worst) {
    if (fix == Fix::confirmed) retry.fixed.insert(variant);
    if (fix == Fix::untested) retry.untested.insert(variant);
  }
  return retry;
}

std::vector<RuleViolation> guessed_violations(const SuiteCases& cases) {
  std::vector<RuleViolation> guesses;
  for (const BrokenRule& rule : broken_rules_in(cases)) {
    if (rule.sighting->incident.finding.empty()) guesses.push_back(*rule.sighting->violation);
  }
  return guesses;
}

}  // namespace faultline::campaign
