// The stacks of a JVM's virtual threads, which its response to SIGQUIT leaves out. Any thread; bounded.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include <faultline/result.hpp>

namespace faultline::live {

// Asks by jcmd. The JVM writes its answer into `directory`, from where it is removed again. A JVM before Java 21 has no
// such threads, and gives an error.
Result<std::vector<std::string>> dump_virtual_threads(pid_t jvm, const std::filesystem::path& directory,
                                                      const std::function<bool()>& is_stopping);

}  // namespace faultline::live
