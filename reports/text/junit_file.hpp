// The JUnit file of a run, a suite or a campaign. All texts are escaped here. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace faultline::reports {

struct JunitResult {
  enum class Kind : std::uint8_t { passed, failure, error, skipped };

  Kind kind = Kind::passed;
  std::string type = {}, message = {};
  std::string text = {};  // It may have several lines.
};

struct JunitCase {
  std::string group, name;
  JunitResult result;
  double seconds = 0;
};

using JunitProperties = std::vector<std::pair<std::string, std::string>>;

std::string junit_file(const std::string& name, const JunitProperties& properties, const std::vector<JunitCase>& cases,
                       double seconds);

}  // namespace faultline::reports
