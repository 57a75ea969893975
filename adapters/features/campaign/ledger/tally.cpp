#include "tally.hpp"

#include <algorithm>
#include <cmath>
#include <ranges>

#include "history/base/phrases.hpp"
#include "run_options.hpp"

namespace faultline::campaign {
namespace {

constexpr std::size_t most_examples = 20;

std::string simulated_program(const RunSpec& run) {
  const auto named = run.options.find("target");
  return "simulated " + (named == run.options.end() ? std::string(target_facts.front().name) : named->second);
}

void remember(std::vector<std::string>& list, const std::string& text) {
  if (list.size() < most_examples && std::ranges::count(list, text) == 0) list.push_back(text);
}

void keep_common(std::set<std::string>& common, const std::set<std::string>& others) {
  std::erase_if(common, [&](const std::string& name) { return !others.contains(name); });
}

std::set<std::string> injected_kinds(const Record& record) {
  std::set<std::string> kinds;
  for (const FaultSeen& fault : record.faults) {
    if (fault.count > 0) kinds.insert(fault.kind);
  }
  return kinds;
}

std::set<std::string> sampled_settings(const Record& record) {
  std::set<std::string> settings;
  if (!record.planned) return settings;
  for (const auto& [name, value] : record.planned->sampled) settings.insert(name + "=" + value);
  return settings;
}

std::string name_of_setting(const std::string& setting) { return setting.substr(0, setting.find('=')); }

// Returns those of the faults or settings that `runs` runs share which chance is unlikely to explain.
// Any few runs have something in common, and the more so the more there is to choose from.
std::vector<std::string> beyond_chance(const std::set<std::string>& common, std::size_t runs,
                                       const std::map<std::string, double>& frequencies) {
  constexpr double unlikely = 0.25;
  const auto is_choice = [](const auto& entry) { return entry.second < 1; };
  const auto choices = static_cast<double>(std::ranges::count_if(frequencies, is_choice));
  std::vector<std::string> names;
  for (const std::string& name : common) {
    const double chance = std::pow(frequencies.at(name), static_cast<double>(runs));
    if (runs > 1 && chance * std::max(1.0, choices / 2) <= unlikely) names.push_back(name);
  }
  return names;
}

// The earlier of two versions, in the order of the target's list.
std::string earlier_version(const Subject& target, const std::string& a, const std::string& b) {
  for (const Version& version : target.versions) {
    if (version.name == a || version.name == b) return version.name;
  }
  return a.empty() ? b : a;
}

// How a person repeats one finding: by the replay of its run if that was kept, or else by the run's command.
Command repeat_of(const Matrix& matrix, const Record& record, const Finding& finding) {
  const RunSpec& run = matrix.runs[record.index];
  if (record.measured.directory.empty()) {
    const std::vector<std::string> words = child_command(matrix, with_seed_of(record, run));
    return {.verb = words.front(), .options = {words.begin() + 1, words.end()}};
  }
  // A run directory names its description by a whole path, which does not exist where a CI artifact is downloaded.
  Command replay{.verb = "replay", .path = record.measured.directory, .system = record.measured.system};
  if (replay.system.empty() && run.options.contains("system")) replay.system = run.options.at("system");
  if (!matrix.simulated(run) && record.findings.size() > 1) replay.options = {"--finding", finding_name(finding)};
  return replay;
}

// The findings that the run would have had without this broken rule. Stored ids and [[known]] tables may name them.
std::vector<Finding> harms_under(const Finding& rule, const Record& record) {
  std::vector<Finding> harms;
  for (const Finding& finding : record.findings) {
    if (finding.cause == rule.cause && !finding.own_cause.empty())
      harms.emplace_back(finding).cause = finding.own_cause;
  }
  return harms;
}

// One cause shows as several classes, and has others filed under it. Each of them breaks its own property.
void add_symptoms(std::vector<Finding>& symptoms, const Finding& finding, const Record& record) {
  for (const Finding& other : record.findings) {
    const auto is_alike = [&other](const Finding& listed) {
      return property_of(listed) == property_of(other) && listed.is_of_nodes() == other.is_of_nodes() &&
             listed.own_cause == other.own_cause;
    };
    if (finding_name(other) == finding_name(finding) && std::ranges::none_of(symptoms, is_alike))
      symptoms.push_back(other);
  }
}

}  // namespace

FindingTally::FindingTally(const Matrix& matrix, std::string today) : matrix_(matrix), today_(std::move(today)) {}

FindingScope FindingTally::scope_of(const Record& record) const {
  const Cell& cell = matrix_.cells[matrix_.runs[record.index].cell];
  return {.target = matrix_.targets[cell.target].name, .workload = cell.workload, .nemesis = cell.nemesis};
}

Conditions FindingTally::conditions_of(std::size_t cell, Names faults) const {
  const Cell& own = matrix_.cells[cell];
  faults.insert(own.settings.begin(), own.settings.end());
  return {matrix_.targets[own.target].name, own.workload, own.nemesis, std::move(faults)};
}

Sighting FindingTally::sighting_of(const Finding& finding, const std::string& id, const Record& record) const {
  const FindingScope scope = scope_of(record);
  const auto match = [&](const Finding& one) { return match_known(matrix_.known, scope, one, today_); };
  // A table for a harm may date from before the messages were read, and then stands for the rule behind that harm. If
  // it names tests, or if the baseline has not accepted this rule, the rule is another bug.
  const auto stands_for_rule = [](const KnownMatch& known) { return known.is_accepted && known.table->tests.empty(); };
  const bool is_new_rule = !matrix_.baseline.marks.empty() && !matrix_.baseline.accepted_findings.contains(id);
  const std::vector<Finding> harms = harms_under(finding, record);
  const bool are_harms_known = !is_new_rule && !harms.empty() && std::ranges::all_of(harms, stands_for_rule, match);
  const Finding& listed = are_harms_known && !match(finding).is_accepted ? harms.front() : finding;

  Sighting sighting{.finding = finding, .id = id, .known = match(listed), .is_limited_to_tests = true};
  for (const KnownFinding& table : matrix_.known) {
    if (!match_known({&table, 1}, scope, listed, today_).is_accepted) continue;
    sighting.named_tests.insert(table.tests.begin(), table.tests.end());
    if (table.tests.empty()) sighting.is_limited_to_tests = false;
  }
  if (std::ranges::count(record.regression.findings, id) == 0 || sighting.named_tests.contains(record.regression.test))
    return sighting;
  return {
      .finding = finding, .id = finding_id(scope.target + " regression", finding), .known = {}, .is_regression = true};
}

std::vector<Sighting> FindingTally::identify(const Record& record) const {
  const FindingScope scope = scope_of(record);
  const std::size_t canary = matrix_.runs[record.index].canary;
  std::vector<Sighting> sightings;
  Names seen;
  for (const Finding& finding : record.findings) {
    if (!seen.insert(finding_name(finding)).second) continue;
    std::string id = record.stored_id.empty() ? finding_id(scope.target, finding, matrix_.known) : record.stored_id;
    const auto ancestor = std::ranges::find_if(inherited_, [&](const auto& old) {
      const bool is_taken = std::ranges::count(sightings, old.first.second, &Sighting::id) > 0;
      return old.first.first == scope.target && same_finding(old.second, finding) && !is_taken;
    });
    if (ancestor != inherited_.end() && !finding.cause.empty() && runs_with(id) == 0) id = ancestor->first.second;
    // One cause may show as several classes, and the canary may name any of them.
    const auto is_named = [&](const Finding& form) {
      return canary != none && finding_name(form) == finding_name(finding) && expects(matrix_.canaries[canary], form);
    };
    sightings.emplace_back(sighting_of(finding, id, record)).is_expected =
        std::ranges::any_of(record.findings, is_named);
  }
  return sightings;
}

bool FindingTally::is_accounted_for(const Record& record) const {
  return !record.findings.empty() && std::ranges::all_of(identify(record), &Sighting::is_accounted_for);
}

std::map<std::string, std::string> FindingTally::programs() const {
  std::map<std::string, std::string> by_target;
  for (const auto& [target, programs] : programs_)
    by_target[target] = join({programs.begin(), programs.end()}, " and ");
  return by_target;
}

void FindingTally::add(std::span<const Record> attempts) {
  const Record& record = attempts.front();
  const RunSpec& run = matrix_.runs[record.index];
  // A run that broke could not have shown a finding, and its program may never have told its release.
  if (record.outcome == Outcome::broken) return;
  const std::string program = matrix_.simulated(run) ? simulated_program(run) : record.version;
  if (!program.empty()) programs_[matrix_.targets[run.target].name].insert(program);
  ++runs_by_cell_[run.cell];
  if (record.outcome != Outcome::unknown) {
    Conditions& met = decided_by_cell_.try_emplace(run.cell, conditions_of(run.cell, {})).first->second;
    met.parts.value().merge(injected_kinds(record));
    ++met.runs;
  }
  ++runs_by_workload_and_faults_[{matrix_.cells[run.cell].workload, injected_kinds(record)}];
  for (const std::string& setting : sampled_settings(record)) {
    ++runs_by_setting_[setting];
    ++runs_by_setting_[name_of_setting(setting)];
  }
  std::set<std::pair<std::string, bool>> counted;
  for (const Record& attempt : attempts) {
    for (const Sighting& seen : identify(attempt)) {
      if (!seen.is_expected && counted.emplace(seen.id, seen.known.is_accepted).second) count(attempt, seen);
    }
  }
}

// The cells of a hunt are only its stages, each of which takes other faults in each run.
std::vector<Conditions> FindingTally::conditions() const {
  std::vector<Conditions> all(std::from_range, std::views::values(decided_by_cell_));
  Names of_hunt;
  for (const Conditions& cell : matrix_.hunt ? std::span(all) : std::span<Conditions>())
    of_hunt.insert_range(cell.parts.value());
  for (Conditions& cell : all) cell.parts.value().insert_range(of_hunt);
  return all;
}

FindingTally::Entry FindingTally::first_entry(const Record& record, const Sighting& sighting) const {
  const FindingScope scope = scope_of(record);
  const Finding& finding = sighting.finding;
  CampaignFinding shown{
      .id = sighting.id, .target = scope.target, .workload = scope.workload, .example = finding, .shape = "not shrunk"};
  shown.is_regression = sighting.is_regression;
  const Options& options = matrix_.runs[record.index].options;
  if (const auto reads = options.find("reads");
      reads != options.end() && std::ranges::contains(causes_of_unconfirmed_reads, finding.cause)) {
    if (reads->second == "serializable" || reads->second == "local") shown.unconfirmed_reads = reads->second;
  }
  if (const KnownFinding* table = sighting.known.table) {
    shown.state = sighting.known.is_accepted ? FindingState::known : FindingState::overdue;
    shown.why = table->why;
    shown.until = table->until;
  }
  if (same_finding(finding, record.findings.front()) && !record.shape.empty()) shown.shape = record.shape;
  if (finding.is_of_nodes()) shown.shape = finding.signature;
  if (same_finding(finding, leading_finding(record))) {
    shown.story = record.story;
    shown.shrunk = record.shrunk;
    if (record.has_shrunk_run && !record.measured.directory.empty())
      shown.repeat_shrunk = {"run", record.measured.directory + "/shrunk/run.toml"};
  }
  for (const Finding& other : record.findings) {
    if (!finding.is_of_nodes() && other.is_of_nodes() && !other.cause.empty()) remember(shown.only_with, other.cause);
  }
  shown.repeat = repeat_of(matrix_, record, finding);
  if (const std::size_t canary = matrix_.runs[record.index].canary; canary != none)
    shown.canary = matrix_.canaries[canary].name;
  if (!record.measured.directory.empty()) shown.page = record.measured.directory + "/report.html";
  return {
      .shown = std::move(shown), .common_faults = injected_kinds(record), .common_settings = sampled_settings(record)};
}

Finding FindingTally::leading_finding(const Record& record) const {
  for (const Sighting& sighting : identify(record)) {
    if (!sighting.is_accounted_for()) return sighting.finding;
  }
  return record.findings.front();
}

void FindingTally::count(const Record& record, const Sighting& sighting) {
  const RunSpec& run = matrix_.runs[record.index];
  const FindingScope scope = scope_of(record);
  const Finding& finding = sighting.finding;
  if (sighting.known.table != nullptr) matched_.insert(sighting.known.table);
  if (finding.cause.empty()) {
    inherited_.try_emplace({scope.target, sighting.id}, finding);
  } else if (const auto old = inherited_.find({scope.target, sighting.id}); old != inherited_.end()) {
    old->second.cause = finding.cause;
  }

  const std::pair key(sighting.id, sighting.known.is_accepted);
  if (!entries_.contains(key)) entries_.emplace(key, first_entry(record, sighting));
  Entry& entry = entries_.at(key);
  keep_common(entry.faults_by_cell.try_emplace(run.cell, injected_kinds(record)).first->second, injected_kinds(record));
  entry.workloads.insert(scope.workload);
  entry.needs_faults = entry.needs_faults && !injected_kinds(record).empty();
  keep_common(entry.common_faults, injected_kinds(record));
  keep_common(entry.common_settings, sampled_settings(record));

  CampaignFinding& shown = entry.shown;
  shown.example.follows_skew = shown.example.follows_skew && finding.follows_skew;
  if (run.canary == none) shown.canary.clear();
  ++shown.failed;
  // The runs need not end in their order, so the one that was kept may come later.
  if (shown.page.empty() && !record.measured.directory.empty()) {
    shown.page = record.measured.directory + "/report.html";
    shown.repeat = repeat_of(matrix_, record, finding);
  }
  if (shown.example.cause.empty()) shown.example.cause = finding.cause;
  std::erase_if(shown.only_with, [&](const std::string& cause) {
    return !std::ranges::contains(record.findings, cause, &Finding::cause);
  });
  remember(shown.classes, finding.detector);
  add_symptoms(shown.symptoms, finding, record);
  remember(shown.mixes, scope.nemesis);
  remember(shown.run_ids, run.id);
  if (!record.measured.directory.empty() && shown.run_ids.back() == run.id)
    shown.run_pages[run.id] = record.measured.directory + "/report.html";
  for (const std::string& id : former_ids(scope, finding, matrix_.known)) remember(shown.former_ids, id);
  for (const Finding& harm : harms_under(finding, record))
    remember(shown.former_ids, finding_id(scope.target, harm, matrix_.known));
  if (same_finding(finding, leading_finding(record)))
    shown.first_failing = earlier_version(matrix_.targets[run.target], shown.first_failing, record.first_failing);
}

std::size_t FindingTally::runs_with(const std::string& id) const {
  std::size_t runs = 0;
  for (const bool accepted : {false, true}) {
    if (const auto entry = entries_.find({id, accepted}); entry != entries_.end()) runs += entry->second.shown.failed;
  }
  return runs;
}

bool FindingTally::is_accepted(const std::string& id) const {
  return entries_.contains({id, true}) && !entries_.contains({id, false});
}

FindingTally::Frequencies FindingTally::setting_frequencies() const {
  Frequencies frequencies;
  for (const auto& [setting, runs] : runs_by_setting_)
    frequencies[setting] =
        static_cast<double>(runs) / static_cast<double>(runs_by_setting_.at(name_of_setting(setting)));
  return frequencies;
}

FindingTally::Frequencies FindingTally::fault_frequencies() const {
  Frequencies frequencies;
  double all = 0;
  for (const auto& [kind_of_run, runs] : runs_by_workload_and_faults_) {
    all += static_cast<double>(runs);
    for (const std::string& kind : kind_of_run.second) frequencies[kind] += static_cast<double>(runs);
  }
  for (auto& [kind, frequency] : frequencies) frequency /= all;
  return frequencies;
}

CampaignFinding FindingTally::with_rate(const Entry& entry) const {
  CampaignFinding shown = entry.shown;
  for (const auto& [cell, faults] : entry.faults_by_cell) {
    shown.needs.push_back(conditions_of(cell, faults));
    // A failure of the nodes may come with any workload.
    if (shown.example.is_of_nodes()) shown.needs.back().workload.clear();
    if (!matrix_.hunt) shown.runs += runs_by_cell_.at(cell);
  }
  if (!matrix_.hunt) return shown;
  shown.common_faults = beyond_chance(entry.common_faults, shown.failed, fault_frequencies());
  shown.common_settings = beyond_chance(entry.common_settings, shown.failed, setting_frequencies());
  for (const auto& [kind_of_run, runs] : runs_by_workload_and_faults_) {
    const auto& [workload, faults] = kind_of_run;
    const bool has_workload = shown.example.is_of_nodes() || entry.workloads.contains(workload);
    const bool has_faults = faults.empty() ? !entry.needs_faults : std::ranges::includes(faults, shown.common_faults);
    if (has_workload && has_faults) shown.runs += runs;
  }
  return shown;
}

std::vector<CampaignFinding> FindingTally::findings() const {
  std::vector<CampaignFinding> findings;
  for (const auto& [key, entry] : entries_) {
    CampaignFinding& shown = findings.emplace_back(with_rate(entry));
    const Subject& target = matrix_.targets[matrix_.cells[entry.faults_by_cell.begin()->first].target];
    shown.flaky = !target.simulated && shown.failed < shown.runs;
  }
  std::ranges::stable_sort(findings, {}, [](const CampaignFinding& one) {
    return std::tuple(one.state == FindingState::known, one.state, one.run_ids.front());
  });
  return findings;
}

}  // namespace faultline::campaign
