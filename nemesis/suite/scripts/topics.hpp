// The tests of the Raft suite, with a file for each topic. "The paper" is the extended version of Ongaro and Ousterhout,
// "In Search of an Understandable Consensus Algorithm" (2014), and "the thesis" is Ongaro's of the same year.
//
// Stored findings name a test and a variant, so neither a name nor a word of a variant may be removed.
#pragma once

#include "catalogue.hpp"
#include "nemesis/suite/steps/scenario.hpp"

namespace faultline::suite {

inline Harms double_votes() { return {Harm::two_leaders, Harm::wrong_data}; }
inline Harms stalls() { return {Harm::stall, Harm::lag, Harm::crash}; }
inline Harms damage_or_stalls() { return {Harm::wrong_data, Harm::stall, Harm::lag, Harm::crash}; }
inline Harms any_harm() {
  return {Harm::two_leaders, Harm::lost_term, Harm::wrong_data, Harm::stall, Harm::lag, Harm::crash};
}

// The kinds of findings for which a title holds; see Failure.
using FindingKinds = std::vector<std::string_view>;
inline FindingKinds stale_reads() { return {"stale-read", "inversion", "lost-element"}; }
// A loss that cannot be proved is reported as a stale read.
inline FindingKinds missing_writes() { return {"stale-read", "inversion", "lost-element", "lost-write"}; }
inline FindingKinds wrong_data() {
  return {"stale-read",   "inversion",      "lost-element",      "lost-write",  "diverged",
          "double-apply", "failed-write",   "never-written",     "lost-update", "cas-impossible",
          "reordered",    "no-legal-order", "alternating-values"};
}
inline FindingKinds no_recovery() { return {"stalled", "no-failover"}; }

Topic basic_tests();
Topic election_tests();
Topic replication_tests();
Topic late_message_tests();
Topic durability_tests();
Topic client_tests();
Topic read_tests();
Topic membership_tests();
Topic progress_tests();
Topic clock_tests();
Topic upgrade_tests();

}  // namespace faultline::suite
