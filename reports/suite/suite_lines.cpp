#include "suite_lines.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

#include "history/base/phrases.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::string_view passed_in_corner = "passed, but covers only a corner of the rule";

struct TopicCounts {
  std::string_view topic;
  std::size_t applying = 0, passed = 0, failed = 0, known = 0, left_out = 0;

  // "Replication: 1 failed, 4 passed (5 cases left out), 1 not tested"
  [[nodiscard]] MarkedLine line() const {
    std::vector<std::string> parts;
    const auto add = [&parts](std::size_t count, const std::string& words) {
      if (count > 0) parts.push_back(fmt::format("{} {}", count, words));
    };
    add(failed, "failed");
    add(known, "known to fail");
    add(passed, left_out == 0 ? "passed" : "passed (" + left_out_text(left_out) + ")");
    add(applying - failed - known - passed, "not tested");
    const std::string text = fmt::format("{}: {}", topic, join(parts, ", "));
    if (failed > 0) return {"✗", text};
    return {passed == applying ? "✓" : "–", text};
  }
};

MarkedLine untested_line(SuiteState state, const std::string& reason, const std::vector<std::string>& tests) {
  constexpr std::size_t most_names = 3;
  const bool is_one = tests.size() == 1;
  const std::string subject = tests.size() <= most_names ? join(tests, ", ") : counted(tests.size(), "test");
  std::string text = fmt::format("not tested: {} ({})", subject, reason);
  if (state == SuiteState::blocked)
    text = fmt::format("{} {} for the fix of {}", subject, is_one ? "waits" : "wait", reason);
  if (state == SuiteState::inapplicable)
    text = fmt::format("{} {} not apply: {}", subject, is_one ? "does" : "do", reason);
  return {words_of(state).glyph, std::move(text), tests.size()};
}

std::string blocker_name(const SuiteReport& report, const SuiteVariant& variant) {
  const auto blocker = std::ranges::find(report.problems, variant.blocked_by, &SuiteProblem::id);
  if (blocker == report.problems.end()) return outside(variant.blocked_by);
  return fmt::format("finding {}", blocker - report.problems.begin() + 1);
}

// Empty if it has passed in full, or has failed.
std::string variant_state_text(const SuiteReport& report, const SuiteTest& test, const SuiteVariant& variant) {
  if (variant.state <= SuiteState::known) return {};
  if (variant.has_shown_blocker) return "not tested: it ran into " + blocker_name(report, variant);
  if (!variant.blocked_by.empty()) return "not tested: it waits for the fix of " + blocker_name(report, variant);
  if (variant.state == SuiteState::inapplicable) return "does not apply: " + spoken(variant.detail);
  if (variant.state != SuiteState::passed) return "not tested: " + spoken(variant.why_untested());
  const bool has_major_pass =
      (test.state() <= SuiteState::passed && !test.leading_variant().is_minor) || test.lacks_only_situation();
  if (variant.is_minor && !has_major_pass) return std::string(passed_in_corner);
  return variant.detail.empty() ? "" : "passed, but was " + spoken(variant.detail);
}

}  // namespace

std::string rule_line(std::string_view rule, std::string_view source, std::string_view advice) {
  return fmt::format("The rule: {} ({}). {}", rule, source, advice);
}

std::vector<MarkedLine> topic_lines(const SuiteReport& report) {
  std::vector<TopicCounts> topics;
  for (const SuiteTest& test : report.tests) {
    if (test.state() == SuiteState::inapplicable) continue;
    if (topics.empty() || topics.back().topic != test.topic) topics.push_back({test.topic});
    ++topics.back().applying;
    topics.back().passed += test.state() == SuiteState::passed ? 1 : 0;
    topics.back().failed += test.state() == SuiteState::failed ? 1 : 0;
    topics.back().known += test.state() == SuiteState::known ? 1 : 0;
    topics.back().left_out += test.cases_left_out();
  }
  std::vector<MarkedLine> lines;
  lines.reserve(topics.size());
  for (const TopicCounts& topic : topics) lines.push_back(topic.line());
  return lines;
}

std::vector<MarkedLine> untested_lines(const SuiteReport& report) {
  std::map<std::pair<SuiteState, std::string>, std::vector<std::string>> by_reason;
  for (const SuiteTest& test : report.tests) {
    if (test.state() <= SuiteState::known || test.state() == SuiteState::passed) continue;
    const SuiteVariant& variant = test.leading_variant();
    if (variant.has_shown_blocker) {
      by_reason[{SuiteState::harmed, "it ran into " + blocker_name(report, variant)}].emplace_back(test.name);
      continue;
    }
    std::string reason =
        test.state() == SuiteState::blocked ? blocker_name(report, variant) : spoken(test.why_untested());
    // The caveats have the cause and the remedy.
    if (test.state() == SuiteState::missing_fault) reason = "this machine cannot inject their faults";
    by_reason[{test.state(), reason}].emplace_back(test.name);
  }
  std::vector<MarkedLine> lines;
  lines.reserve(by_reason.size());
  for (const auto& [reason, tests] : by_reason) lines.push_back(untested_line(reason.first, reason.second, tests));
  return lines;
}

std::vector<std::string> unplayed_lines(const SuiteReport& report, const SuiteTest& test) {
  std::map<std::string, std::vector<std::string>> by_state;
  for (const SuiteVariant& variant : test.variants)
    by_state[variant_state_text(report, test, variant)].push_back(variant.name);
  by_state.erase("");
  std::vector<std::string> lines;
  lines.reserve(by_state.size());
  for (const auto& [state, names] : by_state)
    lines.push_back(fmt::format("{}:{} {}", test.name, join(names, ", "), state));
  return lines;
}

MarkedLine test_line(const SuiteReport& report, const SuiteTest& test) {
  const SuiteProblem* problem = report.problem_of(test);
  // Only minor variants were asked for, so the line must not state the rule.
  if (const SuiteVariant& variant = test.leading_variant(); variant.is_minor && variant.state == SuiteState::passed)
    return {"✓", fmt::format("{}:{} {}", test.name, variant.name, passed_in_corner)};
  if (problem == nullptr) {
    // The other variants, which were not asked for, may break the rule.
    const bool is_one_variant = report.are_tests_named && test.variants.size() == 1;
    const std::string variant = is_one_variant ? ":" + test.variants.front().name : "";
    return {words_of(test.state()).glyph, fmt::format("{} ({}{})", test.title, test.name, variant)};
  }
  if (problem->id != test.name)
    return {problem->is_known ? "–" : "✗", fmt::format("{} ({} fails too)", report.title_of(*problem), test.name)};
  if (problem->is_known) return {"–", "Known: " + title_and_test(report, *problem)};
  return {"✗", title_and_test(report, *problem)};
}

std::vector<std::string> explanation_lines(const SuiteReport& report, const SuiteProblem& problem) {
  std::vector<std::string> lines{spoken(problem.sentence)};
  const RaftRuleInfo* rule = problem.violation ? find_raft_rule(problem.violation->rule) : nullptr;
  if (rule != nullptr) {
    if (!problem.consequences.empty()) lines.push_back("What followed: " + spoken(problem.consequences.front()));
    lines.push_back(problem.has_advice_of_test
                        ? report.advice_for(problem)
                        : rule_line(rule->title, rule->source, where_to_look(*problem.violation)));
    if (problem.violation->is_guess) lines.emplace_back(guessed_fields_caveat);
  } else {
    lines.push_back(report.advice_for(problem));
  }
  std::vector<std::string> further_tests;
  for (const SuiteTest& test : report.tests) {
    if (report.problem_of(test) == &problem && test.name != problem.id) further_tests.emplace_back(test.name);
  }
  if (!further_tests.empty()) lines.push_back(fmt::format("It also fails {}.", join_as_prose(further_tests)));
  if (!problem.why_unexplained.empty()) lines.push_back(spoken(problem.account.past_of_outlier));
  lines.insert(lines.end(), {problem.why_unexplained, problem.why_new});
  std::erase(lines, "");
  return lines;
}

std::vector<std::string> detail_lines(const SuiteReport& report, const SuiteProblem& problem) {
  std::vector<std::string> lines{problem.recurrence()};
  if (const CampaignFinding* finding = report.finding_of(problem);
      finding != nullptr && !finding->example.cause.empty())
    lines.push_back("cause: " + spoken(finding->example.cause));
  lines.push_back(harmless(fmt::format("run: {}/{}", report.directory, problem.directory)));
  std::erase(lines, "");
  return lines;
}

std::string title_and_test(const SuiteReport& report, const SuiteProblem& problem) {
  const bool was_playing = problem.played.starts_with(problem.id + ":");
  const std::string own_test = report.test_of(problem) == nullptr ? "" : problem.id + ", ";
  const std::string test = was_playing ? problem.played : own_test + "seen during " + problem.played;
  return fmt::format("{} ({})", report.title_of(problem), outside(test));
}

}  // namespace faultline::reports
