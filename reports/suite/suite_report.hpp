// The result of the Raft suite, its verdict, and its formats. Pure.
#pragma once

#include <faultline/report.hpp>

#include <set>
#include <utility>

#include "drop_reason.hpp"
#include "history/notes/raft/raft_situations.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::reports {

// A variant has the first state that any of its settings has, and a test the first that any of its variants has. The pass
// of a minor variant counts last.
enum class SuiteState : std::uint8_t {
  failed,
  known,
  harmed,  // by another problem, which may hide one of its own rule. It is reported as blocked.
  undecided,
  passed,
  blocked,
  not_reached,
  not_run,
  missing_fault,  // The machine cannot inject a fault that it needs. It is reported as not run.
  inapplicable
};

struct SuiteStateWords {
  std::string_view id, text, glyph, tone;  // "not-reached", "not tested", "?", and its class on a page
};
const SuiteStateWords& words_of(SuiteState state);

struct SuiteVariant {
  std::string name;
  SuiteState state = SuiteState::not_run;
  std::string detail = {};      // the step that was missed, what the system lacks, or why it was not played
  std::string blocked_by = {};  // the id of another test's problem, which keeps it from passing or fails it too
  std::vector<std::string_view> facts = {};  // that were seen if it has passed
  bool is_minor = false;                     // see suite::Test
  DropReason why_dropped = {};
  bool has_shown_blocker = false;            // The problem that blocks it was found in its own test.
  std::string missing_fault = {};            // the fault group, in that state
  const RaftSituation* situation = nullptr;  // that it aims at

  // "n1 did not win", "the budget ran out". REQUIRES: it has neither passed nor failed.
  [[nodiscard]] std::string why_untested() const;
};

struct SuiteProblem {
  std::string id;       // the name of the test that has failed, or "finding-ID" if none explains it
  std::string played;   // "figure-8:backlog-12"
  std::string finding;  // its id
  bool is_known = false;
  std::string directory;     // of its run, relative to the suite's
  std::string command = {};  // that shows it again
  Command replay = {};       // the same, if it replays the run, whose path is then relative to the suite's
  std::string why_unexplained = {};
  std::string why_new = {};  // although its cause is known
  std::size_t repeats = 0, recurrences = 0, clean_controls = 0;
  std::size_t runs_alone = 0, failures_alone = 0;  // the repeats, or with --test all of its runs
  std::string sentence = {};
  FindingAccount account = {};                          // empty if the run was not read
  std::shared_ptr<const RuleViolation> violation = {};  // if the messages show the cause
  bool is_being_examined = false;                       // Further runs will tell which test it fails.
  std::vector<std::string> consequences = {};           // of that violation, with the harm that it explains
  bool has_advice_of_test = false;                      // The rule was broken by damage that its test had done.

  // "Alone, it recurred in 1 of 2 runs. It did not come without the step that tests the rule."; it may be empty.
  [[nodiscard]] std::string recurrence() const;
  // The same, with why no test explains it and why it is new.
  [[nodiscard]] std::string evidence() const;
};

struct SuiteTest {
  std::string_view topic, name, title, story, source, advice;  // see suite::Test
  std::vector<SuiteVariant> variants = {};                     // never empty
  double seconds = 0;                                          // of its share of all runs
  std::string_view failure_title = {};                         // see suite::Failure
  std::vector<std::string_view> failure_kinds = {};

  // The first of the variants that give the test its state. If none applies, it has the most general reason.
  [[nodiscard]] const SuiteVariant& leading_variant() const;
  [[nodiscard]] SuiteState state() const;  // never `harmed`
  // Some major variants have passed, but not one of those that aim at some situation, although they were played.
  [[nodiscard]] bool lacks_only_situation() const;
  // That situation, or else the reason of the leading variant. REQUIRES: it has neither passed nor failed.
  [[nodiscard]] std::string why_untested() const;
  // What stands beside its title: "2 cases left out", "not tested: n1 did not win", or the variant that failed. It is empty
  // for a test that has passed in full.
  [[nodiscard]] std::string note() const;
  // Whether each variant that applies has passed, with all of its settings, and not all of them are minor.
  [[nodiscard]] bool is_complete() const;
  // Its variants that apply and have not passed with all of their settings. Zero unless it has passed.
  [[nodiscard]] std::size_t cases_left_out() const;
};

// "2 cases left out"; empty for none.
std::string left_out_text(std::size_t cases);

// A variant with one choice of settings, which --failed plays first.
struct SuiteFailure {
  std::string variant, settings;  // "figure-8:backlog-12", "parameters.batch=2"
  std::string restart = {};       // the final one, if the finding came then
  bool is_reliable = false;       // It has failed on each cluster that played it, or by a broken rule.
};

// What --failed adds to a result.
struct SuiteRetry {
  std::set<std::string> fixed = {};     // the variants that had failed, and pass now
  std::set<std::string> untested = {};  // the variants that had failed, and have no result now
  bool needs_enough = false;            // see campaign::FailedCases
  std::string whole_command = {};       // that plays all tests
  // The variants without a result that were not chosen. This result may replace the only one that names them.
  std::set<std::string> postponed = {};
};

struct SuiteReport {
  std::string system = {};
  std::vector<SuiteTest> tests = {};
  std::vector<SuiteProblem> problems = {};     // in the order in which to fix them, new before known
  std::vector<CampaignFinding> findings = {};  // of all runs
  bool are_tests_named = false;                // Each of them then has to pass.
  bool is_interrupted = false;
  std::string harness_error = {};
  std::string directory = {};
  std::uint64_t seed = 0;
  double seconds = 0;
  // What was read of the messages, and which rules were not tested. The lines after a note's first are TOML.
  std::vector<std::string> notes = {};
  std::vector<std::string> main_notes = {};  // those of them that a first screen has
  std::string commit = {}, utc = {};         // of the tested system, and of the suite's start
  std::string shard = {};                    // "2/4"; empty for a whole suite
  std::size_t missing_shards = 0;
  bool has_run_out_of_time = false;
  std::vector<std::string> warnings = {};  // sentences about the [[known]] tables and the baseline
  Value marks = {};                        // which a later suite reads as its baseline
  std::optional<Comparison> comparison = {};
  std::string folder = {};  // the whole path of `directory`, as commands name it
  // Variants that passed in the baseline, of tests that still pass: left out by the budget, or no longer applicable.
  std::size_t variants_left_out = 0, variants_ruled_out = 0;
  // Those of the new problems, and the earlier ones that --failed has not seen to pass.
  std::vector<SuiteFailure> failures = {};
  std::optional<SuiteRetry> retry = {};                       // if --failed has chosen the tests
  std::map<std::string, std::uint64_t> raft_situations = {};  // see MessageSummary
  std::string program = {};                                   // with its release: "etcd 3.7.4"
  std::vector<TestGoal> missing_faults = {};                  // that its tests need
  std::string called_as = "faultline";                        // the first word of its commands

  // The tests that passed in the baseline, and that the server now refuses.
  [[nodiscard]] std::vector<RefusedTest> refused() const;
  // The program, or else the name of the system. It is escaped.
  [[nodiscard]] std::string subject() const;
  [[nodiscard]] std::size_t count(SuiteState state) const;
  // The number of tests that apply, which is the total of every "N of M tests".
  [[nodiscard]] std::size_t applying() const { return tests.size() - count(SuiteState::inapplicable); }
  [[nodiscard]] std::size_t new_problems() const;
  // Null if no test explains the problem, or if the test has not failed. Several tests may fail by one problem.
  [[nodiscard]] const SuiteTest* test_of(const SuiteProblem& problem) const;
  [[nodiscard]] const SuiteProblem* problem_of(const SuiteTest& test) const;
  // Null if the report does not list it.
  [[nodiscard]] const CampaignFinding* finding_of(const SuiteProblem& problem) const;
  // What went wrong, in plain words: "A node voted twice in one term". It is escaped.
  [[nodiscard]] std::string title_of(const SuiteProblem& problem) const;
  // Where to look for a bug that no broken rule shows. It is empty if neither the finding nor a test says that.
  [[nodiscard]] std::string advice_for(const SuiteProblem& problem) const;
  [[nodiscard]] std::vector<std::string> tests_blocked_by(const SuiteProblem& problem) const;
  // The new findings that no problem shows. Most follow from one, in the same run.
  [[nodiscard]] std::vector<const CampaignFinding*> further_findings() const;
  // Those of them that count as findings of the suite: all if no problem is new, and otherwise none.
  [[nodiscard]] std::vector<const CampaignFinding*> lone_findings() const;
  // "3 findings", "1 new finding and 2 known"
  [[nodiscard]] std::string problems_text() const;
  // Why the result is no pass even without a finding; empty if it would be one.
  [[nodiscard]] std::string why_undecided() const;
  [[nodiscard]] int exit_code() const;
  // The mark of the verdict, and its words: "✗" and "2 findings". A plain pass has no words.
  [[nodiscard]] std::pair<std::string_view, std::string> verdict_words() const;
  // "✗ 2 findings", "✓ 41 tests passed"
  [[nodiscard]] std::string headline() const;
  // "mykv · shard 1/2 · 2027-01-01 02:17 UTC · commit 3f2a91c07d1e"
  [[nodiscard]] std::string scope() const;
  // A sentence on what the budget has left out; empty if it was enough.
  [[nodiscard]] std::string left_out() const;
  // Sentences on the missing shards, the missing faults and the budget, and then the warnings.
  [[nodiscard]] std::vector<std::string> caveats() const;
  // "Next, play the whole suite: faultline suite --system mykv"; empty unless --failed has passed.
  [[nodiscard]] std::string next_step() const;
  // "41 of 45 tests passed (2 cases left out)", of those that apply.
  [[nodiscard]] std::string passed_text() const;
  // "24 passed, 1 failed, 3 not tested, 6 do not apply"
  [[nodiscard]] std::string counts_text() const;
};

struct Changes;
// Since the baseline, with one finding for each problem.
Changes suite_changes(const SuiteReport& report);

// "The rule: A node votes once in a term (Raft paper, section 5.2). Look at …"
std::string rule_line(std::string_view rule, std::string_view source, std::string_view advice);

// The causes that the harms of a broken rule have in a run whose messages do not show that rule.
Value harms_value(const CampaignFinding& finding);

// What the failed tests do not explain of an exit code other than 0; empty if there is nothing.
std::string why_no_pass(const SuiteReport& report);

std::string render_suite_terminal(const SuiteReport& report, const TerminalStyle& style);
// One finding in full while the suite runs, without its last line break.
std::string render_suite_problem(const SuiteReport& report, const SuiteProblem& problem, const TerminalStyle& style);
// One test's line while the suite runs, without its end.
std::string render_suite_test(const SuiteReport& report, const SuiteTest& test, const TerminalStyle& style);
std::string render_suite_json(const SuiteReport& report);
std::string render_suite_markdown(const SuiteReport& report);
std::string render_suite_junit(const SuiteReport& report);
std::string render_suite_annotations(const SuiteReport& report);
std::string render_suite_html(const SuiteReport& report);
// The line of a hunt's result.
Property suite_property(const SuiteReport& report);

}  // namespace faultline::reports
