// Enumerates the cases of the suite for one system, the most telling first. Pure.
//
// Every variant is played with the smallest sampled numbers and the default switches, since small batches and chunks give
// an exchange the most messages. The first variant that applies of each test is also played with the other settings.
#pragma once

#include "adapters/features/campaign/ledger/shard.hpp"
#include "nemesis/suite/scripts/catalogue.hpp"
#include "suite_cases.hpp"

namespace faultline::campaign {

// What a system offers to the suite. Each lack is a clause that tells the user what to add, and is empty if nothing is.
struct SuiteOffer {
  std::string lack = {};                                // for every test
  std::map<std::string, std::string> group_lacks = {};  // by fault group
  std::map<std::size_t, std::string> size_lacks = {};   // by the number of nodes
  std::set<std::string> missing_faults = {};            // the groups whose lack is the machine's, not the system's
  std::string commit_index_lack = {}, snapshot_lack = {}, compaction_lack = {}, learner_lack = {};
  std::string reads_lack = {}, follower_reads_lack = {}, large_values_lack = {}, rollback_lack = {};
  std::string steady_lease_lack = {}, resend_lack = {};
  // By suite::Needs::function. The suite's own workload has the functions that are in neither map.
  std::map<std::string_view, std::string> function_lacks = {}, other_workloads = {};
  bool has_next_version = true;
  bool hides_roles = false;      // Only its messages can show them.
  bool hides_snapshots = false;  // Only its files show them.
  Duration client_timeout = {};  // zero if the user has set it
  std::string compaction = {};   // the action that takes a snapshot
  // The parameters that the user has left open, each with its default and then its sampled values.
  std::map<std::string, std::vector<std::string>> parameters = {};
  std::vector<std::string> read_paths = {};  // the linearizable ones of a built-in target, if it has several
};

// What the system lacks for a story, or else the machine; empty if nothing.
std::string lack_for(const suite::Needs& needs, const SuiteOffer& offer);
// One of a parameter's values. Turn 0 gives the most telling, and turn 1 the default of a number.
std::string value_at_turn(const std::vector<std::string>& values, std::size_t turn);

struct ChosenVariant {
  std::string test, variant;
  suite::Needs needs = {};
  std::size_t position = 0;                 // among the variants of its test
  bool is_named = false;                    // The user has named it or its test.
  std::optional<std::string> restart = {};  // set if the user has named the variant
};

// `names` are TEST, TEST:VARIANT or TEST:VARIANT:RESTART; none means all. Bad input: an unknown name.
Result<std::vector<ChosenVariant>> choose_variants(const std::vector<std::string>& names);

// In each round of order/turns.hpp, the tests come in the order of their first cases.
SuiteCases enumerate_cases(const std::vector<ChosenVariant>& variants, const SuiteOffer& offer);
// The tests that one shard plays. They follow from the catalogue alone, so all machines agree on them.
std::set<std::string_view> tests_of_shard(const Shard& shard);

}  // namespace faultline::campaign
