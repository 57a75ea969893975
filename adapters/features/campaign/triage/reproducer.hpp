// Reproducer: all that is needed to look for a finding again: the options of a live run, its faults, and its rate.
//
// It is read from a run directory, or from a saved finding (finding_file.hpp). A bundle and a shrunk run have such a file,
// which takes the place of their run.toml and schedule.json.
#pragma once

#include <faultline/account.hpp>

#include <filesystem>

#include "adapters/configure/resolve.hpp"
#include "nemesis/fault_timeline.hpp"
#include "reports/identity.hpp"
#include "rules/episode_shrinker.hpp"
#include "rules/needed_steps.hpp"
#include "rules/recurrence.hpp"

namespace faultline::triage {

struct Reproducer {
  cli::Request run = cli::Request();
  Schedule episode = {};
  std::size_t rounds = 1;              // how often one run performs the episode
  std::vector<Finding> findings = {};  // any of them is a recurrence; empty if the run had none
  // The other bugs that the system was known to have. They do not fail the test of this one.
  std::vector<Finding> companions = {};
  Recurrence rate = {};
  Recurrence rate_on_images = {};  // with its power losses on ext4, not by the disk supervisor
  StepNames may_refuse = {};       // the actions that a replay need not carry out
  std::string struck_call = {};    // see call_struck_before()
  // Of composed episodes.
  StepNames steps = {};
  Dependence dependence = {};

  // The run's request without what its faults contradict. The caller adds the schedule.
  [[nodiscard]] cli::Request request() const;
  [[nodiscard]] bool uses_disk_images() const { return run.fault_key("power.mechanism") == "image"; }
  [[nodiscard]] Schedule schedule() const { return repeated(episode, rounds); }
  // Returns the finding of a replay that is a recurrence, or null: one with the same cause, or else one that breaks the
  // same property and is no companion.
  [[nodiscard]] const Finding* recurrence_in(const std::vector<Finding>& seen) const;
  [[nodiscard]] bool is_shown_by(const std::vector<Finding>& seen) const { return recurrence_in(seen) != nullptr; }
  [[nodiscard]] bool has_cause_of(const Finding& finding) const { return find_same(findings, finding) != nullptr; }
  // Takes the struck call and the refused actions from a run in which the finding was seen at this time.
  void learn_from(const History& history, Instant seen);
  // Ignores a recurrence, and a mere symptom of another finding.
  void add_companion(const Finding& finding);
  // The other findings become companions, and a rate that counted them too is forgotten.
  void keep_first_finding();
  // Those of its findings, for a message.
  [[nodiscard]] std::string names() const;
  // "the leader is paused (1.2 s); up to 5 times"
  [[nodiscard]] std::string faults_text() const;
  // Its rate, and then the variants that shrinking has tried, for a page; empty if it has never recurred.
  [[nodiscard]] std::vector<FindingAccount::Trial> trials() const;
};

// A run.toml, or only the table `section` of a file, with a seed in any case.
Result<cli::Request> read_stored_request(const std::filesystem::path& file, std::string_view section = {});

// For a run directory that moves: later runs do not go to its old place, and its schedule is the one beside it.
cli::Request movable_request(cli::Request stored);

// Reads a run directory, a bundle or a saved finding. `name` selects among the findings, as --finding does; empty selects
// a bundle's own finding, or all findings of a run.
Result<Reproducer> read_reproducer(const std::filesystem::path& source, const std::string& name);
// The same for the run in a directory as it happened, whatever its saved finding says about the faults.
Result<Reproducer> read_recorded_run(const std::filesystem::path& directory, std::string name);
// Stores its rate in the directory that it was read from, if that can be written.
void store_rate(const std::filesystem::path& directory, const Reproducer& reproducer);

// Drops the faults after the finding, and ends the run soon after it. REQUIRES: it has one finding, of this run.
void cut_at_finding(Reproducer& reproducer, const FaultTimeline& timeline);

// For episodes that have not been shrunk: a replay first repeats the last one, and then plays them all.
void lead_with_last_episode(Reproducer& reproducer);

bool is_bundle(const std::filesystem::path& directory);
// The description that a bundle's run had; empty if it had none.
std::string original_description(const std::filesystem::path& bundle);

}  // namespace faultline::triage
