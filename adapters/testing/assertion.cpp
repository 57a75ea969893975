#include <faultline/report.hpp>
#include <faultline/testing.hpp>
#include <faultline/text.hpp>
#include <faultline/verified.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "history/base/ci_commands.hpp"
#include "history/read/rewriting/answers.hpp"
#include "omissions.hpp"
#include "reports/text/prefix_lines.hpp"
#include "reports/words.hpp"

namespace faultline {
namespace {

// A page that cannot be written must not hide the violation, so that is only said beside it.
void write_test_page(const std::string& page, ReportInput& input) {
  std::error_code ignored;
  input.report_path = std::filesystem::absolute(page, ignored).string();
  std::ofstream file(page, std::ios::binary);
  if (file) write_html(input, [&file](std::string_view piece) { file << piece; });
  if (file.flush()) return;
  input.unwritten.push_back(
      fmt::format("cannot write {}: {}", escape_controls(page), std::generic_category().message(errno)));
  input.report_path.clear();
}

// The proof of a violation need not have the call that caused it, such as a push that was half done.
std::string overlapping_calls(const History& history, const Anomaly& anomaly) {
  constexpr std::size_t most_named = 8;
  const auto overlap = [&](OperationIndex a, OperationIndex b) {
    return history.invoked(a) < history.completed(b) && history.invoked(b) < history.completed(a);
  };
  if (anomaly.culprit == none) return {};
  const std::span<const OperationIndex> suspects =
      anomaly.core.size() > most_named ? std::span(&anomaly.culprit, 1) : std::span(anomaly.core);
  std::string lines;
  std::size_t named = 0;
  for (OperationIndex o = 0; o < history.operation_count() && named < most_named; ++o) {
    if (history.operation_key_id(o) != history.operation_key_id(anomaly.culprit) || history.outcome(o) == Outcome::fail)
      continue;
    const auto other = std::ranges::find_if(suspects, [&](OperationIndex suspect) { return overlap(o, suspect); });
    if (other == suspects.end() || std::ranges::contains(anomaly.core, o)) continue;
    lines += fmt::format("  {} {}, during {}\n", reports::process_text(history, o),
                         reports::operation_text(history, o, false), reports::operation_text(history, *other, false));
    ++named;
  }
  return lines.empty() ? lines : "\nThe calls that ran at the same time, and may have raced with these:\n" + lines;
}

AssertionOutcome pass_with_omissions(const History& history, std::string message) {
  std::vector<std::string> warnings = detail::unknown_outcomes(history);
  if (!detail::has_overlap(history))
    warnings.emplace_back(
        "no two calls overlapped, so no race can have shown; stress_test() starts its threads together");
  for (const std::string& warning : warnings) message += "warning: " + warning + "\n";
  return {.passed = true, .message = std::move(message), .warnings = std::move(warnings)};
}

template <class M>
AssertionOutcome unescaped_outcome(const History& history, const M& model, const AssertionOptions& options) {
  if (std::string refusal = detail::mixed_keys(history); !refusal.empty())
    return {.passed = false, .message = std::move(refusal)};
  const CheckOptions limited = detail::with_test_limits(options.check);
  auto checked = check_and_verify(history, model, limited);
  if (!checked) return {.passed = false, .message = checked.error().to_string()};

  ReportInput input{.history = &history, .verdict = std::move(checked.value().verdict)};
  input.certificate_verified = checked.value().certificate_verified;
  input.time_limit = limited.time_limit;
  input.memory_limit = limited.memory_limit;
  input.test_command = options.test_command;
  // A test that passes prints nothing, so nobody would learn that answers were left unchecked.
  const bool is_valid = input.verdict->kind == VerdictKind::valid;
  if (is_valid && !input.verdict->unchecked.empty()) {
    return {.passed = false,
            .message = fmt::format("The model {} does not check every result: {}.\nRecord those calls without their "
                                   "results, or use a model that checks them.\n",
                                   input.verdict->model, fmt::join(input.verdict->unchecked, "; "))};
  }
  if (!is_valid && !options.page.empty()) write_test_page(options.page, input);

  std::string message = render_terminal(input, {});
  for (const std::string& failure : input.unwritten) message += failure + "\n";
  if (is_valid) return pass_with_omissions(history, std::move(message));
  for (const std::string& warning : checked.value().warnings) message += "warning: " + warning + "\n";
  if (!input.verdict->anomalies.empty()) {
    const std::string steps = reports::prefix_lines(history, input.verdict->anomalies.front());
    if (!steps.empty()) message += "\nThe longest legal order, with the state after each step:\n" + steps;
    message += overlapping_calls(history, input.verdict->anomalies.front());
  }
  return {.passed = false, .message = std::move(message)};
}

template <class M>
AssertionOutcome outcome_of_check(const History& history, const M& model, const AssertionOptions& options) {
  // The checker does this too, but the page has to show a refused cas as one that failed.
  const auto plain = std::same_as<M, CustomModel> ? std::nullopt : with_plain_answers(history, DeleteCounts::kept);
  AssertionOutcome outcome = unescaped_outcome(plain ? *plain : history, model, options);
  outcome.message = without_ci_commands(outcome.message);
  for (std::string& warning : outcome.warnings) warning = without_ci_commands(warning);
  return outcome;
}

}  // namespace

CheckOptions detail::with_test_limits(CheckOptions options) {
  if (options.time_limit == Duration::max()) options.time_limit = std::chrono::minutes(1);
  if (options.memory_limit == UINT64_MAX) options.memory_limit = std::uint64_t{2} << 30U;
  options.explain_briefly = true;
  return options;
}

AssertionOutcome check_assertion(const History& history, std::string_view model, const AssertionOptions& options) {
  return outcome_of_check(history, model, options);
}

AssertionOutcome check_assertion(const History& history, const AnyModel& model, const AssertionOptions& options) {
  return outcome_of_check(history, model, options);
}

AssertionOutcome check_assertion(const History& history, const CustomModel& model, const AssertionOptions& options) {
  return outcome_of_check(history, model, options);
}

}  // namespace faultline
