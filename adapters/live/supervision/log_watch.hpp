// LogWatch: tells an EventBoard of the log lines that decisions wait for. Any thread.
#pragma once

#include <faultline/live/events.hpp>
#include <faultline/live/log_patterns.hpp>

namespace faultline::live {

class LogWatch {
 public:
  // Lines count from now on. REQUIRES: the patterns on the board pass LogPatterns::check().
  void begin(const std::shared_ptr<EventBoard>& board) {
    const std::lock_guard lock(mutex_);
    board_ = board;
    for (const auto& [decision, trigger] : board->watched()) {
      if (const auto* log = std::get_if<LogTrigger>(&trigger.what))
        waiting_.push_back({decision, log->node, LinePattern(log->pattern), log->nth});
    }
  }

  void read_line(const NodeName& node, std::string_view line) {
    const std::lock_guard lock(mutex_);
    for (Waiting& one : waiting_) {
      if (one.lines_left > 0 && (one.node.empty() || one.node == node) && one.pattern.matches(line) &&
          --one.lines_left == 0)
        board_->happened(one.decision);
    }
  }

 private:
  struct Waiting {
    std::uint64_t decision;
    NodeName node;  // empty: any
    LinePattern pattern;
    std::uint64_t lines_left;
  };

  std::mutex mutex_;  // guards the rest
  std::shared_ptr<EventBoard> board_;
  std::vector<Waiting> waiting_;
};

}  // namespace faultline::live
