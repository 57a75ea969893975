#include "tested_target.hpp"

#include <faultline/workload.hpp>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <filesystem>

#include "adapters/cli/check/model_option.hpp"
#include "adapters/configure/stages.hpp"
#include "adapters/features/suite/presets/episode_options.hpp"
#include "adapters/options/choices.hpp"
#include "adapters/options/inheritance.hpp"
#include "adapters/run/model_program/command.hpp"
#include "history/base/phrases.hpp"
#include "workloads/padding.hpp"

namespace faultline::cli {
namespace {

// As a campaign's names have to be.
std::string plain_name(std::string name) {
  std::ranges::replace_if(
      name, [](char c) { return !std::isalnum(static_cast<unsigned char>(c)) && c != '-' && c != '_'; }, '-');
  return name;
}

// A stored hunt may be resumed or merged in another directory.
std::string text_for_runs(const Request& asked, std::string_view name) {
  const std::string text = asked[name].concealed_text();
  if (name == "system" || name == "compose") return std::filesystem::absolute(text).lexically_normal().string();
  return name == "model-program" ? model::anchored(text, model_directory(asked)) : text;
}

// Two clients may both hold a lock after a pause, however correct the system is; `fenced-lock` allows for that.
std::vector<std::string> workloads_of(const runner::RunConfig& config) {
  std::vector<std::string> names;
  const auto& description = config.system.description;
  if (config.proposed || has_maelstrom_nodes(config.system) || (description && !description->knows_its_workloads))
    return {std::string(config.workload.name)};
  const auto models = split(config.system.row->facts.models, '|');
  for (const WorkloadInfo& info : description ? std::span<const WorkloadInfo>(description->workloads) : workloads()) {
    const bool is_offered = description || models.empty() || std::ranges::count(models, info.model) > 0;
    if (config.value_size > 0 && !takes_value_size(info)) continue;
    if (is_offered && (info.name != "lock" || config.workload.name == "lock")) names.emplace_back(info.name);
  }
  const std::string_view main = !description && std::ranges::count(names, "mvcc") > 0 ? "mvcc" : config.workload.name;
  std::ranges::stable_partition(names, [main](const std::string& name) { return name == main; });
  return names;
}

}  // namespace

Result<campaign::Subject> tested_target(const Request& asked) {
  if (const auto system = resolve_system(asked); !system) return system.error();
  campaign::Subject target{.name = plain_name(name_of_target(asked))};
  for (const OptionSpec& option : find_verb("run")->options) {
    if (option.parents != Parents::run_only && asked[option.name].is_given())
      target.options.emplace(option.name, text_for_runs(asked, option.name));
  }
  if (!asked.system.is_given()) target.options["target"] = asked.target();
  for (const auto& [dotted, text] : asked.fault_keys) target.options["nemesis." + dotted] = text;
  for (const auto& [name, text] : asked.parameters) target.options["parameters." + name] = text;
  return target;
}

campaign::Hunt chosen_runs(const Request& asked) {
  campaign::Hunt chosen{.workloads = split(asked.workload(), ',')};
  // TOML has no larger number.
  if (asked.seed.is_given()) chosen.seed = asked.seed() & INT64_MAX;
  if (asked.regressions.is_given()) chosen.regressions = asked.regressions();
  return chosen;
}

campaign::RunSpec run_without_faults(const campaign::Matrix& matrix) {
  const campaign::Hunt& hunt = *matrix.hunt;
  const std::string workload = hunt.workloads.empty() ? "" : hunt.workloads.front();
  campaign::Options given = matrix.targets[hunt.target].options;
  campaign::RunSpec run{.target = hunt.target,
                        .options = inherited_options(matrix.targets[hunt.target].options, ChildRun::trial, workload),
                        .upgrades_later = allows_fault_group("upgrade", given["nemesis"], "hunt", given["without"])};
  if (!workload.empty()) run.options["workload"] = workload;
  run.options["nemesis"] = "none";
  return run;
}

runner::RunConfig with_named_faults(const campaign::Matrix& matrix, runner::RunConfig config) {
  const campaign::Options& given = matrix.targets[matrix.hunt->target].options;
  if (given.contains("nemesis")) config.faults.packages = split(given.at("nemesis"), ',');
  return config;
}

std::vector<std::string> hunted_workloads(const campaign::Matrix& matrix, const runner::RunConfig& config) {
  if (!matrix.hunt->workloads.empty()) return matrix.hunt->workloads;
  // A level of consistency belongs to one model.
  if (matrix.targets[matrix.hunt->target].options.contains("consistency")) return {std::string(config.workload.name)};
  return workloads_of(config);
}

}  // namespace faultline::cli
