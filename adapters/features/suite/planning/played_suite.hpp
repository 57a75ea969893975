// PlayedSuite is all that the report of a suite is made from. A shard stores it as shard.json, so that `merge` can decide
// from the cases of all shards which problem explains which. Pure.
#pragma once

#include "adapters/features/campaign/ledger/result.hpp"
#include "suite_results.hpp"

namespace faultline::campaign {

struct PlayedSuite {
  std::string system = {};
  Build build = {};
  std::string utc = {};
  std::string command = {};       // the user's, without the options that choose tests or the output
  std::string known_option = {};  // " --known FILE", or empty
  std::string plan = {};          // the options that all shards must share
  Shard shard = {};
  std::uint64_t seed = 0;
  bool are_tests_named = false;
  bool is_retry = false;                 // --failed has chosen a part of the tests.
  bool needs_enough = false;             // see FailedCases
  std::set<std::string> postponed = {};  // see FailedCases
  std::optional<Baseline> baseline = {};
  std::set<std::string> accepted_tests = {};  // those that a [[known]] table in force names
  std::vector<std::string> warnings = {};

  SuiteCases cases = {};
  std::vector<KnownFinding> known = {};  // with those of the baseline
  std::vector<Record> failures = {};     // the runs with a finding
  std::optional<MessageSummary> messages = {};
  double seconds = 0;
  bool is_interrupted = false, has_run_out_of_time = false;
  std::string harness_error = {};
  std::size_t missing_shards = 0;
  std::string program = {};  // with its release; empty until a run has finished

  [[nodiscard]] Matrix matrix() const;
  // Those that result_of() gives for its failures.
  [[nodiscard]] std::vector<CampaignFinding> findings() const;
  [[nodiscard]] reports::SuiteReport report(const std::string& directory) const;
};

std::string to_json(const PlayedSuite& played);
// Bad input: it is not the file of a shard.
Result<PlayedSuite> played_suite_from(std::string_view json);
// Bad input: they are not shards of one suite and build. REQUIRES: there is at least one.
Result<PlayedSuite> merge_suites(std::vector<PlayedSuite> shards);

}  // namespace faultline::campaign
