#include "program_options.hpp"

#include <fmt/format.h>

#include <cmath>
#include <filesystem>

#include <faultline/text.hpp>
#include "adapters/platform/spelling.hpp"
#include "adapters/run/model_program/command.hpp"
#include "adapters/run/model_program/process.hpp"
#include "check/model_option.hpp"
#include "history/base/phrases.hpp"
#include "workloads/proposed.hpp"

namespace faultline::cli {

namespace {

// Empty if it names none. What is wrong with the description is reported later.
std::string model_of_description(const Settings& settings) {
  const auto system = systems::read_description(settings.description_path(), settings.parameters());
  std::vector<std::string> words = system ? system.value().model : systems::Command();
  for (std::string& word : words) {
    const std::filesystem::path file = model_directory(settings) / word;
    std::error_code ignored;
    const bool is_file =
        word.find_first_of("./") != std::string::npos && std::filesystem::is_regular_file(file, ignored);
    word = shell_word(is_file ? file.string() : word);
  }
  return join(words, " ");
}

Result<void> check_requests(const systems::Description& system, const Proposal& proposal) {
  if (!system.is_keyed && proposal.is_keyed)
    return Error::bad_input("the description says keyed = false, but its model program does not",
                            R"(add "keyed":false to its answer to `start`)");
  const auto& requests = system.client.requests();
  for (const ProposedCall& call : proposal.operations) {
    if (requests.empty() || requests.contains(call.f)) continue;
    return Error::bad_input(
        fmt::format("the model program proposes {}, for which {} has no request", escape_controls(call.f),
                    system.file.string()),
        R"(add it under [client.http] or [client.lines], and name the program: model = ["python3", "model.py"])");
  }
  return {};
}

Result<void> settle_program_workload(Settings& settings) {
  if (!settings.is_described())
    return Error::bad_input(
        "--model-program requires --system: the clients of built-in targets know only their workloads",
        "`faultline init NAME --model python` writes a description, a client and a model");
  if (settings.given("consistency") || settings.flag("online")) {
    return Error::bad_input(
        fmt::format("--{} cannot be used with --model-program", settings.flag("online") ? "online" : "consistency"),
        "remove it: the program checks its own operations, after the run");
  }
  settings.set("workload", std::string(program_workload.name));
  return {};
}

}  // namespace

Result<void> settle_only_key(const systems::Description& system, runner::RunConfig& config) {
  if (system.is_keyed || is_proposed(config.workload)) return {};
  const std::map<std::string_view, std::string_view> first_keys{
      {"register", "r0"}, {"cas-register", "r0"}, {"kv-append", "k0"}, {"set", "s0"}, {"queue", "q0"}};
  if (!first_keys.contains(config.workload.name) || config.has_cold_keys)
    return Error::bad_input("a system with keyed = false takes neither this workload nor --cold-keys",
                            "choose register, cas-register, kv-append, set or queue");
  if (!config.system.placement.is_supervised)
    return Error::bad_input(
        "--endpoints cannot be used with keyed = false: the run would change the only object, which is not its own",
        "let faultline start the system");
  config.workload.only_key = first_keys.at(config.workload.name);
  return {};
}

Result<void> settle_model_program(Settings& settings) {
  const bool is_named = settings.text("workload") == program_workload.name;
  const bool is_given = settings.given("model-program");
  std::string command = settings.text("model-program");
  if (!is_given && settings.given("system")) command = model_of_description(settings);
  if (!is_given && command.empty()) {
    if (!is_named) return {};
    return Error::bad_input("--workload program requires --model-program",
                            R"(give its command, as in --model-program "python3 model.py")");
  }
  command = model::anchored(command, model_directory(settings));
  const auto abilities = model::abilities(model::located(command, model_directory(settings)));
  const bool names_built_in = settings.given("workload") && !is_named;
  if (!abilities) {
    // A bundle lacks what its description's program imports, and one of version 0.4 may lack the program too.
    // If the run had used the program, the option would be given.
    std::error_code ignored;
    const bool is_bundle =
        std::filesystem::exists(std::filesystem::path(model_directory(settings)) / "../finding.toml", ignored);
    return names_built_in && !is_given && is_bundle ? Result<void>() : abilities.error();
  }
  // A description's program with operations of its own knows nothing about the description's other workloads.
  if (names_built_in && !is_given && abilities.value().has_operations) return {};
  if (names_built_in && abilities.value().has_step)
    return Error::bad_input("--workload cannot be used with --model-program",
                            "remove it: a program with a `state` is the workload");
  settings.set("model-program", command);
  const bool is_workload = is_named || (!names_built_in && abilities.value().has_operations);
  return is_workload ? settle_program_workload(settings) : Result<void>();
}

Result<void> add_proposed_workload(const Settings& settings, runner::RunConfig& config) {
  if (config.check.model_program.empty() || !config.system.description) return {};
  systems::Description& description = *config.system.description;
  for (auto& file : model::files_named(settings.text("model-program"), model_directory(settings)))
    description.own_files.insert(std::move(file));
  if (!is_proposed(config.workload)) return {};

  // Operations come at random intervals, so a run may have a few more than its rate says. The last keys stay unfinished.
  constexpr double margin = 1.1, most = 1e12;
  const double expected = config.rate * std::chrono::duration<double>(config.time_limit).count();
  const auto wanted = static_cast<std::uint64_t>(std::ceil(std::min(margin * expected, most)));
  const std::uint64_t unfinished = std::min<std::uint64_t>(config.keys, 100) * proposal_block;
  auto proposal = model::propose(config.check.model_program, config.seed, wanted + unfinished);
  auto workload = proposal ? ProposedWorkload::make(std::move(proposal).value()) : proposal.error();
  if (!workload) return workload.error();
  if (auto known = check_requests(description, workload.value()->proposal()); !known) return known;
  config.proposed = std::move(workload).value();
  config.workload = config.proposed->info();
  return {};
}

}  // namespace faultline::cli
