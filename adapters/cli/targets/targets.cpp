#include "targets.hpp"

#include <faultline/live/cluster_target.hpp>
#include <faultline/live/programs.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "adapters/options/catalogue.hpp"
#include "adapters/options/choices.hpp"
#include "adapters/options/units.hpp"
#include "described.hpp"
#include "run/features.hpp"
#include "workloads/proposed.hpp"

namespace faultline::cli {
namespace {

std::string target_words(const Settings& settings) {
  return settings.given("endpoints") ? "behind --endpoints" : name_of_target(settings);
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
  std::vector<std::string> known = split(facts.name == maelstrom_row.facts.name ? maelstrom_choices() : "", '|');
  for (const WorkloadInfo& info : workloads()) {
    if (models.empty() || std::find(models.begin(), models.end(), info.model) != models.end())
      known.emplace_back(info.name);
  }
  return check_word(settings, "workload", "workload", known);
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

const live::TargetRow& target_row(const Settings& settings) {
  if (settings.is_described()) return described_row;
  const live::TargetRow& row = row_named(settings.text("target"));
  return settings.given("endpoints") ? reached_as(row) : row;
}

Result<void> settle_target(Settings& settings, const std::optional<Described>& described) {
  if (!described && (settings.given("actions") || !settings.parameters().empty()))
    return Error::bad_input("--actions and parameters apply only to a description or a system of the catalogue",
                            "remove them");
  if (auto settled = described ? settle_described(settings, *described)
                               : call_hooks(&FeatureHooks::settle_target, settings, nullptr);
      !settled)
    return settled;
  const live::TargetRow& row = target_row(settings);
  const bool is_ours = !settings.given("endpoints");
  const auto reads = split(row.facts.reads, '|'), policies = split(is_ours ? row.facts.fsync : "always", '|');
  if (settings.text("reads").empty()) settings.set("reads", reads.front());
  if (auto checked = check_word(settings, "reads", "read path", reads); !checked) return checked;
  if (auto checked = check_word(settings, "fsync", "fsync policy", policies); !checked) return checked;
  if (auto checked = check_workload(settings, row.facts); !checked) return checked;
  if (auto checked = settle_binaries(settings); !checked) return checked;
  return is_ours && row.facts.is_one_server ? settle_one_server(settings) : Result<void>();
}

}  // namespace faultline::cli
