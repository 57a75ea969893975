#include <faultline/result.hpp>

namespace faultline {

Error Error::at_line(std::uint32_t line, std::string problem, std::string remedy) {
  std::string message = "line " + std::to_string(line) + ": " + problem;
  return {ErrorKind::bad_input, std::move(message), std::move(remedy), line, std::move(problem)};
}

}  // namespace faultline
