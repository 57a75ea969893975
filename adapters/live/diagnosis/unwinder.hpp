// Native stacks, from elfutils' eu-stack or else from gdb. Frames have the format of gdb. Any thread; bounded.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include <faultline/result.hpp>

namespace faultline::live {

// The error says what to install.
Result<void> has_unwinder();
// The stack of the thread that crashed.
Result<std::vector<std::string>> unwind_core(const std::filesystem::path& core);
// The stacks of all threads. The process is stopped meanwhile.
Result<std::vector<std::string>> unwind_process(pid_t pid, const std::function<bool()>& is_stopping);

}  // namespace faultline::live
