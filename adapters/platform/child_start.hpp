// Starts a program as a child process. It needs only POSIX, but only Linux can end a child together with its parent. Any
// thread.
#pragma once

#include <faultline/result.hpp>

#include <sys/types.h>

#include <filesystem>
#include <string>
#include <vector>

#include "history/base/descriptor.hpp"

namespace faultline::inline platform {

struct ChildCommand {
  std::string program;
  std::vector<std::string> words;  // behind the program's name
  std::string path_first;          // searched before PATH; empty: nothing
  std::filesystem::path out, err;  // files for stdout and stderr; only Child::start() opens them
  bool ends_at_once = false;       // SIGKILL instead of SIGTERM when this process dies
  bool inherits_descriptors = true;
  bool outlives_parent = false;             // it gets no signal when the starting thread ends
  std::vector<std::string> variables = {};  // NAME=value, in addition to those of this process
  std::filesystem::path directory = {};     // empty: that of this process
  bool has_own_group = true;                // Ctrl-C then does not reach it, and it can be killed with its descendants.
  bool must_execute = false;                // Otherwise, a program that cannot be executed exits with 127.
};

struct Pipe {
  Descriptor reading, writing;

  // Neither end is inherited by a program. Both are empty if that fails.
  static Pipe open();
};

// The descriptors that become its standard streams.
struct ChildStreams {
  int input = 0, output = 1, errors = 2;
};

// The caller must reap the child. The error's message is only the system's reason.
Result<pid_t> start_child(const ChildCommand& command, ChildStreams streams);

}  // namespace faultline::inline platform
