#include "targets.hpp"

#include <faultline/live/cluster_target.hpp>
#include <faultline/live/programs.hpp>
#include <faultline/live/remote.hpp>
#include <faultline/systems/target.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "adapters/features/deployment/options/access.hpp"
#include "adapters/features/maelstrom/maelstrom_options.hpp"
#include "adapters/options/catalogue.hpp"
#include "adapters/options/choices.hpp"
#include "adapters/options/units.hpp"
#include "described.hpp"
#include "workloads/proposed.hpp"

namespace faultline::cli {
namespace {

std::string target_words(const Settings& settings) {
  return settings.given("endpoints") ? "behind --endpoints" : name_of_target(settings);
}

// The number of nodes, and where the file lies whatever directory a replay starts in.
Result<void> settle_inventory(Settings& settings) {
  if (!settings.given("inventory") || settings.given("endpoints")) return {};
  if (target_row(settings).facts.is_one_server) {
    return Error::bad_input(fmt::format("--target {} cannot be used with --inventory: it is one server on this machine",
                                        target_words(settings)),
                            "use " + cluster_targets(" or "));
  }
  const auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory) return inventory.error();
  const std::size_t known = inventory.value().nodes.size();
  if (!settings.given("nodes")) settings.set("nodes", std::to_string(known));
  std::error_code ignored;
  settings.set("inventory", std::filesystem::absolute(settings.text("inventory"), ignored).string());
  if (settings.number("nodes") > 0 && settings.number("nodes") <= known) return {};
  return Error::bad_input(
      fmt::format("--nodes {}: {} has {} nodes", settings.number("nodes"), settings.text("inventory"), known),
      "lower --nodes, or add nodes to the inventory");
}

// Daemons that faultline starts by itself have neither.
Result<void> check_tls_and_user(const Settings& settings, const live::TargetRow& row) {
  live::EndpointsOptions access = endpoints_options(settings, row.facts);
  if (!access.certificates.are_named() && access.user.empty()) return {};
  auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory || inventory.value().targets[settings.text("target")].start.empty())
    return Error::bad_input("certificates and users apply only to a daemon that your own command starts",
                            "add `start` to the inventory, or remove them");
  access.urls = {"node:1"};
  const auto usable = row.reach(std::move(access));  // reads the files, and asks nobody
  return usable ? Result<void>() : usable.error();
}

// One of those the target has.
Result<void> check_word(const Settings& settings, OptionName option, std::string_view what,
                        const std::vector<std::string>& known) {
  const std::string word = settings.text(option);
  if (std::find(known.begin(), known.end(), word) != known.end()) return {};
  return Error::bad_input(
      fmt::format("--{} {}: the target {} has no such {}", option, word, target_words(settings), what),
      "it has: " + join(known, ", "));
}

Result<void> check_workload(const Settings& settings, const live::TargetFacts& facts) {
  if (settings.given("model-program") && settings.text("workload") == program_workload.name) return {};
  const auto models = split(facts.models, '|');
  std::vector<std::string> known = split(tests_maelstrom_nodes(settings) ? maelstrom_choices() : "", '|');
  for (const WorkloadInfo& info : workloads()) {
    if (models.empty() || std::find(models.begin(), models.end(), info.model) != models.end())
      known.emplace_back(info.name);
  }
  return check_word(settings, "workload", "workload", known);
}

// A cluster with other clients.
Result<void> settle_endpoints(Settings& settings, const live::TargetRow& row) {
  if (!settings.given("rate")) settings.set("rate", "50/s");
  if (settings.is_described()) return {};
  if (row.reach == nullptr)
    return Error::bad_input(fmt::format("--target {} cannot be used with --endpoints", row.facts.name),
                            "let faultline start it");
  const auto usable = row.reach(endpoints_options(settings, row.facts));
  return usable ? Result<void>() : usable.error();
}

Result<void> settle_one_server(Settings& settings) {
  if (!settings.given("nodes")) settings.set("nodes", "1");
  if (!settings.given("nemesis")) settings.set("nemesis", "kill,pause");
  if (settings.number("nodes") == 1) return {};
  return Error::bad_input(
      fmt::format("--nodes {}: the target {} is one server", settings.number("nodes"), target_words(settings)),
      "remove --nodes");
}

const live::TargetRow& row_named(std::string_view name) {
  const auto found = std::find_if(target_rows.begin(), target_rows.end(),
                                  [&](const live::TargetRow& row) { return row.facts.name == name; });
  FL_ASSERT(found != target_rows.end());
  return *found;
}

// The whole path of a program in PATH or in the working directory; empty: there is none.
std::string whole_path_of(const std::string& name) {
  std::error_code ignored;
  auto found = live::program_in(name);
  if (!found) found = live::program_in(std::filesystem::absolute(name, ignored));
  if (!found)
    found = live::program_in(name, std::filesystem::read_symlink("/proc/self/exe", ignored).parent_path().string());
  return found ? std::filesystem::absolute(*found, ignored).string() : "";
}

bool asks_for(const Settings& settings, std::string_view package) {
  const auto faults = settings.list("nemesis");
  return std::find(faults.begin(), faults.end(), package) != faults.end();
}

// The programs of a run: the daemon, and what an upgrade goes on to.
Result<void> settle_binaries(Settings& settings) {
  if (settings.is_described()) return {};
  const bool named = settings.given("binary") || settings.given("upgrade-to");
  if (named && (settings.given("endpoints") || target_row(settings).facts.is_one_server)) {
    return Error::bad_input(
        "--binary and --upgrade-to apply only to daemons of " + cluster_targets(" or ") + " that faultline starts",
        "remove them");
  }
  if (settings.given("binary") && settings.given("inventory")) {
    return Error::bad_input("--binary applies only to daemons on this machine",
                            "name the program in the inventory: `binary`, or `upload`");
  }
  // Nodes start somewhere else, and so may a replay.
  for (const std::string_view option : option_names("binary", "upgrade-to")) {
    if (!settings.given(option)) continue;
    std::vector<std::string> programs = settings.list(option);
    for (std::string& program : programs) {
      const std::string found = settings.given("inventory") ? program : whole_path_of(program);
      if (found.empty()) {
        return Error::bad_input(fmt::format("--{} {}: there is no such program", option, program),
                                "give its path, or a name that is found in the PATH");
      }
      program = found;
    }
    settings.set(option, join(programs, ","));
  }
  if (!asks_for(settings, "upgrade") || settings.given("upgrade-to")) return {};
  return Error::bad_input("--nemesis upgrade needs another version of the daemon",
                          "name it with --upgrade-to, or use --nemesis rolling");
}

}  // namespace

const live::TargetRow& reached_as(const live::TargetRow& row) {
  return row.facts.speaks_as.empty() ? row : row_named(row.facts.speaks_as);
}

void choose_target_of_inventory(Settings& settings) {
  if (!settings.given("inventory") || settings.given("target") || settings.is_described()) return;
  // The error is reported once the other options are settled.
  const auto inventory = live::remote::read_inventory(settings.text("inventory"));
  if (!inventory) return;
  const auto has_table = [&](const live::TargetRow& row) {
    return inventory.value().targets.contains(std::string(row.facts.name));
  };
  if (const auto* const row = std::ranges::find_if(target_rows, has_table); row != target_rows.end())
    settings.set("target", std::string(row->facts.name));
}

const live::TargetRow& target_row(const Settings& settings) {
  if (settings.is_described()) return systems::row;
  const live::TargetRow& row = row_named(settings.text("target"));
  return settings.given("endpoints") ? reached_as(row) : row;
}

Nodes known_nodes(const Settings& settings) {
  const auto described = described_by(settings);
  if (!described || settings.given("inventory") || settings.given("endpoints")) return {};
  Nodes nodes;
  if (described.value() && described.value()->containers) {
    for (const auto& node : described.value()->containers->nodes) nodes.push_back(node.name);
    return nodes;
  }
  const bool has_size = described.value() && !described.value()->system.sizes.empty() && !settings.given("nodes");
  const std::uint64_t count = has_size ? described.value()->system.sizes.front() : settings.number("nodes");
  if (tests_maelstrom_nodes(settings)) {
    const auto options = maelstrom::read_options(settings.list("maelstrom"));
    return options ? options.value().node_names(count) : Nodes();
  }
  for (std::uint64_t n = 1; n <= count; ++n) nodes.push_back(fmt::format("n{}", n));
  return nodes;
}

Result<void> settle_target(Settings& settings, const std::optional<Described>& described) {
  if (!described && (settings.given("actions") || !settings.parameters().empty()))
    return Error::bad_input("--actions and parameters apply only to a description or a system of the catalogue",
                            "remove them");
  if (auto settled = settle_maelstrom(settings); !settled) return settled;
  if (described) {
    if (auto settled = settle_described(settings, *described); !settled) return settled;
  }
  const live::TargetRow& row = target_row(settings);
  const bool is_ours = !settings.given("endpoints");
  if (auto settled = settle_inventory(settings); !settled) return settled;
  if (auto fitting = described ? check_size(settings, described->system) : Result<void>(); !fitting) return fitting;
  if (auto settled = settle_access(settings, reached_as(row).facts); !settled) return settled;
  if (described && !is_ours) {
    if (auto accepted = systems::check_access(described->system, endpoints_options(settings, row.facts)); !accepted)
      return accepted;
  }
  if (auto usable = is_ours ? check_tls_and_user(settings, reached_as(row)) : Result<void>(); !usable) return usable;
  if (!is_ours) {
    if (auto settled = settle_endpoints(settings, row); !settled) return settled;
  }
  const auto reads = split(row.facts.reads, '|'), policies = split(is_ours ? row.facts.fsync : "always", '|');
  if (settings.text("reads").empty()) settings.set("reads", reads.front());
  if (auto checked = check_word(settings, "reads", "read path", reads); !checked) return checked;
  if (auto checked = check_word(settings, "fsync", "fsync policy", policies); !checked) return checked;
  if (auto checked = check_workload(settings, row.facts); !checked) return checked;
  if (auto checked = settle_binaries(settings); !checked) return checked;
  return is_ours && row.facts.is_one_server ? settle_one_server(settings) : Result<void>();
}

}  // namespace faultline::cli
