#include "problem_accounts.hpp"

#include <fmt/format.h>

#include "adapters/cli/judge.hpp"
#include "adapters/configure/resolve.hpp"
#include "adapters/features/campaign/triage/finding_file.hpp"
#include "adapters/features/suite/planning/suite_planner.hpp"
#include "adapters/platform/spelling.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

// Stores the failure's rate with the run, so that `replay --confirm` knows how many runs show a fix.
Result<void> save_rate(const fs::path& run, const reports::SuiteProblem& failure, const std::string& cause) {
  auto read = triage::read_reproducer(run, cause);
  if (!read) return read.error();
  triage::Reproducer& reproducer = read.value();
  if (failure.failures_alone == 0 || reproducer.episode.episodes.empty()) return {};
  reproducer.keep_first_finding();
  reproducer.episode.episodes.resize(1);  // A test that has failed keeps a run that began with its test.
  reproducer.rounds = campaign::rounds_alone;
  reproducer.rate = {.replays = failure.runs_alone, .recurred = failure.failures_alone};
  return write_finding_file(run / triage::finding_file, reproducer);
}

// Checks a failure's run again, so that its page is about this finding and has its rate.
Result<runner::FinishedRun> reopen_run(const fs::path& path, const reports::SuiteProblem& failure,
                                       const std::string& cause) {
  const auto directory = RunDirectory::open(path);
  const auto asked = directory ? Request::from_file(path / "run.toml") : directory.error();
  if (!asked) return asked.error();
  runner::Presentation presentation{.focus = cause};
  if (failure.repeats > 0)
    presentation.trials = {{"alone", fmt::format("recurred in {} of {} runs", failure.recurrences, failure.repeats)}};
  Console quiet(Request::parse(*find_verb("suite"), {"--quiet"}).value());
  return runner::conclude_recorded(recorded_config(asked.value()), directory.value(), quiet, {}, presentation);
}

void add_steps(reports::SuiteProblem& failure, const runner::FinishedRun& run) {
  if (run.outcome.findings.empty()) return;
  if (failure.violation) failure.consequences = run.outcome.findings.front().consequences;
  failure.sentence = run.outcome.findings.front().sentence;
  failure.account = run.report.account;
}

}  // namespace

void ProblemAccounts::complete(reports::SuiteProblem& problem, const reports::SuiteReport& report) {
  const CampaignFinding& finding = *std::ranges::find(report.findings, problem.finding, &CampaignFinding::id);
  const fs::path directory = fs::path(report.directory) / problem.directory;
  if (problem.command.empty()) {
    problem.replay = {"replay", problem.directory, {"--confirm"}, finding.repeat.system};
    problem.command = command_line(program_as_called(), problem.replay, whole_path(report.directory));
  }
  const std::string key = problem.directory + " " + problem.finding;  // One run may break several rules.
  // A check ends at once after an interrupt.
  if (!runs_.contains(key) && interrupts() == 0) {
    auto run = reopen_run(directory, problem, finding.example.cause);
    const Result<void> saved = run ? save_rate(directory, problem, finding.example.cause) : run.error();
    if (!saved) console_.error(saved.error().to_string());
    if (run) runs_.emplace(key, std::move(run).value());
  }
  if (runs_.contains(key)) add_steps(problem, runs_.at(key));
}

}  // namespace faultline::cli
