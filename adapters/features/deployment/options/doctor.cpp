// faultline doctor for remote hosts and running clusters, and for what dead runs have left in them.
#include "adapters/features/setup/doctor.hpp"

#include <fmt/format.h>

#include "access.hpp"
#include "adapters/configure/stages.hpp"
#include "adapters/features/deployment/described/left_data.hpp"
#include "adapters/features/deployment/members/run_mark.hpp"
#include "adapters/features/setup/feature.hpp"
#include "adapters/options/catalogue.hpp"
#include "deployment_options.hpp"

namespace faultline::cli {
namespace {

// Each node by itself; reaching them also heals what dead runs left there.
int examine_nodes(const Request& asked, Console& console) {
  auto inventory = live::remote::read_inventory(asked.inventory());
  if (!inventory) return fail(inventory.error(), console);
  auto facts = std::ranges::find_if(target_facts, [&](const live::TargetFacts& one) {
    return asked.target.is_given() ? one.name == asked.target()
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
Result<std::unique_ptr<live::RunningTarget>> reach_named(const Request& asked) {
  const auto named = std::find_if(target_rows.begin(), target_rows.end(), [&](const live::TargetRow& row) {
    return !row.facts.scheme.empty() && asked.endpoints.text().starts_with(row.facts.scheme);
  });
  const live::TargetRow& row = reached_as(named == target_rows.end() ? target_rows.front() : *named);
  const auto access = resolve_access(asked, row.facts);
  return access ? reach(row, access.value().endpoints) : access.error();
}

// Whether a cluster that is already running lets us in, and serves; nothing is written.
int examine_cluster(const Request& asked, Console& console) {
  const auto target = reach_named(asked);
  if (!target) return fail(target.error(), console);
  if (auto up = target.value()->set_up(); !up) return fail(up.error(), console);
  std::vector<Ability> abilities;
  for (const auto& [what, text] : target.value()->describe())
    if (what.starts_with("node ")) abilities.push_back({what.substr(5), "ok", text, "-"});
  return print_abilities(abilities, console);
}

// What killed runs left in a cluster that is not ours: keys.
Result<std::vector<std::string>> heal_cluster(const Request& asked) {
  const auto target = reach_named(asked);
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
Result<live::HealedLeftovers> heal_described_clusters(const Request& asked) {
  const auto access = resolve_access(asked, described_row.facts);
  if (!access) return access.error();
  return systems::heal_left_data(access.value().endpoints);
}

int heal(const Request& asked, Console& console) {
  const auto data = heal_described_clusters(asked);
  if (!data && asked.is_described()) return fail(data.error(), console);
  const live::HealedLeftovers described = data ? data.value() : live::HealedLeftovers();
  const bool is_described = asked.is_described() || !described.done.empty() || !described.remaining.empty();
  const auto keys = asked.endpoints.is_given() && !is_described ? heal_cluster(asked) : std::vector<std::string>();
  if (!keys) return fail(keys.error(), console);
  auto healed = live::heal_leftovers(live::remote::heal_node);
  if (!healed) return fail(healed.error(), console);
  std::ranges::copy(described.done, std::back_inserter(healed.value().done));
  std::ranges::copy(described.remaining, std::back_inserter(healed.value().remaining));
  healed.value().done.insert(healed.value().done.begin(), keys.value().begin(), keys.value().end());
  return print_healed(healed, console);
}

}  // namespace

int doctor_of_deployments(const Request& asked, Console& console) {
  const bool needs_description = asked.compose.is_given() || asked.check_client() || asked.upgrade_to.is_given();
  if (needs_description || (asked.is_described() && !asked.heal())) return doctor_command(asked, console);
  if (asked.heal()) return heal(asked, console);
  if (asked.endpoints.is_given()) return examine_cluster(asked, console);
  return asked.inventory.is_given() ? examine_nodes(asked, console) : doctor_command(asked, console);
}

}  // namespace faultline::cli
