#include "log_scanner.hpp"

#include <algorithm>

#include <faultline/text.hpp>

namespace faultline::live {
namespace {

constexpr std::size_t longest_line = 4096, longest_quote = 500;
constexpr std::size_t lines_before = 4, excerpt_lines = 20;
constexpr std::size_t most_fatal_lines = 20;  // of one start

// Without colours, and with spaces for tabs, which indent stack traces.
std::string plain_line(std::string_view line) {
  std::string plain;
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

void LogScanner::add(std::string_view text, Instant now) {
  while (!text.empty()) {
    const std::size_t end = std::min(text.find('\n'), text.size());
    std::string line = plain_line(text.substr(0, end));
    text.remove_prefix(std::min(end + 1, text.size()));
    if (line.find_first_not_of(' ') != std::string::npos) add_line(std::move(line), now);
  }
}

void LogScanner::add_line(std::string line, Instant now) {
  if (on_line_) on_line_(line);
  const bool is_fatal = patterns_.is_fatal(line);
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
  if (reported_++ < most_fatal_lines) pending_.push_back(*last_fatal_);
}

void LogScanner::restart() {
  recent_.clear();
  last_fatal_.reset();
  reported_ = 0;
}

std::vector<LogExcerpt> LogScanner::take_fatal(Instant until) {
  const auto later = std::ranges::find_if(pending_, [until](const LogExcerpt& one) { return one.arrived > until; });
  std::vector<LogExcerpt> taken(std::make_move_iterator(pending_.begin()), std::make_move_iterator(later));
  pending_.erase(pending_.begin(), later);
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
