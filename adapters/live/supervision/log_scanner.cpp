#include "log_scanner.hpp"

#include <algorithm>
#include <cstring>

#include <faultline/text.hpp>

#include "secrets/secrets.hpp"

namespace faultline::live {
namespace {

constexpr std::size_t longest_line = 4096, longest_quote = 500;
constexpr std::size_t lines_before = 4, excerpt_lines = 20;
constexpr std::size_t window_lines_before = 150, window_lines = 1200;  // a JVM prints up to 1,024 frames
constexpr std::size_t most_fatal_lines = 20;                           // of one start

// Without colours, and with spaces for tabs, which indent stack traces.
std::string plain_line(std::string_view line) {
  std::string plain(line.substr(0, longest_line));
  // Most lines are plain already, and the loop below cannot keep up with a busy log in the quick build.
  if (std::strcspn(plain.c_str(), "\x1b\t\r") == plain.size()) return plain;
  plain.clear();
  for (std::size_t at = 0; at < std::min(line.size(), longest_line); ++at) {
    if (line.substr(at).starts_with("\x1b[")) {
      at = std::min(line.find_first_not_of("0123456789;", at + 2), line.size());
    } else if (line[at] == '\t') {
      plain += "    ";
    } else if (line[at] != '\r' && line[at] != '\0') {
      plain += line[at];
    }
  }
  return plain;
}

}  // namespace

std::vector<std::string> plain_lines(std::string_view text) {
  std::vector<std::string> lines;
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string line = plain_line(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.find_first_not_of(' ') != std::string::npos) lines.push_back(std::move(line));
  }
  return lines;
}

void LogScanner::add(std::string_view text, Instant now) {
  for (std::string& line : plain_lines(text)) add_line(std::move(line), now);
}

void LogScanner::add_to_windows(const std::string& line, Instant now, bool is_fatal) {
  const auto extend = [&](Window& window) {
    if (window.fatal_line && window.lines.size() < window_lines) window.lines.emplace_back(now, line);
  };
  std::ranges::for_each(around_pending_, extend);
  extend(around_last_fatal_);
  tail_.lines.emplace_back(now, line);
  if (tail_.lines.size() > window_lines) tail_.lines.pop_front();
  if (!is_fatal) return;
  auto& lines = around_last_fatal_.lines;
  // A window that still ends where the log does is reused, so that a flood of fatal lines costs no copies.
  if (lines.empty() || lines.size() == window_lines) lines = tail_.lines;
  while (lines.size() > window_lines_before + 1) lines.pop_front();
  around_last_fatal_.fatal_line = lines.size() - 1;
}

CrashEvidence LogScanner::Window::evidence(Instant seen_running) const {
  constexpr Duration time_to_exit = std::chrono::seconds(2);
  CrashEvidence evidence{.fatal_line = fatal_line};
  for (const auto& [arrived, line] : lines) {
    evidence.log.push_back(line);
    if (arrived + time_to_exit < seen_running) ++evidence.old_lines;
  }
  return evidence;
}

CrashEvidence LogScanner::exit_evidence(Instant seen_running) const {
  CrashEvidence at_fatal = around_last_fatal_.evidence(seen_running);
  if (!at_fatal.fatal_line) return tail_.evidence(seen_running);
  const bool is_long_past = at_fatal.log.size() == window_lines && *at_fatal.fatal_line < at_fatal.old_lines;
  return is_long_past ? tail_.evidence(seen_running) : at_fatal;
}

void LogScanner::add_line(std::string line, Instant now) {
  if (on_line_) on_line_(line);
  const bool is_fatal = patterns_.is_fatal(line);
  // Patterns have seen the line as it is, because a password may be one of their words.
  line = mask_secrets(std::move(line));
  add_to_windows(line, now, is_fatal);
  line = clip(line, longest_quote);
  const auto extend = [&line](LogExcerpt& excerpt) {
    if (excerpt.lines.size() < excerpt_lines) excerpt.lines.push_back(line);
  };
  std::ranges::for_each(pending_, extend);
  if (last_fatal_) extend(*last_fatal_);
  recent_.push_back(line);
  if (recent_.size() > excerpt_lines) recent_.pop_front();
  if (!is_fatal) return;
  const auto context = static_cast<std::ptrdiff_t>(std::min(recent_.size(), lines_before + 1));
  last_fatal_ = LogExcerpt{.line = std::move(line), .lines = {recent_.end() - context, recent_.end()}, .arrived = now};
  if (reported_++ >= most_fatal_lines) return;
  pending_.push_back(*last_fatal_);
  around_pending_.push_back(around_last_fatal_);
}

void LogScanner::restart() {
  recent_.clear();
  last_fatal_.reset();
  tail_ = around_last_fatal_ = {};
  reported_ = 0;
}

std::vector<LogExcerpt> LogScanner::take_fatal(Instant until) {
  const auto later = std::ranges::find_if(pending_, [until](const LogExcerpt& one) { return one.arrived > until; });
  std::vector<LogExcerpt> taken(std::make_move_iterator(pending_.begin()), std::make_move_iterator(later));
  pending_.erase(pending_.begin(), later);
  for (LogExcerpt& excerpt : taken) {
    excerpt.evidence = around_pending_.front().evidence(excerpt.arrived);
    around_pending_.pop_front();
  }
  return taken;
}

LogExcerpt LogScanner::last_words() const {
  if (last_fatal_) return *last_fatal_;
  if (recent_.empty()) return {};
  // A JVM's last error line is the same for every failure, but the innermost cause in its stack trace is not.
  auto error = std::find_if(recent_.rbegin(), recent_.rend(),
                            [](const std::string& line) { return line.starts_with("Caused by: "); });
  if (error == recent_.rend()) {
    error = std::find_if(recent_.rbegin(), recent_.rend(),
                         [this](const std::string& line) { return patterns_.reads_like_an_error(line); });
  }
  return {.line = error == recent_.rend() ? recent_.back() : *error, .lines = {recent_.begin(), recent_.end()}};
}

}  // namespace faultline::live
