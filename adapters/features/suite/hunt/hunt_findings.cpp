// What a hunt does with a finding: it announces it, chooses the run that shows it best, shrinks that, and bundles it.
#include <faultline/text.hpp>

#include <fmt/format.h>
#include <faultline/formats.hpp>

#include "adapters/platform/spelling.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "history/notes/stored_fields.hpp"
#include "hunt_engine.hpp"
#include "reports/finding_title.hpp"
#include "run_facts.hpp"

namespace faultline::campaign {

using namespace stored_fields;

namespace {

namespace fs = std::filesystem;

// A person takes in this many faults at a glance.
constexpr std::size_t few_faults = 3;

bool is_small(const HuntFinding& work) { return work.faults.value_or(none) <= few_faults; }

// Whether `other` is the better run to shrink.
bool is_better(const HuntFinding& other, const HuntFinding& current) {
  if (current.has_recurred) return false;
  if (current.was_shrunk) return true;
  return other.faults.value_or(none) < current.faults.value_or(none);
}

// Shrinking accepts another cause, since that of one bug may vary. But a run that breaks another rule, or that shows a
// finding which the hunt lists separately, is no evidence of this one.
bool shows_other_finding(const fs::path& run, const Finding& wanted, const HuntState& state) {
  const std::vector<Finding> seen = runner::StoredRun(run).outcome().findings;
  const auto is_seen = [&seen](const Finding& finding) {
    return std::ranges::any_of(seen, [&](const Finding& one) { return same_finding(one, finding); });
  };
  if (is_seen(wanted)) return false;
  return wanted.detector == broken_rule_class ||
         std::ranges::any_of(state.findings, [&](const auto& entry) { return is_seen(entry.second.finding); });
}

}  // namespace

bool HuntEngine::adopt_findings(const Record& record, const fs::path& directory, const Value& landmarks) {
  const auto groups = strings_in<std::set<std::string>>(landmarks.get("groups"));
  bool is_adopted = false;
  for (const Sighting& seen : tally_.identify(record)) {
    const HuntFinding found{.finding = seen.finding,
                            .directory = directory.lexically_relative(folder_.path()).string(),
                            .stage = record.planned->stage,
                            .cpu_seconds = state_.cpu_seconds,
                            .common_groups = groups,
                            .faults = faults_before(directory, seen.finding)};
    const auto [entry, is_new] = state_.findings.try_emplace(seen.id, found);
    HuntFinding& work = entry->second;
    std::erase_if(work.common_groups, [&](const std::string& group) { return !groups.contains(group); });
    if (is_new) {
      has_news_ = is_adopted = true;
      // The result tells the finding in full.
      const std::string title = reports::distinct_title(seen.finding.detector, seen.finding.cause);
      console_.note((seen.known.is_accepted ? "Known: " : "✗ ") + title);
      console_.log(fmt::format("  {}  {} ({}, {})", seen.id, harmless_line(finding_name(seen.finding)),
                               record.planned->options.at("workload"), stage_text(found.stage)));
    } else if (is_better(found, work)) {
      // The bundle stays until this run's finding has recurred.
      work.directory = found.directory;
      work.stage = found.stage;
      work.faults = found.faults;
      work.shrunk.clear();
      work.was_shrunk = false;
      is_adopted = true;
    }
  }
  return is_adopted;
}

bool HuntEngine::start_bundling() {
  for (const auto& [id, work] : state_.findings) {
    const bool is_current = work.is_bundled && !work.is_outdated;
    if (is_current || work.directory.empty() || bundling_.contains(id) ||
        failed_bundles_.contains({id, work.directory}))
      continue;
    const fs::path source = folder_.path() / work.directory;
    const fs::path out = folder_.path() / "findings" / id;
    bundling_.insert(id);
    pool_.start(own_command({"bundle", source.string(), "--out", out.string(), "--replace", "--finding",
                             finding_name(work.finding)}),
                folder_.path() / "work" / id, matrix_.budget.run,
                [this, id = id, run = work.directory](const EndedJob& ended) { finish_bundling(id, run, ended); });
    return true;
  }
  return false;
}

void HuntEngine::finish_bundling(const std::string& id, const std::string& source, const EndedJob& ended) {
  bundling_.erase(id);
  state_.cpu_seconds += ended.cpu_seconds;
  if (pool_.has_stopped()) return;
  const Value printed = parse_json(ended.child.printed()).value_or({});
  if (ended.end.exit_code != 0) {
    failed_bundles_.emplace(id, source);
    return console_.error(fmt::format("finding {} could not be bundled from {}: {}", id, source,
                                      harmless_line(as_string(printed.get("error")))));
  }
  HuntFinding& work = state_.findings.at(id);
  work.is_bundled = has_news_ = true;
  work.is_outdated = work.has_recurred && work.directory != source;
  work.finding.sentence = clip(as_string(printed.get("sentence")), 1000);
  work.schedule = as_string(printed.get("schedule"));
  work.steps.clear();
  for (const Value& step : items_in(printed.get("steps"))) work.steps += as_string(step) + "\n";
  save();
}

// A finding that the hunt has seen twice is the likelier to recur, and a large one has the more to gain.
std::vector<std::string> HuntEngine::findings_to_shrink() const {
  // Early in a hunt, a smaller run of a finding that was seen once may still come for free.
  const bool is_early = spent() < matrix_.budget.total / 3;
  // A further bug is worth more than a smaller run of this one.
  if (is_early && planner_.has_untried_tests()) return {};
  std::vector<std::string> ids;
  for (const auto& [id, work] : state_.findings) {
    const bool has_episodes = work.stage == episodes_stage || work.stage == usual_stage || work.stage == suite_stage ||
                              work.stage == walks_stage;
    const bool can_wait = is_early && tally_.runs_with(id) < 2 && !has_episodes;
    if (!work.was_shrunk && !work.directory.empty() && !tally_.is_accepted(id) && !shrinking_.contains(id) && !can_wait)
      ids.push_back(id);
  }
  std::ranges::stable_sort(ids, {}, [&](const std::string& id) {
    return std::pair(tally_.runs_with(id) < 2, is_small(state_.findings.at(id)));
  });
  return ids;
}

bool HuntEngine::start_shrinking() {
  const std::vector<std::string> waiting = findings_to_shrink();
  if (waiting.empty() || matrix_.budget.candidates == 0) return false;
  const std::size_t width = std::clamp<std::size_t>(capacity() / 4, 1, 4);
  if (!shrinking_.empty() && 2 * width * (shrinking_.size() + 1) > capacity()) return false;

  // These times are summed over the runs that go side by side. Each finding gets a part, because more may come.
  double left = seconds_of(matrix_.budget.total) / 4 * static_cast<double>(capacity()) - state_.shrinking_seconds;
  for (const auto& [id, allowance] : shrinking_)
    left -= seconds_of(allowance.time) * static_cast<double>(allowance.runs_at_once);
  const double least = std::min(left, 5 * seconds_of(usual_run()));
  const double share = std::max(least, left / static_cast<double>(waiting.size() + 3));
  const bool is_of_walk = state_.findings.at(waiting.front()).stage == walks_stage;  // It has the most to remove.
  const Duration longest = std::max<Duration>(matrix_.budget.total / 12, std::chrono::seconds(is_of_walk ? 180 : 75));
  const Duration time = std::min({from_seconds(share / static_cast<double>(width)), longest, matrix_.budget.shrink_live,
                                  matrix_.budget.total - spent()});
  if (time < std::max<Duration>(usual_run(), std::chrono::seconds(5))) return false;

  const std::string& id = waiting.front();
  const HuntFinding& work = state_.findings.at(id);
  const fs::path source = folder_.path() / work.directory;
  // It is within the run that it comes from, so that merging the shards of a hunt copies it.
  const fs::path out = source / ("shrinking-" + id);
  shrinking_[id] = {.runs_at_once = width, .time = time};
  pool_.start(
      own_command({"shrink", source.string(), "--faults", "--finding", finding_name(work.finding), "--out",
                   out.string(), "--time-limit", fmt::format("{}s", time / std::chrono::seconds(1)), "--parallel",
                   std::to_string(width), "--candidates", std::to_string(matrix_.budget.candidates)}),
      out, 2 * time + matrix_.budget.run,
      [this, id, run = work.directory](const EndedJob& ended) { finish_shrinking(id, run, ended); });
  return true;
}

void HuntEngine::finish_shrinking(const std::string& id, const std::string& source, const EndedJob& ended) {
  const Allowance allowance = shrinking_.extract(id).mapped();
  state_.cpu_seconds += ended.cpu_seconds;
  if (pool_.has_stopped()) return;
  // A cluster that spins takes more than the share of one run.
  state_.shrinking_seconds += std::max(seconds_of(ended.child.elapsed()) * static_cast<double>(allowance.runs_at_once),
                                       ended.cpu_seconds * static_cast<double>(capacity()) / core_count());
  const Value printed = parse_json(ended.child.printed()).value_or({});
  Record summary;
  add_faults(summary, ended.child.printed());

  HuntFinding& work = state_.findings.at(id);
  HuntFinding result = work;
  result.was_shrunk = true;
  result.shrunk = summary.shrunk;
  if (result.shrunk.empty())
    result.shrunk = clip(as_string(printed.get("reason")) + as_string(printed.get("error")), 300);
  const fs::path kept = as_string(printed.get("run"));
  if (!kept.empty() && shows_other_finding(kept, work.finding, state_)) {
    result.shrunk = "not shrunk, because the smaller run has another finding";
  } else if (!kept.empty()) {
    result.directory = kept.lexically_relative(folder_.path()).string();
    result.faults = as_count(printed.get("injected"));
    result.has_recurred = result.is_outdated = true;
  }
  // The hunt may have come across a smaller run meanwhile.
  if (work.directory == source || result.has_recurred) {
    work = std::move(result);
    has_news_ = true;
    if (!work.shrunk.empty())
      console_.log(harmless_line(fmt::format("  {}  {}: {}", id, finding_name(work.finding), work.shrunk)));
  }
  for (const Value& other : items_in(printed.get("other_findings"))) add_side_finding(as_string(other.get("run")));
  save();
}

void HuntEngine::recover_runs() {
  for (const fs::path& directory : subdirectories_of(folder_.path() / "runs")) {
    const std::optional<RunSpec> named = run_named(matrix_, directory.filename());
    if (!named || named->index == none || folder_.done(*named)) continue;
    const RunSpec& left = *named;
    // The stored state may be older than the run, whose number must not be used again.
    state_.runs_begun = std::max<std::uint64_t>(state_.runs_begun, left.index + 1);
    const auto add = [this, id = left.id](EndedRun ended) {
      RunSpec spec = unplanned_run(matrix_, ended.directory);
      spec.id = id;
      add_run({.spec = std::move(spec), .stage = interrupted_stage}, std::move(ended));
    };
    recover_run(pool_, matrix_, {.spec = left, .campaign = folder_.path(), .then = add});
    while (pool_.wait()) show_progress();
  }
}

void HuntEngine::add_side_finding(const fs::path& directory) {
  RunSpec spec = unplanned_run(matrix_, directory);
  spec.id = fmt::format("{:05}-{}-{}", state_.runs_begun + 1, spec.options["workload"], spec.seed);
  Record record = record_of_verdict(matrix_, spec, 1, runner::StoredRun(directory).verdict());
  const auto is_new = [&](const Finding& finding) {
    return std::ranges::none_of(state_.findings,
                                [&](const auto& entry) { return same_finding(entry.second.finding, finding); });
  };
  if (std::ranges::none_of(record.findings, is_new)) return;
  ++state_.runs_begun;
  if (spec.options.contains("system")) record.measured.system = path_from_here(spec.options["system"]);
  add_run({.spec = std::move(spec), .stage = "shrinking"}, {.record = std::move(record), .directory = directory});
}

}  // namespace faultline::campaign
