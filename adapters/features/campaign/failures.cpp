// What follows a failure: it is told, then made smaller, as long as there is time for that.
#include <faultline/live/programs.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "adapters/platform/read_file.hpp"
#include "engine.hpp"
#include "ledger/run_options.hpp"
#include "reports/finding_title.hpp"

namespace faultline::campaign {

namespace {

namespace fs = std::filesystem;

constexpr Duration worthwhile = std::chrono::seconds(1);

std::string duration_words(Duration d) {
  return fmt::format("{}ms", std::chrono::duration_cast<std::chrono::milliseconds>(d).count());
}

}  // namespace

// It names the first run of each finding. The result tells the finding in full.
void CampaignEngine::tell_failure(const Job& job) {
  has_news_ = true;
  if (tally_.is_accounted_for(job.record)) return;
  ++failed_;
  for (const Sighting& seen : tally_.identify(job.record)) {
    if (seen.is_accounted_for()) continue;
    const std::string text =
        fmt::format("{} (run {})", reports::finding_title(seen.finding.detector, seen.finding.cause), job.spec->id);
    if (told_.insert(seen.id).second) {
      console_.note("✗ " + text);
    } else {
      console_.log(text);
    }
  }
}

bool CampaignEngine::begin_shrink(Job& job) {
  job.allowed = std::min(matrix_.budget.shrink, time_to_improve());
  if (job.directory.empty() || job.allowed < worthwhile) return begin_version(job);
  std::vector<std::string> words{"shrink", job.directory, "--time-limit", duration_words(job.allowed)};
  if (matrix_.simulated(*job.spec))
    words.insert(words.end(), {"--candidates", std::to_string(matrix_.budget.candidates)});
  job.step = Step::shrink;
  return start(job, own_command(std::move(words)), job.allowed * 2 + std::chrono::seconds(30));
}

bool CampaignEngine::after_shrink(Job& job, const std::string& printed) {
  const fs::path directory = job.directory;
  if (matrix_.simulated(*job.spec)) {
    if (const auto scenario = read_file(directory / "scenario.json"))
      add_scenario(job.record, printed, scenario.value());
  } else if (const auto minimal = read_file(directory / "minimal.jsonl")) {
    add_minimal(job.record, minimal.value());
  }
  return begin_faults(job);
}

// Runs it again and again with fewer faults: minutes, which a failure that everybody knows is not worth.
bool CampaignEngine::begin_faults(Job& job) {
  const RunSpec& spec = *job.spec;
  const bool known = tally_.is_accounted_for(job.record);
  job.allowed = std::min(matrix_.budget.shrink_live, time_to_improve());
  if (matrix_.simulated(spec) || known || job.allowed < worthwhile) return begin_version(job);
  job.step = Step::faults;
  std::vector<std::string> words{"shrink", job.directory, "--faults", "--parallel", "1"};
  words.insert(words.end(), {"--finding", finding_name(tally_.leading_finding(job.record))});
  words.insert(words.end(), {"--time-limit", duration_words(job.allowed), "--candidates",
                             std::to_string(matrix_.budget.candidates)});
  return start(job, own_command(std::move(words)), job.allowed + std::chrono::minutes(1));
}

// The first of the versions that fails, by halving: what fails once is taken to fail ever after. The last one is asked first: the failure
// may be of something that no version has.
bool CampaignEngine::begin_version(Job& job) {
  const auto& versions = matrix_.targets[job.spec->target].versions;
  if (versions.empty()) return false;
  job.step = Step::version;
  job.low = 0;
  job.high = versions.size();
  job.probe = versions.size() - 1;
  return start_version(job);
}

bool CampaignEngine::start_version(Job& job) {
  std::error_code ignored;
  const auto& versions = matrix_.targets[job.spec->target].versions;
  job.allowed = {};
  const Duration needed = from_seconds(estimate_of(matrix_, *job.spec, pace_).seconds);
  if (time_to_improve() < needed) {
    if (job.high < versions.size()) job.record.first_failing = versions[job.high].name + " or earlier";
    return false;
  }
  job.allowed = needed;
  const std::string& path = versions[job.probe].path;
  const bool searched = fs::is_directory(path, ignored);
  std::vector<std::string> words = child_command(matrix_, with_seed_of(job.record, *job.spec));
  words.insert(words.end(), {"--out", (job.folder / "versions").string()});
  ChildCommand command = own_command(std::move(words));
  if (searched) {
    command.environment["PATH"] = path + ":" + live::search_path();
  } else {
    command.words.front() = path;
  }
  return start(job, std::move(command), matrix_.budget.run);
}

bool CampaignEngine::after_version(Job& job, const EndedJob& ended) {
  const auto& versions = matrix_.targets[job.spec->target].versions;
  const Record seen = read_outcome(matrix_, *job.spec, ended.end.exit_code, ended.child.printed());
  const bool fails = find_same(seen.findings, tally_.leading_finding(job.record)) != nullptr;
  if (job.high == versions.size()) {
    if (!fails) {
      job.record.first_failing = fmt::format("later than {}", versions.back().name);
      return false;
    }
    job.high = versions.size() - 1;
  } else if (fails) {
    job.high = job.probe;
  } else {
    job.low = job.probe + 1;
  }
  if (job.low >= job.high) {
    job.record.first_failing = versions[job.high].name;
    return false;
  }
  job.probe = job.low + (job.high - job.low) / 2;
  return start_version(job);
}

Duration CampaignEngine::time_to_improve() const {
  double to_run = 0;
  Duration promised{};
  for (const auto* queue : {&live_, &simulated_}) {
    if (!queue->empty())
      to_run += static_cast<double>(queue->size()) * estimate_of(matrix_, *queue->front(), pace_).seconds;
  }
  for (const Job& job : jobs_) {
    promised += job.allowed;
    to_run += job.step == Step::run ? estimate_of(matrix_, *job.spec, pace_).seconds : 0;
  }
  const double until_end = std::max(0.0, seconds_of(matrix_.budget.total - watch_.elapsed()));
  return improving_.left(from_seconds(std::min(to_run, until_end * static_cast<double>(parallel_.all))), promised);
}

}  // namespace faultline::campaign
