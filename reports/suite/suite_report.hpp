// The result of the Raft suite, its verdict, and its formats. Pure.
#pragma once

#include <faultline/campaign_report.hpp>
#include <faultline/report.hpp>

namespace faultline::reports {

// A variant has the first state that any of its settings has, and a test the first that any of its variants has.
enum class SuiteState : std::uint8_t { failed, known, undecided, passed, not_reached, not_run, inapplicable };

struct SuiteStateWords {
  std::string_view id, text, glyph, tone;  // "not-reached", "not reached", "?", and its class on a page
};
const SuiteStateWords& words_of(SuiteState state);

struct SuiteVariant {
  std::string name;
  SuiteState state = SuiteState::not_run;
  std::string detail = {};  // the step that was missed, or what the system lacks
};

struct SuiteFailure {
  std::string name;       // "figure-8:backlog-12"
  std::string finding;    // its id
  std::string command;    // that shows it again
  std::string directory;  // of its run, relative to the suite's
  std::size_t repeats = 0, recurrences = 0;
  std::string sentence = {};
  std::string advice = {};           // If not empty, it replaces the rule and advice of the test.
  const History* history = nullptr;  // null if the run was not read
  FindingAccount account = {};
  std::size_t first_drawn_step = 0;

  // "Alone, it recurred in 3 of 3 runs."; empty if it was not repeated.
  [[nodiscard]] std::string rate_text() const;
};

struct SuiteTest {
  std::string_view topic, name, title, story, source, advice;  // see suite::Test
  std::vector<SuiteVariant> variants = {};                     // never empty
  std::optional<SuiteFailure> failure = {};

  // The first of the variants that give the test its state.
  [[nodiscard]] const SuiteVariant& leading_variant() const;
  [[nodiscard]] SuiteState state() const { return leading_variant().state; }
  // What stands beside its title: "3 of 4 variants", "not reached", or the variant that failed.
  [[nodiscard]] std::string note() const;
};

struct SuiteReport {
  std::string system;
  std::vector<SuiteTest> tests;
  std::vector<CampaignFinding> findings = {};  // of all runs
  bool are_tests_named = false;                // Each of them then has to pass.
  bool is_interrupted = false;
  std::string harness_error = {};
  std::string directory = {};
  std::uint64_t seed = 0;
  double seconds = 0;

  [[nodiscard]] std::size_t count(SuiteState state) const;
  // The failed test that shows a finding most reliably; null if no test has failed with it.
  [[nodiscard]] const SuiteTest* best_test_of(const std::string& finding) const;
  // Why the result is no pass even without a finding; empty if it would be one.
  [[nodiscard]] std::string why_undecided() const;
  [[nodiscard]] int exit_code() const;
  // "24 passed, 1 failed, 6 do not apply"
  [[nodiscard]] std::string counts_text() const;
};

// What the failed tests do not explain of an exit code other than 0; empty if there is nothing.
std::string why_no_pass(const SuiteReport& report);

std::string render_suite_terminal(const SuiteReport& report, const TerminalStyle& style);
std::string render_suite_json(const SuiteReport& report);
std::string render_suite_junit(const SuiteReport& report);
std::string render_suite_html(const SuiteReport& report);
// The line of a hunt's result.
Property suite_property(const SuiteReport& report);

}  // namespace faultline::reports
