#include "runs.hpp"

#include <sys/stat.h>

#include <algorithm>
#include <chrono>
#include <faultline/formats.hpp>

#include "adapters/run/results/stored_run.hpp"
#include "files.hpp"
#include "history/base/phrases.hpp"
#include "history/value_parts.hpp"

namespace faultline::serve {

namespace {

namespace fs = std::filesystem;
using nlohmann::json;
using runner::verdict_file;

constexpr std::size_t most_runs = 20'000;
constexpr std::uint64_t verdict_limit = std::uint64_t{64} << 20U;
constexpr std::uint64_t progress_limit = std::uint64_t{64} << 10U;
constexpr std::uint64_t last_line_limit = std::uint64_t{64} << 10U;
constexpr auto silent_after = std::chrono::seconds(10);

std::vector<std::string> with(std::vector<std::string> parts, const std::string& last) {
  parts.push_back(last);
  return parts;
}

// Changes whenever the file does; 0 if there is none.
std::uint64_t stamp_of(const fs::path& root, const std::vector<std::string>& parts) {
  const auto file = open_below(root, parts);
  struct stat found{};
  if (!file || ::fstat(file->handle.get(), &found) != 0) return 0;
  const auto changed = static_cast<std::uint64_t>(found.st_mtim.tv_sec) * 1'000'000'000U +
                       static_cast<std::uint64_t>(found.st_mtim.tv_nsec);
  return changed * 31 + file->size + static_cast<std::uint64_t>(found.st_ino);
}

// How long the history is, from its last whole line.
json seconds_of(const fs::path& root, const std::vector<std::string>& run) {
  const auto tail = read_below(root, with(run, "history.jsonl"), last_line_limit, true);
  if (!tail) return {};
  const std::size_t end = tail->rfind('\n');
  if (end == std::string::npos || end == 0) return {};
  const std::size_t before = tail->rfind('\n', end - 1);
  const std::size_t begin = before == std::string::npos ? 0 : before + 1;
  const json line = json::parse(tail->substr(begin, end - begin), nullptr, false);
  if (!line.is_object() || !line.value("time", json()).is_number_integer()) return {};
  constexpr double per_second = 1e9;
  return static_cast<double>(line.value("time", json()).get<std::int64_t>()) / per_second;
}

// Their classes, and their sentences as one text to search in.
json findings_of(const runner::StoredRun& run) {
  constexpr std::size_t most_text = 4000;
  std::vector<std::string> classes;
  std::string sentences;
  for (const Finding& finding : run.outcome().findings) {
    if (!std::ranges::contains(classes, finding.detector)) classes.push_back(finding.detector);
    if (sentences.size() < most_text) sentences += finding.sentence + " ";
  }
  return {{"classes", classes}, {"sentences", sentences}};
}

}  // namespace

std::optional<stored::PageResult> result_of_page(const fs::path& root, const std::vector<std::string>& parts) {
  if (!parts.back().ends_with(".html") && !parts.back().ends_with(".htm")) return std::nullopt;
  return stored::page_result_in(read_below(root, parts, std::uint64_t{128} << 10U).value_or(""));
}

void Runs::look(const Parts& folder, Found& found) const {
  std::vector<std::string> folders, pages;
  bool is_run = false, has_history = false;
  std::error_code error;
  for (fs::directory_iterator entry(directory_ / join(folder, "/"), error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename().string();
    if (name.starts_with('.')) continue;
    is_run = is_run || name == "run.toml" || name == "simulation.json" || name == verdict_file;
    has_history = has_history || name == "history.jsonl";
    if (name.ends_with(".html") || name.ends_with(".htm")) pages.push_back(name);
    if (std::error_code ignored; entry->is_directory(ignored) && !entry->is_symlink(ignored)) folders.push_back(name);
  }
  if (is_run) found.runs.push_back(folder);
  for (const std::string& name : pages) {
    if (!is_run || name != "report.html") found.pages.push_back(with(folder, name));
  }
  // A run's directories hold its nodes' files and its shrunk form, and `runs` those that the commands of its page made.
  for (const std::string& name : folders) {
    if (!is_run || !has_history || name == "runs") look(with(folder, name), found);
  }
}

json Runs::list_pages(std::vector<Parts> pages) {
  const auto written = [this](const Parts& page) {
    std::error_code ignored;
    return fs::last_write_time(directory_ / join(page, "/"), ignored);
  };
  std::multimap<fs::file_time_type, Parts, std::greater<>> newest_first;
  for (Parts& page : pages) {
    const auto time = written(page);
    newest_first.emplace(time, std::move(page));
  }
  std::map<std::string, Remembered> known;
  json listed = json::array();
  for (const auto& [time, page] : newest_first) {
    const std::string path = join(page, "/");
    Remembered& now = known[path] = std::move(known_pages_[path]);
    if (const std::uint64_t stamp = stamp_of(directory_, page); stamp != now.stamp) {
      now = {stamp, {}};
      if (const auto top = result_of_page(directory_, page))
        now.summary = {{"path", path}, {"tone", top->tone}, {"subject", top->subject}, {"headline", top->headline}};
    }
    if (!now.summary.is_null()) listed.push_back(now.summary);
  }
  known_pages_ = std::move(known);
  return listed;
}

json Runs::progress_of(const Parts& run) const {
  const auto text = read_below(directory_, with(run, "progress.json"), progress_limit);
  if (!text) return {};
  json progress = json::parse(*text, nullptr, false);
  if (!progress.is_object()) return {};
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const json updated = progress.value("updated", json());
  const auto age = now - std::chrono::nanoseconds(updated.is_number_integer() ? updated.get<std::int64_t>() : 0);
  progress["silent"] = age > silent_after;
  return progress;
}

json Runs::summary_of(const Parts& run) const {
  const auto stored =
      runner::StoredRun::of_text(read_below(directory_, with(run, verdict_file), verdict_limit).value_or(""));
  json summary{{"path", join(run, "/")}, {"faults", json::array()}};
  for (const char* name : {"utc", "verdict", "ending", "headline", "reason", "target", "workload", "nemesis", "seed",
                           "operations", "model", "property"})
    summary[name] = json::parse(to_json(stored.verdict().get(name)));
  for (const Value& fault : items_in(stored.verdict().get("faults"))) {
    if (fault.is_map()) summary["faults"].push_back(json::parse(to_json(fault)));
  }
  // Numbers of 64 bits are not JavaScript's.
  if (summary["seed"].is_number_integer()) summary["seed"] = summary["seed"].dump();
  summary.update(findings_of(stored));
  summary["seconds"] = seconds_of(directory_, run);
  json files = json::array();
  for (const char* name : {"report.html", "summary.md", verdict_file, "report.json", "history.jsonl", "minimal.jsonl",
                           "certificate.json", "schedule.json", "junit.xml", "run.toml"}) {
    if (open_below(directory_, with(run, name))) files.push_back(name);
  }
  summary["files"] = std::move(files);
  return summary;
}

json Runs::list() {
  Found found;
  look({}, found);
  // A folder is named by its time: the last ones are the newest, whatever the name above.
  const auto newer = [](const Parts& a, const Parts& b) {
    if (a.empty() || b.empty()) return a.size() > b.size();
    return a.back() != b.back() ? a.back() > b.back() : a < b;
  };
  std::ranges::sort(found.runs, newer);
  std::size_t left_out = 0;
  std::map<std::string, Remembered> known;
  json runs = json::array();
  for (const Parts& run : found.runs) {
    const std::string path = join(run, "/");
    const std::uint64_t stamp =
        stamp_of(directory_, with(run, verdict_file)) * 1'000'003 + stamp_of(directory_, with(run, "history.jsonl"));
    const auto before = known_.find(path);
    Remembered& now = known[path];
    now = before != known_.end() && before->second.stamp == stamp ? before->second : Remembered{stamp, summary_of(run)};
    if (runs.size() >= most_runs && now.summary.at("verdict") == "valid") {
      ++left_out;
      continue;
    }
    json entry = now.summary;
    entry["progress"] = progress_of(run);
    runs.push_back(std::move(entry));
  }
  known_ = std::move(known);
  const std::string name = fs::absolute(directory_).lexically_normal().string();
  return {{"schema", 1},
          {"dir", name},
          {"left_out", left_out},
          {"runs", std::move(runs)},
          {"pages", list_pages(std::move(found.pages))}};
}

json Runs::live() const {
  json live = json::array();
  for (const auto& [path, remembered] : known_) {
    const auto parts = path.empty() ? std::optional(Parts()) : parts_of(path);
    json progress = parts ? progress_of(*parts) : json();
    if (!progress.is_object()) continue;
    progress["path"] = path;
    live.push_back(std::move(progress));
  }
  return live;
}

}  // namespace faultline::serve
