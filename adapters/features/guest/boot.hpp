// One boot of the guest, seen from the host.
#pragma once

#include "guest.hpp"

namespace faultline::deterministic {

inline constexpr const char* kernel_log = "kernel.log";

// Whether programs in the guest see a fixed processor instead of this machine's.
bool fixes_cpuid();

// Runs this program with `arguments` in a guest, to its end. `directory` is absolute and has an `io`; see layout.hpp.
Result<void> boot(const std::filesystem::path& directory, const GuestRun& run,
                  const std::vector<std::string>& arguments, Progress& console);

}  // namespace faultline::deterministic
