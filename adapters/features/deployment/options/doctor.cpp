// faultline doctor for remote hosts and running clusters, and for what dead runs have left in them.
#include "adapters/features/setup/doctor.hpp"

#include <fmt/format.h>

#include "access.hpp"
#include "adapters/cli/targets/targets.hpp"
#include "adapters/features/deployment/described/left_data.hpp"
#include "adapters/features/deployment/members/run_mark.hpp"
#include "adapters/features/setup/feature.hpp"
#include "adapters/options/catalogue.hpp"
#include "deployment_options.hpp"

namespace faultline::cli {
namespace {

// Each node by itself; reaching them also heals what dead runs left there.
int examine_nodes(const Settings& settings, Console& console) {
  auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory) return fail(inventory.error(), console);
  auto facts = std::ranges::find_if(target_facts, [&](const live::TargetFacts& one) {
    return settings.given("target") ? one.name == settings.text("target")
                                    : inventory.value().targets.contains(std::string(one.name));
  });
  if (facts == target_facts.end())
    facts = std::ranges::find_if(target_facts, [](const live::TargetFacts& one) { return !one.package.empty(); });
  const live::remote::RemoteOptions options{.inventory = std::move(inventory).value(),
                                            .target = std::string(facts->name),
                                            .program = std::string(facts->program)};
  console.note(plan_of(options));
  const auto report = examine(options);
  for (const std::string& line : report.healed) console.note("left behind by a dead run: " + line);
  std::vector<Ability> abilities;
  for (const auto& [node, name, state, enables, remedy] : report.abilities)
    abilities.push_back({fmt::format("{}{}{}", node, node.empty() ? "" : " ", name), state, enables, remedy});
  return print_abilities(abilities, console);
}

// The scheme of its URLs says which system it is.
Result<std::unique_ptr<live::RunningTarget>> running_cluster(Settings settings) {
  const auto named = std::find_if(target_rows.begin(), target_rows.end(), [&](const live::TargetRow& row) {
    return !row.facts.scheme.empty() && settings.text("endpoints").starts_with(row.facts.scheme);
  });
  const live::TargetRow& row = reached_as(named == target_rows.end() ? target_rows.front() : *named);
  if (auto settled = settle_access(settings, row.facts); !settled) return settled.error();
  return reach(row, endpoints_options(settings, row.facts));
}

// Whether a cluster that is already running lets us in, and serves; nothing is written.
int examine_cluster(const Settings& settings, Console& console) {
  const auto target = running_cluster(settings);
  if (!target) return fail(target.error(), console);
  if (auto up = target.value()->set_up(); !up) return fail(up.error(), console);
  std::vector<Ability> abilities;
  for (const auto& [what, text] : target.value()->describe())
    if (what.starts_with("node ")) abilities.push_back({what.substr(5), "ok", text, "-"});
  return print_abilities(abilities, console);
}

// What killed runs left in a cluster that is not ours: keys.
Result<std::vector<std::string>> heal_cluster(const Settings& settings) {
  const auto target = running_cluster(settings);
  if (!target) return target.error();
  const auto left = target.value()->remove_left_keys(live::heal_pause);
  if (!left) return left.error();
  std::vector<std::string> lines;
  for (const std::string& line : left.value().removed) lines.push_back("removed " + line);
  for (const std::string& folder : left.value().in_use)
    lines.push_back(fmt::format("left alone: {} is in use", folder));
  for (const std::string& folder : left.value().unmarked)
    lines.push_back(fmt::format("left alone: no run has marked {} as its own", escape_controls(folder)));
  return lines;
}

// What runs of described systems have recorded, and not removed.
Result<live::HealedLeftovers> heal_described_clusters(Settings settings) {
  if (auto settled = settle_access(settings, described_row.facts); !settled) return settled.error();
  return systems::heal_left_data(endpoints_options(settings, described_row.facts));
}

int heal(const Settings& settings, Console& console) {
  const auto data = heal_described_clusters(settings);
  if (!data && settings.is_described()) return fail(data.error(), console);
  const live::HealedLeftovers described = data ? data.value() : live::HealedLeftovers();
  const bool is_described = settings.is_described() || !described.done.empty() || !described.remaining.empty();
  const auto keys = settings.given("endpoints") && !is_described ? heal_cluster(settings) : std::vector<std::string>();
  if (!keys) return fail(keys.error(), console);
  auto healed = live::heal_leftovers(live::remote::heal_node);
  if (!healed) return fail(healed.error(), console);
  std::ranges::copy(described.done, std::back_inserter(healed.value().done));
  std::ranges::copy(described.remaining, std::back_inserter(healed.value().remaining));
  healed.value().done.insert(healed.value().done.begin(), keys.value().begin(), keys.value().end());
  return print_healed(healed, console);
}

}  // namespace

int doctor_of_deployments(const Settings& settings, Console& console) {
  const bool examines_description = settings.is_described() && !settings.flag("heal");
  if (examines_description || settings.given("compose") || settings.flag("check-client"))
    return doctor_command(settings, console);
  if (settings.flag("heal")) return heal(settings, console);
  if (settings.given("endpoints")) return examine_cluster(settings, console);
  return settings.given("inventory") ? examine_nodes(settings, console) : doctor_command(settings, console);
}

}  // namespace faultline::cli
