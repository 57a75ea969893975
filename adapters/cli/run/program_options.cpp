#include "program_options.hpp"

#include <fmt/format.h>

#include <cmath>

#include "adapters/model/command.hpp"
#include "adapters/model/process.hpp"
#include "check/model_option.hpp"
#include "workloads/proposed.hpp"

namespace faultline::cli {

Result<void> settle_model_program(Settings& settings) {
  const bool is_named = settings.text("workload") == program_workload.name;
  if (!settings.given("model-program")) {
    if (!is_named) return {};
    return Error::bad_input("--workload program requires --model-program",
                            R"(give its command, as in --model-program "python3 model.py")");
  }
  if (!settings.is_described())
    return Error::bad_input(
        "--model-program requires --system: the clients of built-in targets know only their workloads",
        "`faultline init NAME --model python` writes a description, a client and a model");
  if (settings.given("workload") && !is_named)
    return Error::bad_input("--workload cannot be used with --model-program", "remove it: the program is the workload");
  if (settings.given("consistency") || settings.flag("online")) {
    return Error::bad_input(
        fmt::format("--{} cannot be used with --model-program", settings.flag("online") ? "online" : "consistency"),
        "remove it: a model program checks linearizability, after the run");
  }
  if (const auto words = model::words_of(settings.text("model-program")); !words) return words.error();
  settings.set("workload", std::string(program_workload.name));
  settings.set("model-program", model::anchored(settings.text("model-program"), model_directory(settings)));
  return {};
}

Result<void> add_proposed_workload(const Settings& settings, runner::RunConfig& config) {
  if (config.check.model_program.empty() || !config.system.description) return {};
  systems::Description& description = *config.system.description;
  if (description.client.run.empty())
    return Error::bad_input("--model-program needs a client program, and cannot be used with [client.http]",
                            R"(add [client] run = ["./client", "{client}"])");
  for (auto& file : model::files_named(settings.text("model-program"), model_directory(settings)))
    description.own_files.insert(std::move(file));

  // Operations come at random intervals, so a run may have a few more than its rate says. The last keys stay unfinished.
  constexpr double margin = 1.1, most = 1e12;
  const double expected = config.rate * std::chrono::duration<double>(config.time_limit).count();
  const auto wanted = static_cast<std::uint64_t>(std::ceil(std::min(margin * expected, most)));
  const std::uint64_t unfinished = std::min<std::uint64_t>(config.keys, 100) * proposal_block;
  auto proposal = model::propose(config.check.model_program, config.seed, wanted + unfinished);
  auto workload = proposal ? ProposedWorkload::make(std::move(proposal).value()) : proposal.error();
  if (!workload) return workload.error();
  config.proposed = std::move(workload).value();
  config.workload = config.proposed->info();
  return {};
}

}  // namespace faultline::cli
