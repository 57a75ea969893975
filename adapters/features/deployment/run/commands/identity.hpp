// Proves that the actions of a file will strike the cluster behind the endpoints. Any thread; it blocks.
#pragma once

#include "adapters/features/deployment/members/running_target.hpp"
#include "shell.hpp"

namespace faultline::runner {

Error unhealthy_cluster(const std::string& why);

// As RunningTarget::healthy_members(), if their names and hosts are safe in commands and paths.
Result<std::vector<live::RunningMember>> list_healthy_members(live::RunningTarget& target);

// Runs the file's `identify` for one member, and has the target examine each address that it prints, until one answers.
// The command may keep running, as a tunnel does, and is then ended. Its output passes through `scratch_file`.
Result<void> identify_member(live::RunningTarget& target, const live::RunningMember& member, const std::string& command,
                             const Variables& variables, const std::filesystem::path& scratch_file);

}  // namespace faultline::runner
