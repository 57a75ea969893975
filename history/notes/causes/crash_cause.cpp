// Chooses the cause of a crash: a runtime's report, or else the stack, the last error line or the exit status.
//
// A log also holds reports and errors that the process survived. So each counts only if it stands at the fatal line, or
// at the end of the log.
#include <algorithm>

#include <faultline/text.hpp>

#include "crash_report.hpp"
#include "history/base/lower_case.hpp"
#include "history/notes/node_cause.hpp"
#include "log_text.hpp"

namespace faultline::causes {
namespace {

// How many lines may lie between a banner and its report, or between the reason for an exit and the end of the log.
constexpr std::size_t far_reach = 40;
// The same for lines that belong together only if they are neighbours.
constexpr std::size_t near_reach = 4;

struct PlacedReport : CrashReport {
  std::size_t begin = 0;
  [[nodiscard]] std::size_t end() const { return begin + length; }
};

std::vector<PlacedReport> reports_in(LogLines lines) {
  std::vector<PlacedReport> reports;
  for (std::size_t at = 0; at < lines.size(); ++at) {
    for (const auto read :
         {read_rust_panic, read_go_panic, read_go_race, read_python_traceback, read_jvm_crash, read_sanitizer_report,
          read_java_or_node_exception, read_native_assertion, read_uncaught_cpp_exception}) {
      auto report = read(lines.subspan(at));
      if (!report) continue;
      reports.push_back({std::move(*report), at});
      at = reports.back().end() - 1;
      break;
    }
  }
  return reports;
}

std::string with_place(std::string_view message, std::string_view place) {
  constexpr std::size_t least_for_message = 80;
  if (place.empty()) return shortened(message);
  const std::string suffix = " in " + shortened(place, longest_cause - least_for_message);
  return shortened(message, longest_cause - suffix.size()) + suffix;
}

class CrashReader {
 public:
  explicit CrashReader(const CrashEvidence& evidence) : evidence_(evidence) {
    for (const std::string& line : evidence.log) lines_.push_back(as_printed(line));
    reports_ = reports_in(lines_);
    functions_ =
        native_functions(std::vector<std::string_view>(evidence.native_stack.begin(), evidence.native_stack.end()));
  }

  [[nodiscard]] CrashDiagnosis diagnose() const {
    const PlacedReport* last = has_ended() ? report_at_end() : nullptr;
    if (evidence_.fatal_line && *evidence_.fatal_line < lines_.size()) {
      const std::size_t fatal = *evidence_.fatal_line;
      const PlacedReport* report = report_at(fatal);
      const bool is_superseded = last != nullptr && last != report && last->begin > fatal;
      if (!is_superseded && !was_survived(fatal, report))
        return report != nullptr ? from_report(*report, fatal) : from_fatal_line(fatal);
    }
    return last != nullptr ? from_report(*last, last->begin) : from_last_lines();
  }

 private:
  [[nodiscard]] bool has_ended() const { return !evidence_.end.empty(); }
  [[nodiscard]] bool has_aborted() const { return has_any(evidence_.end, {"signal 6 ", "status 134"}); }
  // Whether the process had no chance to say why it ended.
  [[nodiscard]] bool ended_abruptly() const {
    return has_any(evidence_.end, {"signal ", "status 139"}) && !has_aborted();
  }
  [[nodiscard]] bool is_old(std::size_t at) const { return at < evidence_.old_lines; }
  [[nodiscard]] std::string message_at(std::size_t at) const {
    return message_template(lines_[at], evidence_.node_names);
  }

  // Whether the line may be the reason for an exit.
  [[nodiscard]] bool is_telling(std::size_t at) const {
    const bool is_noise =
        is_network_noise(lines_[at]) && at + 1 < lines_.size() && level_of(lines_[at]) != Level::fatal;
    return !is_noise && level_of(lines_[at]) != Level::info && !is_banner(lines_[at]);
  }

  [[nodiscard]] bool was_survived(std::size_t fatal, const PlacedReport* report) const {
    if (!has_ended()) return false;
    // Redis tests its memory before it ends, which takes a while.
    if (has_any(lines_[fatal], {"BUG REPORT START", "' is not true", "Guru Meditation"})) return false;
    if (report == nullptr) return is_old(fatal);
    const bool has_other_end = ended_abruptly() || telling_line_from(report->end()).has_value();
    return is_old(std::max(fatal, report->end() - 1)) || (report->is_survivable && has_other_end);
  }

  // The report that the fatal line is a part of, or that it announces or concludes.
  [[nodiscard]] const PlacedReport* report_at(std::size_t fatal) const {
    const PlacedReport *previous = nullptr, *next = nullptr;
    for (const PlacedReport& report : reports_) {
      if (report.begin <= fatal && fatal < report.end()) return &report;
      if (report.is_survivable) continue;
      if (report.begin < fatal) previous = &report;
      if (report.begin > fatal && next == nullptr) next = &report;
    }
    const bool is_empty = is_banner(lines_[fatal]);
    if (next != nullptr && next->begin <= fatal + (is_empty ? far_reach : near_reach)) return next;
    const bool concludes = previous != nullptr && fatal < previous->end() + (is_empty ? near_reach : 1);
    return concludes && !is_old(previous->end() - 1) && !is_network_noise(previous->message) ? previous : nullptr;
  }

  [[nodiscard]] const PlacedReport* report_at_end() const {
    if (ended_abruptly()) return nullptr;
    for (auto report = reports_.rbegin(); report != reports_.rend(); ++report) {
      if (report->end() + far_reach < lines_.size()) break;
      if (report->is_survivable) continue;
      const bool is_doubtful = is_old(report->end() - 1) || is_network_noise(report->message);
      const bool has_other_end =
          evidence_.end.ends_with("status 0") || !functions_.empty() || telling_line_from(report->end()).has_value();
      if (!is_doubtful || !has_other_end) return &*report;
    }
    return nullptr;
  }

  // The line from `first` on that best explains the exit: the last at level FATAL, or else the last of all.
  // A warning gives way to an error before it.
  [[nodiscard]] std::optional<std::size_t> telling_line_from(std::size_t first) const {
    std::optional<std::size_t> found;
    for (std::size_t at = lines_.size(); at-- > first && at + far_reach >= lines_.size();) {
      const bool is_final_error = at + 1 == lines_.size() && level_of(lines_[at]) == Level::fatal;
      if (is_old(at) && !is_final_error) break;
      if (!is_telling(at)) continue;
      if (level_of(lines_[at]) == Level::fatal) return at;
      if (found && level_of(lines_[*found]) == Level::warning && level_of(lines_[at]) == Level::error) found = at;
      if (!found && (reports_trouble(lines_[at]) || at + near_reach >= lines_.size())) found = at;
    }
    return found;
  }

  // A banner may take several lines, each of which is fatal.
  [[nodiscard]] std::vector<std::string> quote(std::size_t begin, std::size_t end) const {
    constexpr std::size_t most_lines = 150, widest = 500;
    for (std::size_t lines = 0; lines < near_reach && begin > 0 && is_banner(lines_[begin - 1]); ++lines) --begin;
    std::vector<std::string> stack;
    for (std::size_t at = begin; at < std::min({end, begin + most_lines, lines_.size()}); ++at)
      stack.push_back(clip(evidence_.log[at], widest));
    stack.insert(stack.end(), evidence_.native_stack.begin(), evidence_.native_stack.end());
    return stack;
  }

  // zap panics with its message alone, and logs the error in a line of JSON just before.
  [[nodiscard]] std::string masked_message(const PlacedReport& report) const {
    std::string message = masked(report.message, evidence_.node_names);
    for (std::size_t at = report.begin; at-- > 0 && at + near_reach >= report.begin;) {
      std::string logged = "panic: " + message_at(at);
      if (lines_[at].starts_with('{') && logged.starts_with(message)) return logged;
    }
    return message;
  }

  [[nodiscard]] CrashDiagnosis from_report(const PlacedReport& seen, std::size_t fatal) const {
    const PlacedReport* report = &seen;
    while (report->is_secondary && report != reports_.data()) --report;
    const std::string message = report->is_code ? report->message : masked_message(*report);
    std::string place = report->place.empty() ? innermost(functions_) : report->place;
    // An exception that matches no fatal pattern may have been caught, and the exit may have another reason.
    const auto later = evidence_.fatal_line ? std::nullopt : telling_line_from(seen.end());
    if (later && level_of(lines_[*later]) >= Level::error) place += ", then " + message_at(*later);
    return {with_place(message, place), quote(std::min(report->begin, fatal), std::max(seen.end(), fatal + 1))};
  }

  // The line beside a fatal one that gives the reason for it.
  [[nodiscard]] std::optional<std::size_t> reason_beside(std::size_t fatal) const {
    const bool is_empty = is_banner(lines_[fatal]) || lines_[fatal].ends_with(':');
    const bool are_last_words = has_ended() && fatal + near_reach >= lines_.size();
    std::optional<std::size_t> next;
    for (std::size_t at = fatal + 1; at < std::min(lines_.size(), fatal + 1 + near_reach); ++at) {
      if (!is_empty && !are_last_words && !lines_[at].starts_with(' ')) break;
      if (!is_telling(at)) continue;
      if (reports_trouble(lines_[at]) || has_any(lower_case(lines_[at]), {"reason", "cause"})) return at;
      if (!next) next = at;
    }
    if (next || !is_empty) return next;
    for (std::size_t at = fatal; at-- > 0 && at + near_reach >= fatal && !is_old(at);) {
      if (is_telling(at)) return at;
    }
    return std::nullopt;
  }

  [[nodiscard]] CrashDiagnosis from_fatal_line(std::size_t fatal) const {
    const LogLines below = LogLines(lines_).subspan(fatal, std::min(far_reach, lines_.size() - fatal));
    const std::string place = innermost(functions_.empty() ? native_functions(below) : functions_, 3);
    const bool is_redis = has(lines_[fatal], "BUG REPORT START");
    if (is_redis && !place.empty()) return {with_place("crash", place), quote(fatal, fatal + far_reach)};
    std::string message = message_at(fatal);
    const auto reason = reason_beside(fatal);
    if (reason) message += (message.ends_with(':') ? " " : ": ") + message_at(*reason);
    if (!reason && place.empty()) return {shortened(message), evidence_.native_stack};
    const std::size_t last = std::max(fatal, reason.value_or(fatal));
    return {with_place(message, place),
            quote(std::min(fatal, reason.value_or(fatal)), place.empty() ? last + 1 : fatal + far_reach)};
  }

  [[nodiscard]] CrashDiagnosis from_last_lines() const {
    const std::size_t first = reports_.empty() ? 0 : reports_.back().end();
    const auto line = ended_abruptly() ? std::nullopt : telling_line_from(first);
    const bool is_error = line && reports_trouble(lines_[*line]);
    const LogLines recent = LogLines(lines_).subspan(std::min(std::max(first, evidence_.old_lines), lines_.size()));
    const std::string place = innermost(functions_.empty() ? native_functions(recent) : functions_, 3);
    std::string message = evidence_.end;
    if (is_error && (place.empty() || *line + 1 == lines_.size() || level_of(lines_[*line]) == Level::fatal)) {
      // A line below level FATAL may be unrelated to the exit, so the status still tells two exits apart.
      message = level_of(lines_[*line]) == Level::fatal ? message_at(*line) : message + ": " + message_at(*line);
    } else if (line && place.empty() && !evidence_.end.ends_with("status 0")) {
      // Go's log.Fatal prints no level, so the last line may be the reason. It may also be a farewell after an error.
      message += ": " + error_before(*line, first) + message_at(*line);
    }
    return {with_place(message, place), evidence_.native_stack};
  }

  [[nodiscard]] std::string error_before(std::size_t line, std::size_t first) const {
    for (std::size_t at = line; at-- > first && at + near_reach >= line && !is_old(at);) {
      const bool is_error = reports_trouble(lines_[at]) && level_of(lines_[at]) != Level::warning;
      if (is_error && is_telling(at)) return message_at(at) + "; ";
    }
    return {};
  }

  const CrashEvidence& evidence_;
  std::vector<std::string_view> lines_;
  std::vector<PlacedReport> reports_;
  std::vector<std::string> functions_;  // of the native stack
};

}  // namespace
}  // namespace faultline::causes

namespace faultline {

CrashDiagnosis diagnose_crash(const CrashEvidence& evidence) {
  CrashDiagnosis diagnosis = causes::CrashReader(evidence).diagnose();
  if (diagnosis.cause.empty()) diagnosis.cause = "no log line";
  return diagnosis;
}

}  // namespace faultline
