// Console: where words go. Results on stdout, progress, logs and warnings on stderr, as text or as one JSON object a
// line.
//
// On a terminal progress is one line, redrawn at most ten times a second and erased at the end; otherwise a plain line
// every ten seconds and at each change of phase. On a terminal, long lines break between words. One Console per process,
// used from the main thread.
#pragma once

#include <cstdio>
#include <string>
#include <string_view>

#include <faultline/report.hpp>

#include "adapters/options/request.hpp"
#include "adapters/platform/progress.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::cli {

class Console final : public Progress {
 public:
  explicit Console(const Request& asked);
  ~Console() override;
  Console(const Console&) = delete;
  Console& operator=(const Console&) = delete;

  void phase(std::string_view name, std::string_view detail = {}) override;
  void progress(std::string_view text) override;
  void note(std::string_view text) override;
  void log(std::string_view text) override;
  void error(std::string_view text) override;
  void result(std::string_view text);  // stdout, unless a file of the command goes there
  // Lines that a continuous integration reads on stderr: at most ten in this process, for it takes no more of a step.
  void annotations(std::string_view lines);
  // Appends to the file that GITHUB_STEP_SUMMARY names, if it does. Processes that this one starts do not.
  void summary(std::string_view markdown);

  [[nodiscard]] bool wants_summary() const { return !summary_file_.empty(); }
  [[nodiscard]] bool json() const { return json_; }
  [[nodiscard]] TerminalStyle style() const { return style_; }

 private:
  static std::string take_summary_file();
  void erase_line();
  void event(std::string_view kind, std::string_view text);

  bool json_, events_, quiet_, verbose_, terminal_;
  std::FILE* results_;
  TerminalStyle style_;
  Stopwatch watch_;
  Duration last_drawn_ = -std::chrono::hours(1);
  std::string phase_;
  bool line_drawn_ = false;
  int annotated_ = 0;
  std::string summary_file_ = take_summary_file();
};

}  // namespace faultline::cli
