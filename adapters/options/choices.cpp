#include "choices.hpp"

#include <faultline/checker.hpp>
#include <faultline/swarm.hpp>
#include <faultline/workload.hpp>

#include <algorithm>

#include "adapters/description/starter_languages.hpp"
#include "catalogue.hpp"
#include "checker/consistency.hpp"
#include "checker/cumulative/cumulative.hpp"
#include "shipped.hpp"
#include "units.hpp"
#include "workloads/maelstrom/workloads.hpp"

namespace faultline::cli {

namespace {

// The choices that `of` gives for each row, each once.
template <class Rows, class Of>
std::string gathered(const Rows& rows, Of of, std::string_view separator = "|") {
  std::vector<std::string> all;
  for (const auto& row : rows) {
    for (std::string& word : split(of(row), '|')) {
      if (std::find(all.begin(), all.end(), word) == all.end()) all.push_back(std::move(word));
    }
  }
  return join(all, separator);
}

// The simulator has one version of its daemon, and no queues, nor clients that keep leases alive.
Choices choices_of(bool is_live) {
  const auto target = [](const live::TargetFacts& facts) { return facts.name; };
  const auto workload = [=](const WorkloadInfo& info) {
    return is_live || (!are_held(info.objects) && info.objects != Objects::queues) ? info.name : "";
  };
  const auto package = [=](const Package& one) {
    return one.name != sequences_package && (is_live || one.is_simulated) ? one.name : "";
  };
  return {
      is_live ? gathered(target_facts, target) + "|" + std::string(catalogue_names()) : join(simulated_names(), "|"),
      gathered(workloads(), workload) + (is_live ? "|program|" + maelstrom_choices() : ""),
      gathered(packages(), package) + "|none"};
}

}  // namespace

std::vector<std::string>& simulated_names() {
  static std::vector<std::string> names{std::string(target_facts.front().name)};
  return names;
}

Choices live_choices() { return choices_of(true); }
Choices simulated_choices() { return choices_of(false); }

std::string maelstrom_choices() {
  return gathered(maelstrom_workloads(), [](const WorkloadInfo& info) { return info.name; });
}
std::string reads_choices() {
  return gathered(target_facts, [](const live::TargetFacts& facts) { return facts.reads; });
}
std::string fsync_choices() {
  return gathered(target_facts, [](const live::TargetFacts& facts) { return facts.fsync; });
}
std::string preset_choices() {
  return gathered(presets(), [](const Preset& preset) { return preset.name; });
}
std::string avoid_choices() {
  return gathered(avoidable_findings(), [](const AvoidableFinding& finding) { return finding.name; });
}
std::string language_choices() {
  return gathered(systems::starter_languages, [](const systems::StarterLanguage& language) { return language.name; });
}
std::string model_choices() {
  return gathered(model_names(), [](std::string_view name) { return name; }) + "|" +
         gathered(cumulative_models, std::identity()) + "|txn|mvcc|" + gathered(convergence_models, std::identity()) +
         "|" + gathered(message_models, std::identity());
}
bool is_model_name(std::string_view name) {
  return name == "auto" || name == program_model ||
         std::ranges::count(split(model_choices(), '|'), canonical_model(name)) > 0;
}
std::string level_choices() {
  std::vector<std::string_view> names(consistency_levels.begin(), consistency_levels.end());
  for (const Level& level : levels()) names.push_back(level.name);
  return gathered(names, std::identity());
}

bool allows_fault_group(std::string_view group, std::string_view nemesis, std::string_view preset,
                        std::string_view without) {
  if (std::ranges::contains(split(without, ','), group)) return false;
  if (!nemesis.empty()) return std::ranges::contains(split(nemesis, ','), group);
  const auto found = find_preset(preset);
  return found && std::ranges::contains(found.value()->packages, group);
}

std::string fsync_by_target() {
  const auto words = [](const live::TargetFacts& facts) {
    const auto policies = split(facts.fsync, '|');
    return policies.size() < 2 ? "" : std::string(facts.name) + " " + join(policies, ", ");
  };
  return gathered(target_facts, words, "; ");
}

std::string cluster_targets(std::string_view separator) {
  return gathered(
      target_facts,
      [](const live::TargetFacts& facts) { return facts.is_one_server || facts.program.empty() ? "" : facts.name; },
      separator);
}

}  // namespace faultline::cli
