// ChildProcess: a command of this machine that keeps running, such as `kubectl attach`, with its input and output as a stream.
//
// One thread, which must outlive it. The destructor ends the command.
#pragma once

#include <filesystem>
#include <memory>
#include <string>
#include <vector>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "history/base/descriptor.hpp"

namespace faultline::live::remote {

class ChildProcess {
 public:
  // With a `log`, both of its outputs are appended to that file instead.
  static Result<std::unique_ptr<ChildProcess>> start(const std::vector<std::string>& command,
                                                     const std::filesystem::path& log = {});
  ~ChildProcess();
  ChildProcess(const ChildProcess&) = delete;
  ChildProcess& operator=(const ChildProcess&) = delete;

  // The errors of these two quote its standard error.
  Result<void> send(std::string_view bytes, Duration limit);
  // Without its newline.
  Result<std::string> read_line(Duration limit);
  // Closes its input, and waits for its end. Returns whether that came in time.
  bool finish(Duration limit);

 private:
  ChildProcess() = default;
  [[nodiscard]] Error failure(const std::string& what) const;

  std::string name_;
  pid_t pid_ = 0;
  Descriptor stream_, errors_;
  std::string received_;
};

}  // namespace faultline::live::remote
