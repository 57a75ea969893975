// The launcher, ./faultline, builds the smallest program that can run a subcommand. Only that program can tell whether
// the command needs more. It then becomes the launcher again, which provides the feature and repeats the command.
//
// Main thread only.
#pragma once

#include <string_view>

namespace faultline::inline platform {

// Called once, by main. Child processes do not inherit the launcher.
void remember_launcher(int argc, char** argv);
// Returns only if no launcher has started this program, or if that has been asked for this feature already.
// REQUIRES: the command has had no side effect yet.
void ask_launcher_for(std::string_view feature);

}  // namespace faultline::inline platform
