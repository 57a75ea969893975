// Absolute paths of files in the checkout and in the build directory of the running test.
#pragma once

#include <string>

namespace faultline {

std::string source_path(const std::string& relative);
std::string built_path(const std::string& relative);

}  // namespace faultline
