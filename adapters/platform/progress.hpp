// Progress: where long work says what it is doing. The command line's Console is one. Called from the main thread.
#pragma once

#include <string_view>

namespace faultline::inline platform {

class Progress {
 public:
  virtual ~Progress() = default;

  virtual void phase(std::string_view name, std::string_view detail = {}) = 0;
  virtual void progress(std::string_view text) = 0;  // replaced by the next
  virtual void note(std::string_view text) = 0;      // stays unless --quiet: seed and run directory, warnings
  virtual void log(std::string_view text) = 0;       // only with --verbose
  virtual void error(std::string_view text) = 0;     // always
};

}  // namespace faultline::inline platform
