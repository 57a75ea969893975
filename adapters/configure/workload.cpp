// The stage that chooses the workload. A model program is either the workload `program`, or checks properties beside
// another one.
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <cmath>

#include "adapters/options/catalogue.hpp"
#include "adapters/options/choices.hpp"
#include "adapters/run/model_program/command.hpp"
#include "adapters/run/model_program/process.hpp"
#include "checking/check_options.hpp"
#include "stages.hpp"
#include "workloads/proposed.hpp"

namespace faultline::cli {
namespace {

// Empty if it names none.
std::string model_of_description(const Request& asked, const systems::Description& system) {
  std::vector<std::string> words = system.model;
  for (std::string& word : words) {
    const std::filesystem::path file = model_directory(asked) / word;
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

struct ModelProgram {
  std::string command = {};  // as the run stores it; empty: there is none
  bool is_workload = false;
};

Result<ModelProgram> find_model_program(const Request& asked, const TestedSystem& system) {
  const bool is_named = asked.workload() == program_workload.name, is_given = asked.model_program.is_given();
  const bool is_of_description = !is_given && asked.system.is_given();
  const std::string typed =
      is_of_description ? model_of_description(asked, *system.description) : asked.model_program();
  if (typed.empty()) {
    if (!is_named) return ModelProgram();
    return Error::bad_input("--workload program requires --model-program",
                            R"(give its command, as in --model-program "python3 model.py")");
  }
  const std::string command = model::anchored(typed, model_directory(asked));
  const auto abilities = model::abilities(model::located(command, model_directory(asked)));
  const bool names_built_in = asked.workload.is_given() && !is_named;
  if (!abilities) {
    // A bundle lacks what its description's program imports, and one of version 0.4 may lack the program too.
    // If the run had used the program, the option would be given.
    std::error_code ignored;
    const bool is_bundle = std::filesystem::exists(model_directory(asked) / "../finding.toml", ignored);
    return names_built_in && !is_given && is_bundle ? Result<ModelProgram>(ModelProgram()) : abilities.error();
  }
  // A description's program with operations of its own knows nothing about the description's other workloads.
  if (names_built_in && !is_given && abilities.value().has_operations) return ModelProgram();
  if (names_built_in && abilities.value().has_step)
    return Error::bad_input("--workload cannot be used with --model-program",
                            "remove it: a program with a `state` is the workload");
  return ModelProgram{command, is_named || (!names_built_in && abilities.value().has_operations)};
}

Result<std::string> program_as_workload(const RunBasis& run) {
  if (!run.system.description)
    return Error::bad_input(
        "--model-program requires --system: the clients of built-in targets know only their workloads",
        "`faultline init NAME --model python` writes a description, a client and a model");
  if (!run.asked.consistency.is_given() && !run.asked.online()) return std::string(program_workload.name);
  return Error::bad_input(
      fmt::format("--{} cannot be used with --model-program", run.asked.online() ? "online" : "consistency"),
      "remove it: the program checks its own operations, after the run");
}

Result<std::string> described_workload(const Request& asked, const systems::Description& system) {
  const auto defaults = defaults_of(system, "");
  if (!defaults) return defaults.error();
  std::vector<std::string> known;
  for (const WorkloadInfo& workload : system.workloads) known.emplace_back(workload.name);
  const std::string name = first_of(asked.workload, defaults.value().workload, asked.workload.with(known.front()))();
  if (std::ranges::contains(known, name)) return name;
  return Error::bad_input(fmt::format("--workload {}: {} has only {}", name, system.file.string(), join(known, ", ")),
                          fmt::format("it needs a client that supports {}, and `{} = {{}}` under [workloads]",
                                      join(split(find_workload(name).value().functions, '|'), ", "), name));
}

Result<std::string> built_in_workload(const RunBasis& run) {
  const live::TargetFacts& facts = run.system.row->facts;
  const auto models = split(facts.models, '|');
  std::vector<std::string> known = split(facts.name == maelstrom_row.facts.name ? maelstrom_choices() : "", '|');
  for (const WorkloadInfo& info : workloads()) {
    if (models.empty() || std::ranges::contains(models, info.model)) known.emplace_back(info.name);
  }
  const auto workload = first_of(run.asked.workload, run.asked.workload.with(known.front()));
  const auto offered = check_offered(run, workload, "workload", known);
  return offered ? Result<std::string>(workload()) : offered.error();
}

}  // namespace

Result<ChosenWorkload> resolve_workload(const RunBasis& run) {
  const Request& asked = run.asked;
  const auto program = find_model_program(asked, run.system);
  if (!program) return program.error();
  const auto name = program.value().is_workload ? program_as_workload(run)
                    : run.system.description    ? described_workload(asked, *run.system.description)
                                                : built_in_workload(run);
  if (!name) return name.error();
  const auto info = with_model(find_workload(name.value()).value(), canonical_model(asked.model()));
  if (!info) return info.error();
  const std::string& command = program.value().command;
  return ChosenWorkload{info.value(),
                        {asked.workload.with(name.value()), asked.model,
                         command.empty() ? asked.model_program : asked.model_program.with(command)}};
}

Result<std::shared_ptr<const ProposedWorkload>> propose_operations(const runner::RunConfig& config) {
  if (!is_proposed(config.workload)) return std::shared_ptr<const ProposedWorkload>();
  // Operations come at random intervals, so a run may have a few more than its rate says. The last keys stay unfinished.
  constexpr double margin = 1.1, most = 1e12;
  const double expected = config.rate * std::chrono::duration<double>(config.time_limit).count();
  const auto wanted = static_cast<std::uint64_t>(std::ceil(std::min(margin * expected, most)));
  const std::uint64_t unfinished = std::min<std::uint64_t>(config.keys, 100) * proposal_block;
  auto proposal = model::propose(config.check.model_program, config.seed, wanted + unfinished);
  auto workload = proposal ? ProposedWorkload::make(std::move(proposal).value()) : proposal.error();
  if (!workload) return workload.error();
  if (auto known = check_requests(*config.system.description, workload.value()->proposal()); !known)
    return known.error();
  return std::shared_ptr<const ProposedWorkload>(std::move(workload).value());
}

}  // namespace faultline::cli
