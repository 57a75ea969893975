#include <faultline/systems/needs.hpp>

#include <fmt/ranges.h>

#include <algorithm>

#include <faultline/live/programs.hpp>

#include "adapters/live/local/spawn.hpp"
#include "globs.hpp"
#include "history/base/phrases.hpp"
#include "pattern.hpp"

namespace faultline::systems {
namespace {

// An ordinary user's PATH has no sbin. The first python3 in PATH is often one that lacks the distribution's modules.
std::vector<std::string> candidates_of(const Need& need) {
  std::vector<std::string> directories = split(live::search_path(), ':'), paths;
  for (const std::string& pattern : need.directories)
    std::ranges::move(matches_of(pattern), std::back_inserter(directories));
  directories.insert(directories.end(), {"/usr/local/sbin", "/usr/sbin", "/usr/bin"});
  for (const std::string& directory : directories) {
    for (const std::string& program : need.programs) {
      const auto found = live::program_in(program, directory);
      std::error_code ignored;
      if (found) paths.push_back(std::filesystem::absolute(*found, ignored));
    }
  }
  for (const std::string& pattern : need.files) std::ranges::move(matches_of(pattern), std::back_inserter(paths));
  return paths;
}

bool has_modules(const std::string& python, const std::vector<std::string>& modules) {
  if (modules.empty()) return true;
  Command command{python, "-c",
                  "import importlib.util, sys; sys.exit(not all(map(importlib.util.find_spec, sys.argv[1:])))"};
  command.insert(command.end(), modules.begin(), modules.end());
  return live::run_checked(command, "", "").ok();
}

// The texts of the commands that run on this machine although the nodes do not.
std::string commands_here(const Description& system, bool starts_nodes) {
  std::vector<Command> commands = system.client.build;
  commands.push_back(system.client.run);
  for (const auto& variable : system.client.environment) commands.push_back({variable.second});
  if (starts_nodes) {
    const NodeDescription& node = system.node;
    std::vector<Probe> probes = system.form;
    probes.insert(probes.end(), {node.ready, node.leader.value_or(Probe()), system.formed.value_or(Probe()),
                                 node.status ? node.status->probe.value_or(Probe()) : Probe()});
    for (const Action& action : system.actions) {
      for (const auto* steps : {&action.run, &action.undo}) probes.insert(probes.end(), steps->begin(), steps->end());
    }
    for (const Probe& probe : probes) commands.push_back(probe.run);
    commands.insert(commands.end(), system.checks.begin(), system.checks.end());
    if (const auto& steps = system.membership)
      commands.insert(commands.end(), {steps->add, steps->remove, steps->promote});
  }
  std::string all;
  for (const Command& command : commands) all += join(command, " ") + " ";
  return all;
}

}  // namespace

Result<std::string> find_need(const Need& need) {
  for (const std::string& path : candidates_of(need)) {
    if (has_modules(path, need.modules)) return path;
  }
  const std::string what = !need.modules.empty() ? fmt::format("the Python module {}", fmt::join(need.modules, " and "))
                           : need.files.empty()  ? fmt::format("the program {}", fmt::join(need.programs, " or "))
                                                 : fmt::format("the file {}", fmt::join(need.files, " or "));
  return Error::environment(what, need.package);
}

Result<Description> with_needs(Description system, NodesAre nodes) {
  const std::vector<std::string> named = placeholders_in(commands_here(system, nodes != NodesAre::running));
  std::vector<std::string> missing, packages;
  for (const Need& need : system.needs) {
    const bool is_named =
        std::ranges::count(named, need.name) + std::ranges::count(named, need.name + ".directory") > 0;
    if (nodes != NodesAre::here && !is_named) continue;
    const auto found = find_need(need);
    if (found) {
      system.paths[need.name] = found.value();
      continue;
    }
    missing.push_back(found.error().message);
    if (std::ranges::count(packages, need.package) == 0) packages.push_back(need.package);
  }
  if (missing.empty()) return system;
  return Error::environment(
      fmt::format("{} needs software that is not installed: {}", system.name, fmt::join(missing, ", ")),
      fmt::format("install {}", fmt::join(packages, ", ")));
}

Texts need_values(const Description& system) {
  Texts values = system.paths;
  for (const auto& [name, path] : system.paths) {
    // The other programs of a package lie beside the real one, not beside a link to it.
    std::error_code error;
    const std::filesystem::path real = path.starts_with('/') ? std::filesystem::weakly_canonical(path, error) : "";
    values[name + ".directory"] = real.empty() ? "/usr/bin" : real.parent_path().string();
  }
  return values;
}

}  // namespace faultline::systems
