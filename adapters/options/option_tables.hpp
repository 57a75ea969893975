// The options of each subcommand. Private to options.cpp, which has the subcommands themselves.
#pragma once

#include <vector>

#include "options.hpp"

namespace faultline::cli::option_tables {

std::vector<OptionSpec> run_options();
std::vector<OptionSpec> suite_options();
std::vector<OptionSpec> campaign_options();
std::vector<OptionSpec> check_options();
std::vector<OptionSpec> init_options();
std::vector<OptionSpec> doctor_options();
std::vector<OptionSpec> hunt_options();
std::vector<OptionSpec> sim_options();
std::vector<OptionSpec> maelstrom_options();
std::vector<OptionSpec> replay_options();
std::vector<OptionSpec> shrink_options();
std::vector<OptionSpec> bundle_options();
std::vector<OptionSpec> serve_options();
std::vector<OptionSpec> report_options();
std::vector<OptionSpec> merge_options();
std::vector<OptionSpec> verify_options();
// Those that every subcommand takes.
std::vector<OptionSpec> output_options();

}  // namespace faultline::cli::option_tables
