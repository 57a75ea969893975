// faultline doctor: tries each ability, says what it is good for and what would add it; heals what dead runs left.
#include <faultline/live/clock.hpp>
#include <faultline/live/disk.hpp>
#include <faultline/live/leftovers.hpp>
#include <faultline/live/local_cluster.hpp>
#include <faultline/live/network.hpp>
#include <faultline/live/programs.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <algorithm>

#include "adapters/cli/run/features.hpp"
#include "adapters/features/guest/guest.hpp"
#include "adapters/features/guest/kernel.hpp"
#include "adapters/live/leftovers/run_processes.hpp"
#include "adapters/options/catalogue.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/system.hpp"
#include "doctor.hpp"
#include "feature.hpp"

namespace faultline::cli {

namespace {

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

Ability children_ability() {
  const bool works = live::can_mark_by_limit();
  return {"children", works ? "ok" : "degraded",
          "ending a child of a node or client that has left its process group and cleared its environment",
          works ? "-" : "remove the hard limit of file locks (ulimit -Hx)"};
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
          "--inventory: remote nodes (ssh is built in; OpenSSH reads your settings and host keys)",
          found ? "-" : "apt install openssh-client"};
}

}  // namespace

int print_abilities(const std::vector<Ability>& abilities, Console& console) {
  std::string table;
  nlohmann::ordered_json list = nlohmann::ordered_json::array();
  for (const auto& [name, state, enables, remedy] : abilities) {
    table += fmt::format("{:<9} {:<11} {}  {}\n", state, name, enables, remedy);
    list.push_back({{"state", state}, {"name", name}, {"enables", enables}, {"remedy", remedy}});
  }
  console.result(console.json() ? nlohmann::ordered_json{{"schema", 1}, {"abilities", list}}.dump(2) + "\n" : table);
  return std::ranges::count(abilities, "missing", &Ability::state) == 0 ? 0 : harness_exit;
}

int print_healed(const Result<live::HealedLeftovers>& healed, Console& console) {
  if (!healed) return fail(healed.error(), console);
  std::string text;
  for (const std::string& line : healed.value().done) text += line + "\n";
  for (const std::string& line : healed.value().remaining) text += "remains: " + line + "\n";
  console.result(text.empty() ? "nothing was left behind\n" : text);
  return healed.value().remaining.empty() ? 0 : harness_exit;
}

int doctor_command(const Request& asked, Console& console) {
  if (auto present = require_features(asked); !present) return fail(present.error(), console);
  const bool starts_versions =
      asked.is_described() && !asked.heal() && !asked.check_client() && !asked.endpoints.is_given();
  if (asked.upgrade_to.is_given() && !starts_versions)
    return fail(Error::bad_input("--upgrade-to requires --system, without --check-client, --endpoints or --heal",
                                 "to test the upgrade of a built-in target, use `faultline suite --upgrade-to`"),
                console);
  if (asked.is_described() && !asked.heal()) return doctor_system(asked, console);
  if (asked.compose.is_given() || asked.check_client())
    return fail(Error::bad_input("--compose and --check-client require a description", "name it with --system"),
                console);
  if (asked.heal()) return print_healed(live::heal_leftovers(), console);
  std::vector<Ability> abilities = target_abilities();
  abilities.insert(abilities.end(), {namespaces_ability(), nfqueue_ability(), proxy_ability(), clocks_ability(),
                                     disks_ability(), images_ability(), ssh_ability(), guest_ability(), state_ability(),
                                     children_ability(), memory_ability()});
  return print_abilities(abilities, console);
}

}  // namespace faultline::cli
