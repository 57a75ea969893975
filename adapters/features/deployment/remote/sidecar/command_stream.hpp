// CommandStream: a command of this machine that keeps running, such as `kubectl attach`, with its input and output as a stream.
//
// One thread, which must outlive it. The destructor ends the command.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "adapters/platform/child.hpp"

namespace faultline::live::remote {

class CommandStream {
 public:
  // With a `log`, both of its outputs are appended to that file instead.
  static Result<CommandStream> start(const std::vector<std::string>& command, const std::filesystem::path& log = {});

  // The errors of these two quote its standard error.
  Result<void> send(std::string_view bytes, Duration limit);
  // Without its newline.
  Result<std::string> read_line(Duration limit);
  // Closes its input, and waits for its end.
  void finish(Duration limit);

 private:
  [[nodiscard]] Error failure(const std::string& what) const;

  std::string name_;
  Child child_;
  Descriptor stream_, errors_;
  std::string received_;
};

}  // namespace faultline::live::remote
