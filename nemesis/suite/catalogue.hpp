// The tests of the Raft suite, each the counterexample of one rule. docs/suite.md describes them. Pure.
//
// A variant of a test is played as a ComposedEpisode, so schedules, replays and saved findings take it like any other.
#pragma once

#include <faultline/composed_episode.hpp>
#include <set>

namespace faultline::suite {

class Scenario;

struct Test {
  std::string_view name;    // "figure-8"
  std::string_view title;   // the rule: "Entries of old terms are not committed by count"
  std::string_view story;   // the situation, in a sentence or two
  std::string_view source;  // "Raft paper, section 5.4.2"
  std::string_view advice;  // "Look at where the leader advances its commit index."
  // The most telling first. Each is a list of words that the script asks for, such as "snapshot+restart", or "plain".
  std::vector<std::string> variants;
  void (*script)(Scenario&) = nullptr;
};

struct Topic {
  std::string_view title;  // "Elections"
  std::vector<Test> tests;
};

const std::vector<Topic>& topics();
// Bad input: there is no such test.
Result<const Test*> find_test(std::string_view name);

// What a variant needs of a system, beside the role and the term of each node.
struct Needs {
  std::size_t nodes = 3;              // exactly so many
  std::set<std::string> groups = {};  // the fault groups; the gate belongs to `partition`
  bool commit_index = false;          // in the status; an applied index will do
  bool snapshot = false;              // by ComposedEpisode::compaction, or else by its number of writes
  bool compaction = false;            // an action that makes one node take a snapshot
  bool spare = false;                 // a further node
  bool learner = false;               // a member is added without a vote
};

// Derived from the steps of the script. Bad input: the script does not know a word of the variant.
Result<Needs> needs_of(const Test& test, std::string_view variant);

}  // namespace faultline::suite
