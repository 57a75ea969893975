// The verbs. Each takes its validated request and returns the exit code; words go through the Console.
#pragma once

#include <faultline/report.hpp>
#include <faultline/schedule.hpp>

#include <filesystem>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "adapters/options/request.hpp"
#include "adapters/run/results/run_directory.hpp"
#include "console.hpp"

namespace faultline::cli {

using runner::RunDirectory;

inline constexpr int invalid_exit = 1, unknown_exit = 2, harness_exit = 3, usage_exit = 64, interrupted_exit = 130;

// By verb.
using Commands = std::map<std::string_view, std::function<int(const Request&, Console&)>>;

struct Supplies;  // adapters/configure/supplies.hpp

// All that the core knows of a feature. Each folder below adapters/features exports one, and main() lists them.
struct Feature {
  std::string_view name;
  // One that the core or an earlier feature has already replaces that, and may call it.
  Commands commands = {};
  std::shared_ptr<const Supplies> supplies = {};  // to the configuration of a run
  // Called before the command line is read. It returns an exit code if the process was started for the feature alone.
  std::function<std::optional<int>(int argc, char** argv)> start = {};
};

// Returns the exit code.
int run_program(int argc, char** argv, const Commands& commands);

// A footer for the printed result of a run. nullopt suppresses the result, because another attempt follows.
using Afterword = std::function<std::optional<std::string>(const ReportInput&)>;
// `schedule` takes the place of --schedule.
int run_and_print(Request asked, Console& console, const Schedule* schedule, const Afterword& afterword = {});
int run_command(const Request& asked, Console& console);
int check_command(const Request& asked, Console& console);
int verify_command(const Request& asked, Console& console);

// Prints an error as text on stderr, or under --json as {"schema":1,"error":…} on stdout; returns its exit code.
int fail(const Error& error, Console& console);
std::string error_json(const Error& error, const std::string& source);

}  // namespace faultline::cli
