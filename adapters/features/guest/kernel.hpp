// The guest's kernel. It is named by FAULTLINE_KERNEL, or installed with the package faultline-guest, or built once for
// each recipe and kept in the user's cache. Main thread only.
#pragma once

#include <filesystem>
#include <string>

#include <faultline/result.hpp>
#include <faultline/value.hpp>

#include "adapters/platform/launcher.hpp"
#include "adapters/platform/progress.hpp"

namespace faultline::deterministic {

// The launcher installs what the kernel's build needs. It also never chooses a partly optimised program for a guest,
// since only the program that has recorded a run repeats it. The functions below that use a kernel call this first.
inline void ask_launcher_for_guest() { ask_launcher_for("guest"); }

// Whether this machine can run the guest, and has its kernel or can build it.
Result<void> can_be_deterministic();
// Where the kernel is, or will be once it is built.
std::filesystem::path kernel_path();
// A digest of the build script and the patches.
std::string kernel_recipe();
Result<void> build_kernel_once(Progress& console);

// Puts the kernel into a run directory, so that the run replays on a machine without it.
Result<void> keep_kernel_in(const std::filesystem::path& run);
// Makes this process and its children use the kernel of a recorded run, whose verdict has these `versions`. If that
// kernel is gone, the usual one stays. That is an error if it has another recipe.
Result<void> use_kernel_of(const std::filesystem::path& run, const Value& versions, Progress& console);

}  // namespace faultline::deterministic
