// The verbs. Each takes its validated settings and returns the exit code; words go through the Console.
#pragma once

#include <faultline/report.hpp>
#include <faultline/schedule.hpp>

#include <filesystem>
#include <functional>
#include <map>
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
// All of main(): the exit code.
int run_program(int argc, char** argv, const Commands& commands);

int run_command(Settings settings, Console& console);
// A footer for the printed result of a run. nullopt suppresses the result, because another attempt follows.
using Afterword = std::function<std::optional<std::string>(const ReportInput&)>;
// The same with these faults instead of drawn ones.
int run_schedule(Settings settings, const Schedule& schedule, Console& console, const Afterword& afterword = {});
int sim_command(const Settings& settings, Console& console);
int replay_command(const Settings& settings, Console& console);
int check_command(const Settings& settings, Console& console);
// `of_live_faults` does --faults of a live run.
int shrink_command(const Settings& settings, Console& console, const std::function<int()>& of_live_faults);
int shrink_simulation(const std::filesystem::path& scenario, const Settings& settings, Console& console);
// The schedule of a live run, by running it again with fewer faults.
int shrink_live(const Settings& settings, Console& console);
int verify_command(const Settings& settings, Console& console);
int report_command(const Settings& settings, Console& console);
int serve_command(const Settings& settings, Console& console);
int campaign_command(const Settings& settings, Console& console);
int hunt_command(const Settings& settings, Console& console);
int suite_command(const Settings& settings, Console& console);
int bundle_command(const Settings& settings, Console& console);
int merge_command(const Settings& settings, Console& console);
int doctor_command(const Settings& settings, Console& console);
int uninstall_command(const Settings& settings, Console& console);
int doctor_system(const Settings& settings, Console& console);
int targets_command(const Settings& settings, Console& console);
int init_command(const Settings& settings, Console& console);
int reference_command(const Settings& settings, Console& console);

// Prints an error as text on stderr, or under --json as {"schema":1,"error":…} on stdout; returns its exit code.
int fail(const Error& error, Console& console);
std::string error_json(const Error& error, const std::string& source);

// As run_command().
int run_and_tell(Settings settings, Console& console, const Afterword& afterword);

}  // namespace faultline::cli
