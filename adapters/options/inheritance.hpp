// Which options the runs of a campaign, hunt or suite inherit, by the roles in the table of options. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace faultline::cli {

// By the name of an option of `run`, or by a dotted key of --set.
using OptionTexts = std::map<std::string, std::string>;

// The option to which a dotted key adds, such as mvcc for mvcc.compaction. Any other name is returned as it is.
std::string_view option_of_key(std::string_view name);

// The runs that a hunt or a suite makes.
enum class ChildRun : std::uint8_t {
  trial,         // It is only configured, without faults, to learn what the system offers.
  sampled,       // It has --preset.
  fixed_faults,  // The hunt names its faults.
  suite,         // It plays tests of the Raft suite, or walks.
  regression     // It repeats a saved finding.
};

// Whether such a run of that workload inherits the option or dotted key, by its role in the table.
bool inherits(ChildRun child, std::string_view workload, std::string_view name);
// Those of the user's options that it inherits.
OptionTexts inherited_options(const OptionTexts& given, ChildRun child, std::string_view workload);
// Whether a campaign decides this option of `run` or `sim` itself, for each run.
bool is_set_by_campaign(std::string_view name);

}  // namespace faultline::cli
