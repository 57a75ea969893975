// LogScanner: follows the text of one node's log, finds its fatal lines and remembers its last words. One thread.
//
// Memory is bounded whatever the log holds. The lines that it keeps have the declared secrets masked.
#pragma once

#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <faultline/live/log_patterns.hpp>
#include <faultline/time.hpp>

#include "history/notes/node_cause.hpp"

namespace faultline::live {

// One line of a log, and those around it.
struct LogExcerpt {
  std::string line;
  std::vector<std::string> lines;
  Instant arrived = no_time;
  CrashEvidence evidence = {};  // a longer excerpt, which only take_fatal() fills in
};

// The first 4 KiB of each line that is not blank, without colours, and with spaces for tabs.
std::vector<std::string> plain_lines(std::string_view text);

class LogScanner {
 public:
  using OnLine = std::function<void(std::string_view)>;

  // `on_line` sees the first 4 KiB of every line that is not blank.
  explicit LogScanner(LogPatterns patterns, OnLine on_line = {})
      : patterns_(std::move(patterns)), on_line_(std::move(on_line)) {}

  // REQUIRES: `text` ends with a whole line.
  void add(std::string_view text, Instant now);
  // The daemon starts again: what it wrote until now is not its last words.
  void restart();

  // The fatal lines that had arrived by then and were not taken yet.
  std::vector<LogExcerpt> take_fatal(Instant until);
  // Since the last start.
  [[nodiscard]] const std::optional<LogExcerpt>& last_fatal() const { return last_fatal_; }
  // The last fatal line; else, within the end of the log, the last cause of a Java exception, the last line that reads
  // like an error, or the very last.
  [[nodiscard]] LogExcerpt last_words() const;
  // The lines that may explain the end of a daemon that was last seen running at that time.
  [[nodiscard]] CrashEvidence exit_evidence(Instant seen_running) const;

 private:
  // Consecutive lines, enough for a long stack trace, each with its time of arrival.
  struct Window {
    std::deque<std::pair<Instant, std::string>> lines;
    std::optional<std::size_t> fatal_line;

    [[nodiscard]] CrashEvidence evidence(Instant seen_running) const;
  };

  void add_line(std::string line, Instant now);
  void add_to_windows(const std::string& line, Instant now, bool is_fatal);

  LogPatterns patterns_;
  OnLine on_line_;
  std::deque<std::string> recent_;
  std::vector<LogExcerpt> pending_;
  std::optional<LogExcerpt> last_fatal_;
  Window tail_, around_last_fatal_;
  std::deque<Window> around_pending_;  // one for each of pending_
  std::size_t reported_ = 0;           // since the last start
};

}  // namespace faultline::live
