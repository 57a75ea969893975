#include "reproducer.hpp"

#include <faultline/formats.hpp>
#include <faultline/properties.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include "adapters/platform/read_file.hpp"
#include "adapters/platform/spelling.hpp"
#include "adapters/platform/system.hpp"
#include "adapters/run/results/run_directory.hpp"
#include "adapters/run/results/stored_run.hpp"
#include "adapters/run/schedule_file.hpp"
#include "call_sweep.hpp"
#include "finding_file.hpp"
#include "history/base/phrases.hpp"
#include "reports/outcome.hpp"
#include "reports/stored/fields.hpp"

namespace faultline::triage {
namespace {

namespace fs = std::filesystem;
using Json = nlohmann::ordered_json;

constexpr const char* repeats_file = "repeats.json";

RunOutcome outcome_in(const fs::path& directory) { return runner::StoredRun(directory).outcome(); }

// The file counts the recurrences of any finding of the run at its top level, and those of a single one under its name.
// Its counts include the run itself.
struct Repeats {
  Repeats(const fs::path& directory, const std::vector<Finding>& sought)
      : file(Json::parse(read_file(directory / repeats_file).value_or(""), nullptr, false)) {
    if (!file.is_object()) file = {{"tries", 1}, {"came", 1}};
    if (sought.size() == outcome_in(directory).findings.size()) return;
    key = "of";
    for (const Finding& finding : sought) key += " " + finding_name(finding);
    if (!file[key].is_object()) file[key] = Json::object();
  }
  Json& operator[](const char* name) { return key.empty() ? file[name] : file[key][name]; }

  Json file;
  std::string key;
};

Recurrence stored_rate(const fs::path& directory, const std::vector<Finding>& sought) {
  Repeats repeats(directory, sought);
  const auto count = [&](const char* name) {
    return repeats[name].is_number_unsigned() ? repeats[name].get<std::size_t>() : 0;
  };
  if (count("came") == 0 || count("came") > count("tries") || count("tries") > most_replays) return {};
  return {.replays = count("tries") - 1, .recurred = count("came") - 1, .pending = count("pending")};
}

// A bundle of version 0.1 names its finding only in its README.
std::string class_in_readme(const fs::path& bundle) {
  constexpr std::string_view label = "    class: ";
  for (const std::string& line : split(read_file(bundle / "README.md").value_or(""), '\n')) {
    if (line.starts_with(label)) return line.substr(label.size());
  }
  return {};
}

Result<void> has_finding_named(const Reproducer& reproducer, const std::string& name) {
  RunOutcome outcome{.findings = reproducer.findings};
  return name.empty() ? Result<void>() : keep_findings_named(outcome, name);
}

Result<Reproducer> from_directory(const fs::path& directory, const std::string& name) {
  if (std::error_code ignored; !fs::exists(directory / finding_file, ignored))
    return read_recorded_run(directory, name);
  auto saved = read_finding_file(directory / finding_file);
  if (saved && !has_finding_named(saved.value(), name)) return read_recorded_run(directory, name);
  return saved;
}

// Returns the property under which a finding can recur with another cause; empty if it needs its own. The causes of
// wrong answers and stalls are inferred from timing, so one bug has several. A crash, a failed start, an assertion and an invariant name
// what failed, and a frequent one must not lend its rate to a rare one.
std::string_view property_with_varying_causes(const Finding& finding) {
  if (finding.detector.empty() || finding.detector == "no-restart") return {};
  const std::string_view property = property_of(finding);
  if (property == "crashes" || property == "assertions" || property == "raft") return {};
  // A lost write is a stale read in the runs that do not prove the loss.
  return property == "durability" ? "consistency" : property;
}

// A run directory, or a bundle of an earlier version, has these facts only in its history.
void learn_from_directory(Reproducer& reproducer, const fs::path& directory) {
  const RunOutcome outcome = outcome_in(directory);
  const Finding* finding = reproducer.recurrence_in(outcome.findings);
  if (finding == nullptr) return;
  const auto read = read_history_file((directory / "history.jsonl").string(), {.format = Format::jsonl});
  if (!read) return;
  reproducer.learn_from(read.value().history, evident_at(*finding));
  // A walk passes whichever of its steps it has left out.
  const std::vector<ComposedEpisode>& episodes = reproducer.episode.episodes;
  if (reproducer.steps.empty() && !episodes.empty() && !episodes.back().walk.empty())
    reproducer.steps = steps_before(read.value().history, evident_at(*finding));
}

}  // namespace

Result<cli::Request> read_stored_request(const fs::path& file, std::string_view section) {
  auto stored = cli::Request::from_file(file, section);
  if (stored && !stored.value().seed.is_given()) stored.value().seed.set(1);
  return stored;
}

cli::Request movable_request(cli::Request stored) {
  stored.out.unset();
  if (stored.schedule.is_given()) stored.schedule.set(fs::path(stored.schedule()).filename());
  return stored;
}

cli::Request Reproducer::request() const {
  // A key of another fault group, and a list of actions, would each ask for faults that the schedule no longer has.
  const std::vector<std::string> groups = runner::packages_of(episode);
  cli::Request fitted = run;
  std::erase_if(fitted.fault_keys,
                [&](const auto& key) { return !std::ranges::contains(groups, split(key.first, '.')[0]); });
  fitted.nemesis.set(groups.empty() ? "none" : join(groups, ","));
  if (!run.endpoints.is_given()) fitted.actions.unset();
  // The rate of a finding includes the runs in which a trigger does not come.
  fitted.require_faults.set("none");
  fitted.schedule.unset();
  return fitted;
}

const Finding* Reproducer::recurrence_in(const std::vector<Finding>& seen) const {
  if (const auto same = std::ranges::find_first_of(seen, findings, same_finding); same != seen.end()) return &*same;
  // Each class of the workload mvcc is a guarantee of its own.
  if (run.workload() == "mvcc") return nullptr;
  for (const Finding& finding : seen) {
    const std::string_view property = property_with_varying_causes(finding);
    if (property.empty() || find_same(companions, finding) != nullptr) continue;
    if (std::ranges::count(findings, property, property_with_varying_causes) > 0) return &finding;
  }
  return nullptr;
}

void Reproducer::learn_from(const History& history, Instant seen) {
  if (struck_call.empty()) struck_call = call_struck_before(history, seen);
  may_refuse.merge(actions_refused_before(history, seen));
}

void Reproducer::add_companion(const Finding& finding) {
  if (finding.symptom_of.empty() && !is_shown_by({finding}) && find_same(companions, finding) == nullptr)
    companions.push_back(finding);
}

void Reproducer::keep_first_finding() {
  if (findings.size() <= 1) return;
  for (const Finding& other : std::exchange(findings, {findings.front()})) {
    if (!is_shown_by({other})) rate = {};
    add_companion(other);
  }
}

std::string Reproducer::names() const {
  std::vector<std::string> each;
  std::ranges::transform(findings, std::back_inserter(each), finding_name);
  return harmless_line(join(each, ", "));
}

std::string Reproducer::faults_text() const {
  return schedule_text(episode) + (rounds > 1 ? fmt::format("; up to {} times", rounds) : "");
}

std::vector<FindingAccount::Trial> Reproducer::trials() const {
  if (rate.recurred == 0) return {};
  std::vector<FindingAccount::Trial> all{
      {"as shown", fmt::format("recurred in {} of {} runs", rate.recurred, rate.replays)}};
  for (const auto& [part, tries] : dependence.needed)
    all.push_back({"without " + part, fmt::format("0 of {} episodes", tries)});
  if (!dependence.unneeded.empty()) all.push_back({"not needed", join(dependence.unneeded, ", ")});
  if (rate_on_images.replays > 0)
    all.push_back({"on an ext4 image",
                   fmt::format("recurred in {} of {} runs", rate_on_images.recurred, rate_on_images.replays)});
  return all;
}

Result<Reproducer> read_recorded_run(const fs::path& directory, std::string name) {
  if (const auto opened = runner::RunDirectory::open(directory); !opened) return opened.error();
  auto request = read_stored_request(directory / "run.toml");
  if (!request) return request.error();
  auto schedule = runner::read_schedule(directory / "schedule.json");
  if (!schedule) return schedule.error();
  RunOutcome outcome = outcome_in(directory);
  const std::vector<Finding> all = outcome.findings;
  if (const std::string own = class_in_readme(directory);
      name.empty() && std::ranges::count(outcome.findings, own, &Finding::detector) > 0)
    name = own;
  if (auto kept = name.empty() ? Result<void>() : keep_findings_named(outcome, name); !kept) return kept.error();
  // Runs of earlier versions name the node that led.
  Reproducer reproducer{.run = std::move(request).value(),
                        .episode = aimed_at_roles(std::move(schedule).value()),
                        .findings = outcome.findings,
                        .rate = stored_rate(directory, outcome.findings)};
  for (const Finding& finding : all) reproducer.add_companion(finding);
  return reproducer;
}

Result<Reproducer> read_reproducer(const fs::path& source, const std::string& name) {
  if (std::error_code ignored; !fs::is_directory(source, ignored) && source.extension() == ".toml") {
    auto saved = read_finding_file(source);
    if (auto named = saved ? has_finding_named(saved.value(), name) : Result<void>(); !named) return named.error();
    return saved;
  }
  auto reproducer = from_directory(source, name);
  if (!reproducer) return reproducer;
  learn_from_directory(reproducer.value(), source);
  // The bundles of a hunt are in its findings/ID, and its state has its other findings.
  const auto hunt = parse_json(read_file(source / "../../hunt.json").value_or("")).value_or({});
  for (const auto& [id, stored] : entries_in(hunt.get("findings")))
    reproducer.value().add_companion(stored_fields::read_stored<Finding>(stored));
  return reproducer;
}

void store_rate(const fs::path& directory, const Reproducer& reproducer) {
  // The file is read anew, because the caller's copy may have the options of one replay.
  if (auto saved = read_finding_file(directory / finding_file);
      saved && find_same(reproducer.findings, saved.value().findings.front()) != nullptr) {
    saved.value().rate = reproducer.rate;
    (void)write_finding_file(directory / finding_file, saved.value()).ok();
    return;
  }
  Repeats repeats(directory, reproducer.findings);
  repeats["tries"] = reproducer.rate.replays + 1;
  repeats["came"] = reproducer.rate.recurred + 1;
  repeats["pending"] = reproducer.rate.pending;
  (void)write_file(directory / repeats_file, repeats.file.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n")
      .ok();
}

void cut_at_finding(Reproducer& reproducer, const FaultTimeline& timeline) {
  using std::chrono::seconds;
  reproducer.episode = timeline.cut(std::move(reproducer.episode));
  const Duration seen = evident_at(reproducer.findings.front()).time_since_epoch();
  const Duration limit = reproducer.run.time_limit();
  if (seen >= limit) return;
  // Faults that wait for the cluster's recovery come later in a slower run.
  const Duration enough = std::chrono::ceil<seconds>(std::max(seen, Duration()) * 5 / 4) + seconds(3);
  if (enough < limit && !reproducer.episode.decisions.empty()) reproducer.run.time_limit.set(enough);
}

void lead_with_last_episode(Reproducer& reproducer) {
  constexpr std::size_t repetitions = 8;
  std::vector<ComposedEpisode>& episodes = reproducer.episode.episodes;
  if (episodes.empty()) return;
  const Schedule last = repeated({.episodes = {episodes.back()}}, repetitions);
  episodes.insert(episodes.begin(), last.episodes.begin(), last.episodes.end());
  reproducer.run.time_limit.set(std::max<Duration>(2 * reproducer.run.time_limit(), std::chrono::minutes(1)));
}

bool is_bundle(const fs::path& directory) {
  return read_file(directory / "README.md").value_or("").starts_with("# A finding of Faultline");
}

std::string original_description(const fs::path& bundle) {
  return stored_fields::as_string(runner::StoredRun(bundle).verdict().get("versions").get("system"));
}

}  // namespace faultline::triage
