// faultline-check: the verbs that need no cluster and no simulator. The launcher builds no more than this for them.
//
// It starts quickly, so it is also what is installed as `faultline`. For the other verbs it then becomes faultline-full.
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>

#include "commands.hpp"

int main(int argc, char** argv) {
  using namespace faultline::cli;
  const Commands commands{{"check", check_command}, {"verify", verify_command}};
  if (argc > 1 && !commands.contains(argv[1])) {
    std::error_code ignored;
    const auto full = std::filesystem::read_symlink("/proc/self/exe", ignored).replace_filename("faultline-full");
    if (full.is_absolute() && ::execv(full.c_str(), argv) != 0 && errno != ENOENT) {
      std::fprintf(stderr, "faultline: error: cannot start %s: %s\n", full.c_str(), std::strerror(errno));
      return harness_exit;
    }
  }
  return run_program(argc, argv, commands);
}
