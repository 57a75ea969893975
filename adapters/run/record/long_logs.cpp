#include "long_logs.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <ios>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include <faultline/finding.hpp>
#include <faultline/history.hpp>
#include <faultline/report.hpp>
#include <faultline/result.hpp>
#include <faultline/time.hpp>
#include <faultline/verdict.hpp>

#include "adapters/live/supervision/log_scanner.hpp"
#include "adapters/platform/system.hpp"
#include "history/base/phrases.hpp"
#include "node_logs.hpp"

namespace faultline::runner {
namespace {

namespace fs = std::filesystem;

constexpr std::uint64_t mebibyte = 1U << 20U;
constexpr std::uint64_t longest_kept_log = 32 * mebibyte, kept_at_each_end = 8 * mebibyte,
                        kept_beside_finding = 64U << 10U;
constexpr std::size_t most_kept_places = 100;

// By where each begins, with its end.
using LogRanges = std::map<std::uint64_t, std::uint64_t>;

class LongLog {
 public:
  LongLog(const fs::path& file, std::uint64_t size)
      : file_(file), size_(size), in_(file, std::ios::binary), arrivals_(arrivals_of(file, 0)) {}

  // The line was quoted without its colours and tabs, and perhaps without its end.
  void keep_line(std::string_view quoted) {
    constexpr std::size_t compared_bytes = 80, most_repetitions = 4, longest_line = 4096;
    const std::string_view start = quoted.substr(0, compared_bytes);
    const std::vector<std::string> words = split(start, ' ');
    if (start.empty()) return;
    const std::string& word = *std::ranges::max_element(words, {}, &std::string::size);
    std::size_t found = 0;
    for (std::uint64_t offset = 0; offset < size_ && found < most_repetitions; offset += mebibyte) {
      const std::string chunk = read(offset, mebibyte + longest_line);
      for (std::size_t at = chunk.find(word); at < mebibyte && found < most_repetitions; at = chunk.find(word, at)) {
        const std::size_t begin = chunk.rfind('\n', at) + 1, end = std::min(chunk.find('\n', at), chunk.size());
        const auto plain = live::plain_lines(std::string_view(chunk).substr(begin, end - begin));
        if (!plain.empty() && plain.front().contains(start)) {
          places_.push_back(offset + at);
          ++found;
        }
        at = end + 1;
      }
    }
  }

  // `time`: in nanoseconds since 1970.
  void keep_time(std::int64_t time) {
    const auto next = std::ranges::find_if(arrivals_, [time](const LogArrival& one) { return one.time >= time; });
    if (next != arrivals_.end()) places_.push_back(next->end);
  }

  Result<void> rewrite() {
    std::error_code ignored;
    const fs::perms permissions = fs::status(file_, ignored).permissions();
    std::string text, times;
    std::uint64_t copied = 0;
    auto arrival = arrivals_.begin();
    for (const auto& [begin, end] : kept_ranges()) {
      if (begin > copied) {
        if (!text.ends_with('\n')) text += '\n';
        text += fmt::format("[faultline: {} bytes of this log are left out here]\n", begin - copied);
      }
      // The last lines of a range arrived with bytes that are left out.
      for (; arrival != arrivals_.end(); ++arrival) {
        const std::uint64_t within = std::clamp<std::uint64_t>(arrival->end, begin, end) - begin;
        if (within > 0) times += fmt::format("{} {}\n", text.size() + within, arrival->time);
        if (arrival->end >= end) break;
      }
      const std::string bytes = read(begin, end - begin);
      if (bytes.size() != end - begin) return Error::environment(file_.string() + ": cannot read it to shorten it");
      text += bytes;
      copied = end;
    }
    if (auto written = write_file(file_, text); !written) return written;
    fs::permissions(file_, permissions, ignored);
    return arrivals_.empty() ? Result<void>() : write_file(file_.string() + ".arrivals", times);
  }

 private:
  std::string read(std::uint64_t offset, std::uint64_t most) {
    std::string bytes(std::min(most, size_ - offset), '\0');
    in_.clear();
    in_.seekg(static_cast<std::streamoff>(offset)).read(bytes.data(), static_cast<std::streamsize>(bytes.size()));
    bytes.resize(static_cast<std::size_t>(in_.gcount()));
    return bytes;
  }

  // The start of the next line, unless that is far away.
  std::uint64_t line_at(std::uint64_t offset) {
    constexpr std::uint64_t farthest = 4096;
    return offset == 0 ? 0 : offset + (read(offset, farthest).find('\n') + 1);
  }

  // They do not overlap.
  LogRanges kept_ranges() {
    LogRanges wanted{{0, line_at(kept_at_each_end)}, {line_at(size_ - kept_at_each_end), size_}}, merged;
    for (const std::uint64_t place : places_ | std::views::take(most_kept_places)) {
      std::uint64_t& end = wanted[line_at(std::min(place, size_) - std::min(place, kept_beside_finding))];
      end = std::max(end, line_at(std::min(place + kept_beside_finding, size_)));
    }
    for (const auto& [begin, end] : wanted) {
      const bool continues = !merged.empty() && begin <= merged.rbegin()->second;
      std::uint64_t& merged_end = continues ? merged.rbegin()->second : merged[begin];
      merged_end = std::max(merged_end, end);
    }
    return merged;
  }

  fs::path file_;
  std::uint64_t size_;
  std::ifstream in_;
  std::vector<LogArrival> arrivals_;
  std::vector<std::uint64_t> places_;  // the offsets around which lines are kept
};

std::vector<fs::path> entries_of(const fs::path& directory) {
  std::vector<fs::path> entries;
  std::error_code error;
  if (fs::is_symlink(directory, error)) return entries;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error))
    entries.push_back(at->path());
  return entries;
}

std::vector<Instant> times_of_findings(const ReportInput& judged) {
  std::vector<Instant> times;
  for (const Finding& finding : judged.observed) times.push_back(finding.time);
  if (judged.verdict) {
    for (const Anomaly& anomaly : judged.verdict->anomalies) {
      if (anomaly.culprit != none) times.push_back(judged.history->time(judged.history->invoked(anomaly.culprit)));
    }
  }
  std::erase(times, no_time);
  return times;
}

}  // namespace

Result<void> shorten_logs(const fs::path& directory, const ReportInput& judged) {
  std::vector<fs::path> files = entries_of(directory / "clients");
  for (const fs::path& node : entries_of(directory / "nodes")) {
    for (const fs::path& file : entries_of(node)) files.push_back(file);
  }
  for (const fs::path& file : files) {
    std::error_code error;
    if (file.extension() != ".log" || !fs::is_regular_file(fs::symlink_status(file, error))) continue;
    const std::uint64_t size = fs::file_size(file, error);
    if (error || size <= longest_kept_log) continue;
    LongLog log(file, size);
    for (const Finding& finding : judged.observed) log.keep_line(finding.key_line);
    if (const std::optional<RunClock> clock = read_run_clock(directory)) {
      for (const Instant time : times_of_findings(judged))
        log.keep_time(clock->began + time.time_since_epoch().count());
    }
    if (auto rewritten = log.rewrite(); !rewritten) return rewritten;
  }
  return {};
}

}  // namespace faultline::runner
