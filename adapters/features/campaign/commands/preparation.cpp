#include "preparation.hpp"

#include <faultline/live/programs.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <ranges>
#include <set>

#include "adapters/cli/run/features.hpp"
#include "adapters/features/simulator/commands/simulated.hpp"
#include "adapters/options/catalogue.hpp"
#include "adapters/options/inheritance.hpp"
#include "adapters/options/password.hpp"
#include "adapters/platform/system.hpp"
#include "adapters/run/run_plan.hpp"
#include "history/base/lower_case.hpp"
#include "history/base/phrases.hpp"

namespace faultline::cli {

using campaign::Matrix;
using campaign::RunSpec;

Result<Request> settings_of(const Matrix& matrix, const RunSpec& run) {
  RunSpec seeded = run;
  seeded.has_fresh_seed = false;  // A configuration needs one, and any will do.
  std::vector<std::string> words = campaign::child_command(matrix, seeded);
  const VerbSpec& verb = *find_verb(words[0]);
  words.erase(words.begin());
  auto asked = Request::parse(verb, words);
  if (asked) asked.value().upgrades_later = run.upgrades_later;
  return asked;
}

Result<std::optional<runner::RunConfig>> possible(const Matrix& matrix, const RunSpec& run, Console& console) {
  auto asked = settings_of(matrix, run);
  if (!asked) return asked.error();
  // Each run is a process, and what it is told can be seen by all.
  if (!kept_password().empty())
    return Error::bad_input("user: a campaign file must not contain a password",
                            "name the user alone, and give password-file, or ETCDCTL_PASSWORD in the environment");
  if (matrix.simulated(run)) {
    auto simulated = sim_run_of(asked.value());
    if (!simulated) return simulated.error();
    simulated.value().seed = run.seed;
    const auto drawn = cli::drawn(simulated.value());
    if (!drawn) return drawn.error();
    return std::optional<runner::RunConfig>();
  }
  const auto config = resolve(asked.value(), console);
  if (!config) return config.error();
  const runner::SystemConfig& system = config.value().system;
  const bool is_usual = system.placement.is_supervised && system.binary.empty();
  const live::TargetFacts& facts = system.row->facts;
  if (const auto found = live::find_daemon(facts); is_usual && !facts.package.empty() && !found)
    return Error::environment(fmt::format("there is no {} in PATH", facts.program), found.error().remedy);
  const auto plan = runner::plan_run(config.value());
  if (!plan) return plan.error();
  return std::optional(config.value());
}

std::optional<TargetError> option_unused_by_all(const Matrix& matrix, const std::vector<ConfiguredRun>& runs) {
  for (const auto& [run, config] : runs) {
    for (const auto& [name, error] : config.unused_options) {
      const auto covers_it = [&](const auto& key) { return key.first == name || key.first == option_of_key(name); };
      const auto is_meant = [&](const auto& key) { return covers_it(key) || option_of_key(key.first) == name; };
      const auto place_for = [&](const RunSpec& one) {
        const auto own = std::ranges::find_if(one.places, is_meant);
        return own != one.places.end() ? own->second : matrix.targets[one.target].place;
      };
      const auto uses_it = [&](const ConfiguredRun& other) {
        return other.first.target == run.target && place_for(other.first) == place_for(run) &&
               std::ranges::any_of(other.first.options, is_meant) &&
               std::ranges::none_of(other.second.unused_options, covers_it);
      };
      if (std::ranges::none_of(runs, uses_it)) return TargetError{run.target, place_for(run), error};
    }
  }
  return std::nullopt;
}

void warn_of_expired_failures(const Matrix& matrix, Console& console) {
  const std::string today = utc_text().substr(0, 10);
  for (const KnownFinding& known : matrix.known) {
    if (known.until >= today) continue;
    console.note(fmt::format("warning: the known failure {} of target {} expired on {}, and counts as a failure again",
                             escape_controls(known.names()), known.scope.target, known.until));
  }
}

Result<void> require_systems(const std::string& path, const Matrix& matrix) {
  const auto names_no_system = [](const campaign::Options& options) {
    const auto is_given = [&options](const char* option) { return options.contains(option); };
    return std::ranges::none_of(std::array{"target", "system", "endpoints", "inventory", "compose"}, is_given);
  };
  std::set<std::size_t> unnamed;
  if (matrix.hunt && names_no_system(matrix.targets[matrix.hunt->target].options)) unnamed.insert(matrix.hunt->target);
  for (const RunSpec& run : matrix.runs) {
    if (!matrix.simulated(run) && names_no_system(run.options)) unnamed.insert(run.target);
  }
  std::vector<std::string> problems;
  for (const std::size_t index : unnamed) {
    const campaign::Subject& target = matrix.targets[index];
    const auto is_meant = [&](const live::TargetFacts& facts) { return lower_case(target.name).contains(facts.name); };
    const auto meant = std::ranges::find_if(target_facts, is_meant);
    problems.push_back(
        fmt::format(R"({}:{}:{}: error: target '{}' names no system; add system = "FILE", or target = "{}")", path,
                    target.place.line, target.place.column, target.name,
                    (meant == target_facts.end() ? target_facts.front() : *meant).name));
  }
  return problems.empty() ? Result<void>() : Error::bad_input(join(problems, "\n"));
}

Result<campaign::Shard> shard_in(const Request& asked) {
  return campaign::shard_of(asked.shard(), [](std::string_view name) {
    const char* text = std::getenv(std::string(name).c_str());
    return text == nullptr ? std::nullopt : std::optional<std::string>(text);
  });
}

}  // namespace faultline::cli
