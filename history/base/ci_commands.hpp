// Output that the runner of a CI job does not take for its commands. Not installed.
#pragma once

#include <string>
#include <string_view>

namespace faultline {

// The runners of GitHub Actions and Azure Pipelines obey "##[" and "##vso[" anywhere in a line of a job's output. The
// escape is that of JSON, so that a JSON result keeps its value.
std::string without_inline_ci_commands(std::string_view text);

// GitHub's also obeys a line that begins with "::", even behind the spaces that indent a quoted log.
std::string without_ci_commands(std::string_view text);

}  // namespace faultline
