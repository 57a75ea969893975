// faultline doctor: tries each ability, says what it is good for and what would add it; heals what dead runs left.
#include <faultline/live/clock.hpp>
#include <faultline/live/disk.hpp>
#include <faultline/live/leftovers.hpp>
#include <faultline/live/local_cluster.hpp>
#include <faultline/live/network.hpp>
#include <faultline/live/programs.hpp>
#include <faultline/live/remote.hpp>
#include <faultline/systems/target.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "adapters/cli/commands.hpp"
#include "adapters/cli/targets/targets.hpp"
#include "adapters/features/deployment/described/left_data.hpp"
#include "adapters/features/deployment/options/access.hpp"
#include "adapters/features/guest/guest.hpp"
#include "adapters/features/guest/kernel.hpp"
#include "adapters/options/catalogue.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::cli {

namespace {

struct Ability {
  std::string name, state, enables, remedy;  // state: ok, degraded, missing
};

// Those whose daemons come from elsewhere.
std::vector<Ability> target_abilities() {
  std::vector<Ability> abilities;
  for (const live::TargetFacts& facts : target_facts) {
    if (facts.package.empty()) continue;
    const auto found = live::find_daemon(facts);
    const char* without = facts.is_optional ? "degraded" : "missing";
    abilities.push_back({std::string(facts.name), found ? "ok" : without, fmt::format("--target {}", facts.name),
                         found ? "-" : found.error().remedy});
  }
  return abilities;
}

Ability namespaces_ability() {
  (void)live::enter_user_namespace().ok();  // as a run does
  const auto works = live::namespaces_work();
  return {"namespaces", works ? "ok" : "degraded",
          "partitions that drop packets, per direction (otherwise the fault proxy holds the traffic)",
          works ? "-" : works.error().to_string()};
}

Ability nfqueue_ability() {
  const auto works = live::packet_faults_work();
  return {"nfqueue", works ? "ok" : "degraded",
          "--nemesis packet, clog: delay, loss, duplication and more, per packet (otherwise per message, in the fault "
          "proxy)",
          works ? "-" : works.error().to_string()};
}

Ability netem_ability() {
  const auto works = live::netem_works();
  return {"netem", works ? "ok" : "degraded", "--nemesis packet: delay and loss in the kernel (otherwise by nfqueue)",
          works ? "-" : works.error().to_string()};
}

Ability proxy_ability() {
  const auto works = live::proxy_works();
  return {"proxy", works ? "ok" : "missing", "--network proxy: network faults for any user",
          works ? "-" : works.error().to_string()};
}

Ability clocks_ability() {
  const auto works = live::clock_faults_work();
  return {"clocks", works ? "ok" : "degraded", "--nemesis clock: clock skew and jumps in running processes",
          works ? "-" : works.error().to_string()};
}

Ability disks_ability() {
  const auto works = live::disk_faults_work();
  const char* enables = "--nemesis power, crash, disk: lost, torn, failing and slow writes of running processes";
  if (!works) return {"disks", "degraded", enables, works.error().to_string()};
  return {"disks", "ok", enables, works.value() ? "-" : "the order of calls is exact only from Linux 5.19 on"};
}

Ability images_ability() {
  const auto works = live::disk_images_work();
  return {"images", works ? "ok" : "degraded",
          "--nemesis power for systems that write through mappings, O_DIRECT or AIO",
          works ? "-" : works.error().to_string()};
}

Ability guest_ability() {
  auto works = deterministic::can_be_deterministic();
  std::error_code unseen;
  const bool is_built = std::filesystem::exists(deterministic::kernel_path(), unseen);
  if (works && is_built) works = deterministic::try_guest();
  const std::string kernel = is_built ? "booted " + deterministic::kernel_path().string()
                                      : "the first run builds a kernel: 140 MB, about 10 CPU minutes";
  return {"guest", works ? "ok" : "degraded",
          "--deterministic: runs that repeat exactly, each on one core and in up to 2 GB",
          works ? kernel : works.error().to_string()};
}

Ability state_ability() {
  const auto directory = live::leftovers_directory();
  return {"state", directory ? "ok" : "missing", "cleaning up after a run that was killed",
          directory ? directory.value().string() : directory.error().to_string()};
}

Ability memory_ability() {
  constexpr std::uint64_t enough = 1ULL << 30;
  const std::uint64_t limit = default_memory_limit();
  return {"memory", limit >= enough ? "ok" : "degraded", fmt::format("searches up to {}", bytes_text(limit)),
          limit >= enough ? "-" : "raise it with --memory-limit"};
}

Ability ssh_ability() {
  const bool found = live::program_in("ssh-keygen").has_value();
  return {"ssh", found ? "ok" : "degraded",
          "--inventory: remote nodes (ssh is built in; ssh-keygen and ssh-keyscan manage the host keys)",
          found ? "-" : "apt install openssh-client"};
}

std::string table_of(const std::vector<Ability>& abilities) {
  std::string text;
  for (const Ability& a : abilities) text += fmt::format("{:<9} {:<11} {}  {}\n", a.state, a.name, a.enables, a.remedy);
  return text;
}

nlohmann::ordered_json json_of(const std::vector<Ability>& abilities) {
  nlohmann::ordered_json list = nlohmann::ordered_json::array();
  for (const Ability& a : abilities)
    list.push_back({{"state", a.state}, {"name", a.name}, {"enables", a.enables}, {"remedy", a.remedy}});
  return list;
}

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
  bool all_reached = true;
  for (const auto& [node, name, state, enables, remedy] : report.abilities) {
    abilities.push_back({fmt::format("{}{}{}", node, node.empty() ? "" : " ", name), state, enables, remedy});
    all_reached = all_reached && state != "missing";
  }
  console.result(console.json()
                     ? nlohmann::ordered_json{{"schema", 1}, {"abilities", json_of(abilities)}}.dump(2) + "\n"
                     : table_of(abilities));
  return all_reached ? 0 : 3;
}

// The scheme of its URLs says which system it is.
Result<std::unique_ptr<live::RunningTarget>> running_cluster(Settings settings) {
  const auto named = std::find_if(target_rows.begin(), target_rows.end(), [&](const live::TargetRow& row) {
    return !row.facts.scheme.empty() && settings.text("endpoints").starts_with(row.facts.scheme);
  });
  const live::TargetRow& row = reached_as(named == target_rows.end() ? target_rows.front() : *named);
  if (auto settled = settle_access(settings, row.facts); !settled) return settled.error();
  return row.reach(endpoints_options(settings, row.facts));
}

// Whether a cluster that is already running lets us in, and serves; nothing is written.
int examine_cluster(const Settings& settings, Console& console) {
  const auto target = running_cluster(settings);
  if (!target) return fail(target.error(), console);
  if (auto up = target.value()->set_up(); !up) return fail(up.error(), console);
  std::vector<Ability> abilities;
  for (const auto& [what, text] : target.value()->describe())
    if (what.starts_with("node ")) abilities.push_back({what.substr(5), "ok", text, "-"});
  console.result(console.json()
                     ? nlohmann::ordered_json{{"schema", 1}, {"abilities", json_of(abilities)}}.dump(2) + "\n"
                     : table_of(abilities));
  return 0;
}

// What killed runs left in a cluster that is not ours: keys.
Result<std::string> heal_cluster(const Settings& settings) {
  constexpr Duration pause = std::chrono::seconds(10);  // whoever is at work writes in that time, or has given up
  const auto target = running_cluster(settings);
  if (!target) return target.error();
  const auto left = target.value()->remove_left_keys(pause);
  if (!left) return left.error();
  std::string text;
  for (const std::string& line : left.value().removed) text += fmt::format("removed {}\n", line);
  for (const std::string& folder : left.value().in_use) text += fmt::format("left alone: {} is in use\n", folder);
  return text;
}

// What runs of described systems have recorded, and not removed.
Result<live::HealedLeftovers> heal_described_clusters(Settings settings) {
  if (auto settled = settle_access(settings, systems::row.facts); !settled) return settled.error();
  return systems::heal_left_data(endpoints_options(settings, systems::row.facts));
}

int heal(const Settings& settings, Console& console) {
  const auto data = heal_described_clusters(settings);
  if (!data && settings.is_described()) return fail(data.error(), console);
  const live::HealedLeftovers described = data ? data.value() : live::HealedLeftovers();
  const bool is_described = settings.is_described() || !described.done.empty() || !described.remaining.empty();
  const auto keys = settings.given("endpoints") && !is_described ? heal_cluster(settings) : Result<std::string>("");
  if (!keys) return fail(keys.error(), console);
  auto healed = live::heal_leftovers(live::remote::heal_node);
  if (!healed) return fail(healed.error(), console);
  std::ranges::copy(described.done, std::back_inserter(healed.value().done));
  std::ranges::copy(described.remaining, std::back_inserter(healed.value().remaining));
  std::string text = keys.value();
  for (const std::string& line : healed.value().done) text += line + "\n";
  for (const std::string& line : healed.value().remaining) text += "remains: " + line + "\n";
  console.result(text.empty() ? "nothing was left behind\n" : text);
  return healed.value().remaining.empty() ? 0 : 3;
}

}  // namespace

int doctor_command(const Settings& settings, Console& console) {
  if (settings.is_described() && !settings.flag("heal")) return doctor_system(settings, console);
  if (settings.given("compose") || settings.flag("check-client"))
    return fail(Error::bad_input("--compose and --check-client require a description", "name it with --system"),
                console);
  if (settings.flag("heal")) return heal(settings, console);
  if (settings.given("endpoints")) return examine_cluster(settings, console);
  if (settings.given("inventory")) return examine_nodes(settings, console);
  std::vector<Ability> abilities = target_abilities();
  abilities.insert(abilities.end(), {namespaces_ability(), nfqueue_ability(), netem_ability(), proxy_ability(),
                                     clocks_ability(), disks_ability(), images_ability(), ssh_ability(),
                                     guest_ability(), state_ability(), memory_ability()});
  const bool can_run =
      std::none_of(abilities.begin(), abilities.end(), [](const Ability& a) { return a.state == "missing"; });
  console.result(console.json()
                     ? nlohmann::ordered_json{{"schema", 1}, {"abilities", json_of(abilities)}}.dump(2) + "\n"
                     : table_of(abilities));
  return can_run ? 0 : 3;
}

}  // namespace faultline::cli
