// TimedChild: a child process with a time limit, whose output goes to two files in a directory. One thread.
#pragma once

#include "adapters/platform/child.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::campaign {

// At the limit a child is asked to end. It is asked again after `patience`, which makes a run skip its check, and is killed
// after half as long again.
struct ChildLimit {
  Duration time;
  Duration patience = std::chrono::seconds(20);
};

class TimedChild {
 public:
  // `command` needs no files: they are printed.json and said.txt in `directory`.
  static Result<TimedChild> start(ChildCommand command, const std::filesystem::path& directory, ChildLimit limit);

  // Whether a child that was started with this directory is still alive, also one of another process.
  static bool is_writing_to(const std::filesystem::path& directory);

  // Past the limit the child is asked to end, and then killed. Does not wait.
  std::optional<ChildEnd> poll();
  // Asks it to end.
  void stop() const;

  [[nodiscard]] const Child& child() const { return child_; }
  [[nodiscard]] Duration elapsed() const { return watch_.elapsed(); }
  [[nodiscard]] bool was_late() const { return warnings_ > 0; }
  [[nodiscard]] std::string printed() const;
  [[nodiscard]] std::string errors() const;

 private:
  TimedChild(Child child, std::filesystem::path directory, ChildLimit limit, bool ends_at_once)
      : child_(std::move(child)), directory_(std::move(directory)), limit_(limit), ends_at_once_(ends_at_once) {}

  Child child_;
  std::filesystem::path directory_;
  ChildLimit limit_;
  bool ends_at_once_;
  Stopwatch watch_;
  std::size_t warnings_ = 0;  // signals sent since the limit
};

// Since 1970.
std::uint64_t now_ms();

}  // namespace faultline::campaign
