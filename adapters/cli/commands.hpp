// The verbs. Each takes its validated settings and returns the exit code; words go through the Console.
#pragma once

#include <faultline/report.hpp>
#include <faultline/schedule.hpp>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "adapters/options/settings.hpp"
#include "adapters/run/results/run_directory.hpp"
#include "console.hpp"

namespace faultline::cli {

using runner::RunDirectory;

inline constexpr int invalid_exit = 1, unknown_exit = 2, harness_exit = 3, usage_exit = 64, interrupted_exit = 130;

// By verb.
using Commands = std::map<std::string_view, std::function<int(const Settings&, Console&)>>;

struct FeatureHooks;  // run/feature_hooks.hpp

// All that the core knows of a feature. Each folder below adapters/features exports one, and main() lists them.
struct Feature {
  std::string_view name;
  // One that the core or an earlier feature has already replaces that, and may call it.
  Commands commands = {};
  std::shared_ptr<const FeatureHooks> hooks = {};  // into the configuration of a run
  // Called before the command line is read. It returns an exit code if the process was started for the feature alone.
  std::function<std::optional<int>(int argc, char** argv)> start = {};
};

// Returns the exit code.
int run_program(int argc, char** argv, const Commands& commands);

int run_command(Settings settings, Console& console);
// A footer for the printed result of a run. nullopt suppresses the result, because another attempt follows.
using Afterword = std::function<std::optional<std::string>(const ReportInput&)>;
// The same with these faults instead of drawn ones.
int run_schedule(Settings settings, const Schedule& schedule, Console& console, const Afterword& afterword = {});
int check_command(const Settings& settings, Console& console);
int verify_command(const Settings& settings, Console& console);

// Prints an error as text on stderr, or under --json as {"schema":1,"error":…} on stdout; returns its exit code.
int fail(const Error& error, Console& console);
std::string error_json(const Error& error, const std::string& source);

// As run_command().
int run_and_tell(Settings settings, Console& console, const Afterword& afterword);

}  // namespace faultline::cli
