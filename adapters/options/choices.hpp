// What options may be, from the tables of targets, workloads, packages, presets and models: as "a|b|c", for OptionSpec::choices.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace faultline::cli {

struct Choices {
  std::string targets, workloads, packages;
};
Choices live_choices();
Choices simulated_choices();

std::string reads_choices();
std::string maelstrom_choices();
std::string fsync_choices();
std::string preset_choices();
std::string avoid_choices();
std::string model_choices();
// Whether --model takes the name: one of model_choices(), another name of one, `auto` or `program`.
bool is_model_name(std::string_view name);
std::string level_choices();
std::string language_choices();

// Whether a run with these values of --nemesis, --preset and --without can have faults of the group. Each may be empty.
bool allows_fault_group(std::string_view group, std::string_view nemesis, std::string_view preset,
                        std::string_view without);

// For help: "raft always, off; redis always, everysec, no", of the targets that have a choice.
std::string fsync_by_target();
// "raft, etcd": those that take --binary and --inventory.
std::string cluster_targets(std::string_view separator);

// Of the targets that this program simulates; the first is the default.
std::vector<std::string>& simulated_names();

}  // namespace faultline::cli
