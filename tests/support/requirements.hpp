// Requirements of tests that need root, a server or a kernel feature. A test whose requirement is not met is reported as
// skipped, with the reason. tests/tiers/tiers.toml lists the skips that CI accepts.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <string>

#include <faultline/result.hpp>

// Skips the test unless the Result is ok. Use it in a test body or in SetUp(): it returns from the enclosing function.
#define FL_SKIP_UNLESS(requirement)                                   \
  do {                                                                \
    if (const auto& requirement_ = (requirement); !requirement_.ok()) \
      GTEST_SKIP() << requirement_.error().to_string();               \
  } while (false)

namespace faultline {

inline Result<void> running_as_root() {
  if (::geteuid() == 0) return {};
  return Error::environment("this test needs root");
}

// `package` is the Debian package that provides the program.
inline Result<void> program_installed(const std::string& path, const std::string& package) {
  if (::access(path.c_str(), X_OK) == 0) return {};
  return Error::environment(path + " is not installed", "apt install " + package);
}

inline Result<void> etcd_installed() { return program_installed("/usr/bin/etcd", "etcd-server"); }

}  // namespace faultline
