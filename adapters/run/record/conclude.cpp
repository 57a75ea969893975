#include "conclude.hpp"

#include <faultline/formats.hpp>

#include <fmt/format.h>

#include "account/clues.hpp"
#include "account/differing_key.hpp"
#include "account/messages.hpp"
#include "evidence.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/stored_fields.hpp"
#include "killed_run.hpp"
#include "known_bugs.hpp"
#include "node_logs.hpp"
#include "online_watch.hpp"
#include "reports/causes/broken_rules.hpp"
#include "reports/properties/program_properties.hpp"
#include "reports/stored/versions.hpp"
#include "results/judge.hpp"
#include "results/run_files.hpp"
#include "results/stored_run.hpp"
#include "run_info.hpp"
#include "workloads/analyses.hpp"

namespace faultline::runner {

using stored_fields::as_string;

namespace {

OnlineInfo online_in(const Value& seen) {
  OnlineInfo online;
  const stored_fields::FieldReader io{seen};
  io("stopped", online.stopped);
  io("keys", online.keys);
  io("keys_relaxed", online.keys_relaxed);
  io("keys_given_up", online.keys_given_up);
  io("reason", online.reason);
  for (const Value& found : items_in(seen.get("violations"))) {
    OnlineFinding& one = online.violations.emplace_back(found.get("key"));
    const stored_fields::FieldReader of_one{found};
    of_one("event", one.event);
    of_one("time", one.time);
    of_one("found", one.found);
  }
  return online;
}

// What only the run itself knew: when it began, what was seen meanwhile, and how it ended. A killed run has left nothing.
ReportInput remembered(const StoredRun& run) {
  const Value& verdict = run.verdict();
  ReportInput input{.utc = as_string(verdict.get("utc"))};
  // Files that were missing are written anew, so that error is not remembered.
  if (as_string(verdict.get("ending")) == "harness-failure") input.failure = run.outcome().harness_error;
  if (verdict.get("online").is_map()) input.online = online_in(verdict.get("online"));
  input.goals = run.goals();
  input.properties = run.properties();
  // The model program is asked again, and may have been corrected since it failed.
  for (const Property& property : input.properties) {
    if (reports::is_of_program(property) && property.doubt == input.failure) input.failure.clear();
  }
  std::erase_if(input.properties, reports::is_of_program);
  if (!run.has_verdict() || run.outcome().is_interrupted) input.ending = Ending::interrupted;
  if (!input.failure.empty()) input.ending = Ending::harness_failure;
  return input;
}

void compare_with_online(ReportInput& input, Progress& console) {
  if (std::string defect = disagreement(*input.online, *input.verdict); !defect.empty()) {
    console.error(defect);
    input.ending = Ending::harness_failure;
    input.failure = std::move(defect);
  } else if (!input.online->violations.empty() && input.verdict->kind != VerdictKind::invalid) {
    console.note("the online check proved a finding that the check after the run could not confirm within its limits");
  }
}

// The analysis `model`. Sets the verdict and the ending, and returns the certificate.
std::optional<Certificate> check_history(const RunConfig& config, ReportInput& input, bool was_interrupted,
                                         Progress& console, ProgressFile* progress) {
  const CheckConfig& check = config.check;
  const bool broke = input.ending == Ending::harness_failure;
  Limits limits{.time = check.time_limit, .memory = check.memory_limit, .threads = check.threads, .since = {}};
  // After an interrupt the user does not want to wait; `faultline report` checks with all its time.
  constexpr Duration patience = std::chrono::seconds(1);
  if (interrupts() > 0) limits.time = std::min(limits.time.value_or(patience), patience);
  if (progress != nullptr) {
    progress->phase("check");
    limits.on_progress = [progress](const CheckProgress& now) { progress->checked(now); };
  }
  auto judged = judge(*input.history, std::string(config.workload.model), {.consistency = check.consistency}, limits,
                      true, console, check.model_program);
  if (!judged) {
    if (!broke) input.failure = in_one_sentence(judged.error());
    input.ending = Ending::harness_failure;
    return std::nullopt;
  }
  if (!check.consistency.empty()) input.model_options = {"--consistency", check.consistency};
  const std::string& program = check.shown_model_program.empty() ? check.model_program : check.shown_model_program;
  if (!program.empty()) input.model_options = {"--model-program", program};
  input.verdict = std::move(judged.value().verdict);
  input.certificate_verified = judged.value().certificate_verified;
  input.time_limit = limits.time;
  input.memory_limit = limits.memory;
  const auto answered = judge_properties(input, check.model_program, console);
  if (!broke) input.ending = was_interrupted || interrupts() > 0 ? Ending::interrupted : Ending::judged;
  if (input.online) compare_with_online(input, console);
  if (!answered) console.error(answered.error().to_string());
  if (!answered && input.ending == Ending::judged) {
    input.ending = Ending::harness_failure;
    input.failure = input.properties.back().doubt;
  }
  if (withdraw_losses_of_router(input)) return std::nullopt;
  return std::move(judged.value().certificate);
}

// Written again after the check; only what is missing then counts.
void write_unchecked(const RunDirectory& directory, ReportInput& input, Progress& console) {
  input.ending = Ending::not_checked_yet;
  describe_tool(input);
  if (auto written = write_run_files(directory.path(), input, std::nullopt); !written)
    console.note(written.error().to_string());
}

void add_account(const RunDirectory& directory, ReportInput& input) {
  const RunOutcome outcome = outcome_of(input);
  if (outcome.findings.empty()) return;
  FindingAccount account = account_of_finding(*input.history, input.verdict, outcome.findings.front());
  account.trials = std::move(input.account.trials);
  // So far, only a test of the suite has a clue. Its steps are few enough for a terminal.
  for (const FindingAccount::Clue& about_test : account.clues) {
    input.story = numbered_steps(account);
    input.story.insert(input.story.end(), about_test.lines.begin(), about_test.lines.end());
  }
  std::ranges::move(clues_for(*input.history, input.run->logs, outcome.findings, account),
                    std::back_inserter(account.clues));
  account.messages = messages_around(directory.path(), account);
  input.account = std::move(account);
}

void note_messages(const RunConfig& config, const ReportInput& input, Progress& console) {
  const auto summary = message_summary(*input.history);
  if (!summary || (summary->messages == 0 && !config.check.reads_messages)) return;
  std::vector<RuleViolation> guesses = rule_violations(*input.history);
  std::erase_if(guesses, [&](const RuleViolation& one) {
    return !one.is_guess || std::ranges::count(input.observed, signature_of(one), &Finding::signature) > 0;
  });
  for (const std::string& line : split(join(reports::message_notes(*summary, guesses), "\n"), '\n')) console.note(line);
}

}  // namespace

std::string in_one_sentence(const Error& error) {
  return error.remedy.empty() ? error.message : error.message + "; " + error.remedy;
}

FinishedRun conclude_run(const RunConfig& config, const RunDirectory& directory, std::unique_ptr<const History> history,
                         ReportInput input, Progress& console, ProgressFile* progress) {
  input.history = history.get();
  const bool broke = input.ending == Ending::harness_failure;
  const bool is_abandoned = !broke && interrupts() > 1;
  const bool was_interrupted = interrupts() > 0 || input.ending == Ending::interrupted;
  const auto schedule = to_json(to_value(schedule_to_repeat(*history, config.seed))) + "\n";
  keep_or_tell(write_file(directory.file("schedule.json"), schedule), input, console);
  const auto unrecorded =
      was_interrupted ? unrecorded_fatal_lines(config, directory.path(), *history) : std::vector<SystemEvent>();
  input.observed = observed_findings(*history, analyses_of(config.workload, config.check.consistency), unrecorded);
  name_differing_keys(*history, input.observed);
  add_fault_evidence(config, input);
  // Those files would let `report` take an interrupted run for a whole one.
  if (!broke && !was_interrupted) write_unchecked(directory, input, console);
  if (is_abandoned) input.ending = Ending::interrupted;
  const auto certificate =
      is_abandoned ? std::nullopt : check_history(config, input, was_interrupted, console, progress);
  if (input.verdict) add_operation_evidence(config, input);
  name_known_bugs(config.system, input);
  // It explains every anomaly beside it.
  constexpr const char* split_cause = "diverged: different cluster ids";
  if (input.focus.empty() && std::ranges::count(input.observed, split_cause, &Finding::cause) > 0)
    input.focus = split_cause;
  reports::add_broken_rules(input);
  note_messages(config, input, console);
  add_account(directory, input);
  if (config.is_deterministic) input.story = numbered_steps(input.account);
  describe_tool(input);
  // If a file could not be written, the verdict on the disk says so, too.
  if (!keep_or_tell(write_run_files(directory.path(), input, certificate), input, console))
    (void)write_file(directory.file(verdict_file), render_verdict_json(input)).ok();
  return {.outcome = outcome_of(input), .history = std::move(history), .report = std::move(input)};
}

Result<FinishedRun> conclude_recorded(const RunConfig& config, const RunDirectory& directory, Progress& console,
                                      const std::map<std::string, std::string>& of_guest,
                                      const Presentation& presentation) {
  // A program that does not even start must not cost the run its stored result.
  if (const auto started = try_model_program(config.check.model_program); !started) return started.error();
  const std::string path = directory.file("history.jsonl").string();
  auto read = read_history_file(path, {.format = Format::jsonl});
  if (!read) return read.error();
  for (const Remark& remark : read.value().remarks) console.note(fmt::format("{}: {}", path, remark.text));
  auto history = std::make_unique<const History>(std::move(read.value().history));
  const StoredRun past(directory.path());
  const stored::Versions versions = stored::read_versions(past.verdict().get("versions"));
  ReportInput input = remembered(past);
  input.source = path;
  if (!of_guest.empty()) input.utc = utc_text();
  const auto clock = read_run_clock(directory.path());
  if (input.utc.empty() && clock) input.utc = utc_text(clock->began / 1'000'000'000);
  input.run = run_info(directory.path(), config, *history, versions.of_target, versions.remarks);
  for (const auto& [name, version] : of_guest) input.run->versions[name] = version;
  input.focus = presentation.focus;
  input.account.trials = presentation.trials;
  if (!presentation.repeat.verb.empty()) input.run->repeat = presentation.repeat;
  if (!presentation.directory.empty()) {
    input.run->directory = presentation.directory;
    input.source = presentation.directory + "/history.jsonl";
  }
  return conclude_run(config, directory, std::move(history), std::move(input), console);
}

}  // namespace faultline::runner
