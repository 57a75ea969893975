// faultline doctor --system: starts a described system as a run would, and says what works.
#include <faultline/live/local_cluster.hpp>
#include <faultline/nemesis.hpp>
#include <faultline/systems/target.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <thread>

#include "adapters/cli/run/features.hpp"
#include "adapters/options/choices.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/run/model_program/process.hpp"
#include "adapters/run/refusals.hpp"
#include "adapters/run/targets.hpp"
#include "doctor.hpp"
#include "feature.hpp"
#include "suite_hint.hpp"
#include "workloads/proposed.hpp"

namespace faultline::cli {
namespace {

using systems::Finding;

Result<runner::RunConfig> as_run(const Request& doctor, const std::string& nemesis, Console& console) {
  Request run;
  for (const OptionSpec& row : run.verb->options) {
    if (doctor[row.name].is_given()) run[row.name].set(doctor[row.name].text());
  }
  run.seed.set(0);
  run.nemesis.set(nemesis);
  run.upgrades_later = true;
  run.parameters = doctor.parameters;
  return resolve(run, console);
}

bool is_wrong(const std::vector<Finding>& findings) {
  return std::ranges::count(findings, Finding::State::wrong, &Finding::state) > 0;
}

// What doctor has found out so far.
struct Examination {
  std::vector<Finding> findings;
  bool has_broken_nodes = false, reads_messages = false;
  std::map<std::string, std::string> unavailable = {};  // by kind of fault, as the machines say
  std::map<std::string, Finding> failed_trials = {};    // by package
};

// In a thread of its own, which stays in the clients' network. The cluster is torn down afterwards.
Result<void> with_started(const runner::RunConfig& run, const std::filesystem::path& logs, Console& console,
                          const std::function<void(live::Target&)>& work) {
  const auto target = runner::make_target(run, logs);
  if (!target) return target.error();
  if (!run.system.placement.is_supervised) console.note("doctor creates " + target.value()->describe().at("creates"));
  Result<void> up;
  std::jthread([&] {
    up = runner::set_up_unless_interrupted(*target.value(), run.system);
    if (up) up = target.value()->enter_client_network();
    if (up) work(*target.value());
  }).join();
  if (auto down = target.value()->tear_down(); !down) console.error(down.error().to_string());
  return up;
}

// Whether a power loss can be played shows only with daemons whose disks are supervised from their start.
void try_power(const Request& doctor, const std::filesystem::path& logs, Examination& exam, Console& console) {
  const auto run = as_run(doctor, "power", console);
  if (!run || !run.value().system.placement.can_supervise_disks || !runner::refuse_impossible(run.value())) return;
  std::optional<Finding> failed;
  bool has_unseen_writes = false;
  const auto try_it = [&](live::Target& target) {
    failed = systems::try_power_loss(target);
    has_unseen_writes = !runner::sees_all_writes(target, run.value().faults);
  };
  const auto up = with_started(run.value(), logs, console, try_it);
  if (!up)
    failed = {Finding::State::degraded, "power", "with supervised disks: " + up.error().message, up.error().remedy};
  if (!failed) return;
  exam.failed_trials["slow-sync"] = {Finding::State::degraded, "slow-sync", "it needs supervised power losses", {}};
  exam.failed_trials["power"] = *failed;
  if (!has_unseen_writes || !run.value().system.placement.is_this_machine) return;
  // A run then changes to disk images by itself.
  if (const auto images = live::disk_images_work(); !images) {
    exam.failed_trials["power"].remedy =
        "a run uses disk images instead where they work; here: " + images.error().message;
    return;
  }
  runner::RunConfig on_images = run.value();
  on_images.faults.uses_disk_images = true;
  const std::string unseen = failed->what;
  if (!with_started(on_images, logs / "images", console, try_it)) return;
  if (failed) return void(exam.failed_trials["power"] = *failed);
  exam.failed_trials.erase("power");
  exam.findings.push_back(
      {Finding::State::degraded,
       "power",
       "runs use disk images, which tear and reorder no writes, because with supervised disks " + unseen,
       {}});
}

// Starts each later version on the data of the one before it.
void try_upgrade(const Request& doctor, const std::filesystem::path& logs, Examination& exam, Console& console) {
  const auto run = as_run(doctor, "upgrade", console);
  if (!run || !runner::refuse_impossible(run.value()) || exam.unavailable.contains("upgrade")) return;
  Result<Value> upgraded = Value();
  const auto up = with_started(run.value(), logs, console, [&](live::Target& target) {
    for (std::int64_t to = 2; upgraded && to <= std::ssize(run.value().system.description->node.versions); ++to)
      upgraded =
          target.faults().apply({.kind = "upgrade", .nodes = target.nodes(), .parameters = Value::map({{"to", to}})});
  });
  if (up && upgraded)
    return exam.findings.push_back({Finding::State::ok, "upgrade", "the nodes start as the next version", {}});
  const Error& error = up ? upgraded.error() : up.error();
  exam.findings.push_back(
      {Finding::State::wrong, "upgrade", "the next version does not start: " + error.message, error.remedy});
  exam.unavailable["upgrade"] = "the next version does not start";
}

// Only a cluster whose traffic passes the gate from its start shows its messages.
void try_messages(runner::RunConfig run, const std::filesystem::path& logs, Examination& exam, Console& console) {
  const auto examine_messages = supplies_of("suite").examine_messages;
  if (examine_messages == nullptr) return;
  run.check.reads_messages = true;
  const systems::Description& system = *run.system.description;
  if (run.system.nodes < 2 || system.node.is_leaderless || !system.messages.is_read || !runner::check_mechanisms(run))
    return;
  const auto up = with_started(run, logs, console, [&](live::Target& target) {
    systems::make_one_write(target);  // A leader need not write an entry of its own.
    const auto [findings, has_read_any] = examine_messages(target);
    exam.reads_messages = has_read_any;
    std::ranges::copy(findings, std::back_inserter(exam.findings));
  });
  const bool is_described = !system.messages.protos.empty() || !system.messages.decoder.empty();
  if (!up)
    exam.findings.push_back({is_described ? Finding::State::wrong : Finding::State::degraded, "messages",
                             up.error().message, up.error().remedy});
}

// What a run with each package would be told: before it starts, by the machines, and by the trials.
std::vector<Finding> available_faults(const Request& doctor, const Examination& exam, Console& console) {
  std::vector<Finding> findings;
  std::vector<std::string> available;
  const auto& unavailable = exam.unavailable;
  for (const std::string& name : split(live_choices().packages, '|')) {
    const auto package = find_package(name);
    if (!package) continue;
    const auto run = as_run(doctor, name, console);
    auto possible = run ? runner::refuse_impossible(run.value()) : run.error();
    if (const auto why = unavailable.find(std::string(package.value()->kind)); possible && why != unavailable.end())
      possible = Error::environment(why->second);
    if (!possible && is_built_in_action(name)) continue;  // few systems have these
    if (const auto failed = exam.failed_trials.find(name); possible && failed != exam.failed_trials.end())
      possible = Error::environment(failed->second.what, failed->second.remedy);
    possible ? available.push_back(name)
             : findings.push_back({Finding::State::degraded, name, possible.error().message, possible.error().remedy});
  }
  findings.insert(findings.begin(), {Finding::State::ok, "faults", "--nemesis " + join(available, ","), {}});
  return findings;
}

// A property may need the faults or the final reads of a real run, so one that does not hold here is only a warning.
Finding examine_properties(const std::string& command, const History& history, const Verdict& verdict) {
  const auto results = model::check_properties(command, history, verdict, [since = Stopwatch()] {
    return interrupts() > 0 || since.elapsed() > std::chrono::minutes(1);
  });
  if (!results) return {Finding::State::wrong, "model", results.error().message, results.error().remedy};
  for (const PropertyResult& result : results.value()) {
    if (result.state == PropertyResult::State::held) continue;
    const char* const state = result.state == PropertyResult::State::broken ? "broken" : "unknown";
    return {Finding::State::degraded, "model",
            fmt::format("without any fault, the property {} is {}", result.name, state),
            "`faultline run --nemesis none` shows why"};
  }
  return {Finding::State::ok, "model", fmt::format("the system agrees with it on {} operations", proposal_block), {}};
}

// Without faults and concurrency, a disagreement is most likely a mistake in the model or in the client.
Finding examine_model(const runner::RunConfig& run, live::Target& target) {
  std::vector<Event> invocations;
  for (const ProposedCall& call : std::span(run.proposed->proposal().operations).first(proposal_block))
    invocations.push_back({.f = call.f, .value = call.value});
  const auto history = systems::perform_in_order(target, invocations);
  const auto checked = history ? model::check(run.check.model_program, history.value(), {}, /*wants_certificate=*/false)
                               : history.error();
  if (!checked) return {Finding::State::wrong, "model", checked.error().message, checked.error().remedy};
  if (checked.value().verdict.kind == VerdictKind::invalid)
    return {Finding::State::wrong, "model", "without any fault: " + checked.value().verdict.reason,
            "correct the model, or how the client reads the result"};
  std::map<std::string, std::optional<Value>> errors;  // by name; none if one has succeeded
  for (OperationIndex o = 0; o < history.value().operation_count(); ++o) {
    const Operation operation = history.value().operation(o);
    errors.try_emplace(operation.f, history.value().operation_extra(o, "error"));
    if (operation.is_ok()) errors[operation.f].reset();
  }
  for (const auto& [f, error] : errors) {
    if (error)
      return {Finding::State::degraded, "model",
              fmt::format("no {} succeeded: {}", Value(f).to_string(), error->to_string()), "check its request"};
  }
  return examine_properties(run.check.model_program, history.value(), checked.value().verdict);
}

Examination examine_started(const Request& doctor, const runner::RunConfig& run, live::Target& target) {
  Examination exam{.findings = {{Finding::State::ok,
                                 "start",
                                 join(target.nodes(), ", ") + (target.nodes().size() == 1 ? " is ready" : " are ready"),
                                 {}}}};
  std::ranges::move(systems::examine_client(target), std::back_inserter(exam.findings));
  if (run.proposed && !is_wrong(exam.findings)) exam.findings.push_back(examine_model(run, target));
  if (doctor.check_client() || doctor.endpoints.is_given() || interrupts() > 0) return exam;
  std::ranges::move(systems::examine_nodes(target, can_cut_links(run)), std::back_inserter(exam.findings));
  exam.has_broken_nodes = true;
  exam.unavailable = target.unavailable_faults();
  const auto clock =
      exam.unavailable.contains("clock") || is_wrong(exam.findings) ? std::nullopt : systems::try_clock(target);
  if (clock) exam.failed_trials["clock"] = *clock;
  return exam;
}

std::string next_step(const Request& doctor, const runner::SystemConfig& system, const Examination& exam) {
  if (!exam.has_broken_nodes || is_wrong(exam.findings) || !system.placement.is_default()) return {};
  const std::string option = doctor.system.is_given() ? "system" : "target";
  std::string options = fmt::format("--{} {}", option, shell_word(doctor[option].text()));
  for (const auto& [name, value] : doctor.parameters) options += " --set " + shell_word(name + "=" + value);
  const std::string hint = suite_hint(*system.description, options, exam.reads_messages);
  if (hint.empty()) return {};
  const bool has_bad_status = std::ranges::any_of(exam.findings, [](const Finding& finding) {
    return finding.name == "status" && finding.state != Finding::State::ok;
  });
  return (has_bad_status ? "\nFix the status first. " : "\n") + hint;
}

void print_findings(const std::vector<Finding>& findings, const std::string& footer, Console& console) {
  std::string text;
  auto list = nlohmann::ordered_json::array();
  for (const auto& [state, name, what, remedy] : findings) {
    const char* word = std::array{"ok", "degraded", "wrong"}[static_cast<std::size_t>(state)];
    const std::vector<std::string> lines = split(remedy.empty() ? what : what + "\n" + remedy, '\n');
    text += fmt::format("{:<9} {:<13} {}\n", word, name, join(lines, fmt::format("\n{:24}", "")));
    list.push_back({{"state", word}, {"name", name}, {"enables", what}, {"remedy", remedy.empty() ? "-" : remedy}});
  }
  console.result(console.json() ? nlohmann::ordered_json{{"schema", 1}, {"abilities", list}}.dump(2) + "\n"
                                : text + footer);
}

}  // namespace

int doctor_system(const Request& asked, Console& console) {
  const auto run = as_run(asked, "none", console);
  if (!run) return fail(run.error(), console);
  if (auto agreed = consent().ask(run.value(), asked.yes(), console); !agreed) return fail(agreed.error(), console);
  const auto logs = std::filesystem::temp_directory_path() / ("faultline-doctor-" + live::fresh_run_id());
  if (auto possible = runner::refuse_impossible(run.value()); !possible) return fail(possible.error(), console);
  Examination exam;
  const auto up = with_started(run.value(), logs, console,
                               [&](live::Target& target) { exam = examine_started(asked, run.value(), target); });
  if (!up) exam.findings = {{Finding::State::wrong, "start", up.error().message, up.error().remedy}};
  if (exam.has_broken_nodes && interrupts() == 0 && !is_wrong(exam.findings))
    try_messages(run.value(), logs / "messages", exam, console);
  if (exam.has_broken_nodes && interrupts() == 0 && !is_wrong(exam.findings))
    try_upgrade(asked, logs / "upgrade", exam, console);
  const bool has_failed = is_wrong(exam.findings);
  if (exam.has_broken_nodes && interrupts() == 0) {
    if (!has_failed) try_power(asked, logs / "power", exam, console);
    std::ranges::move(available_faults(asked, exam, console), std::back_inserter(exam.findings));
  }
  std::error_code ignored;
  has_failed&& interrupts() == 0 ? console.note("logs: " + logs.string())
                                 : void(std::filesystem::remove_all(logs, ignored));
  if (interrupts() > 0) return 130;
  print_findings(exam.findings, next_step(asked, run.value().system, exam), console);
  return has_failed ? 3 : 0;
}

}  // namespace faultline::cli
