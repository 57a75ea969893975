#include "paths.hpp"

namespace faultline {

std::string source_path(const std::string& relative) { return FL_SOURCE_DIR "/" + relative; }
std::string built_path(const std::string& relative) { return FL_BINARY_DIR "/" + relative; }

}  // namespace faultline
