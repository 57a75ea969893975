// The tests of the Raft suite, each the counterexample of one rule. docs/suite.md describes them. Pure.
//
// A variant of a test is played as a ComposedEpisode, so schedules, replays and saved findings take it like any other.
#pragma once

#include <faultline/composed_episode.hpp>
#include <optional>
#include <set>

namespace faultline::suite {

class Scenario;

// The kinds of findings, as far as they tell rules apart.
enum class Harm : std::uint8_t {
  two_leaders,
  lost_term,
  wrong_data,  // an anomaly of the history, or replicas that differ
  crash,
  lag,    // some node does not catch up, or does not serve
  stall,  // a majority serves no write
};
using Harms = std::set<Harm>;

// What other tests cannot do without. Each has a test of its own, whose failure blocks them.
enum class Basic : std::uint8_t { reconnection, failover, reads, restart, power_loss, five_nodes, snapshots };

// Every variant takes these two words. The first leaves the decisive step out. The second has file calls supervised, so
// that snapshots can be seen.
inline constexpr std::string_view control_word = "control", watched_files_word = "watched-files";

struct Test {
  std::string_view name;    // "figure-8"
  std::string_view title;   // the rule: "Entries of old terms are not committed by count"
  std::string_view story;   // the situation, in a sentence or two
  std::string_view source;  // "Raft paper, section 5.4.2"
  std::string_view advice;  // "Look at where the leader advances its commit index."
  // The most telling first. Each is a list of words that the script asks for, such as "snapshot+restart", or "plain".
  std::vector<std::string> variants;
  void (*script)(Scenario&) = nullptr;
  Harms harms = {Harm::wrong_data, Harm::crash, Harm::lag};  // that can follow if its rule is broken
  std::optional<Basic> proves = {};
  // Nearly every story relies on the rule of its variant `plain`.
  // If that fails, the same harm in another test says nothing.
  bool is_fundamental = false;
  std::vector<std::string_view> relies_on = {};  // the same for any variant of these tests, and for this test alone
  bool is_general = false;  // It is about no single rule, so a test that is explains its harm better.
  // These variants cover only a corner of the rule. They alone do not make the test pass, nor disprove a Basic.
  std::vector<std::string_view> minor_variants = {};
};

struct Topic {
  std::string_view title;  // "Elections"
  std::vector<Test> tests;
};

// The first has the basics.
const std::vector<Topic>& topics();
bool is_basic(std::string_view test);
// Each test comes after those that it relies on. Failures are best fixed in this order.
const std::vector<const Test*>& tests_in_order();
// Bad input: there is no such test.
Result<const Test*> find_test(std::string_view name);

inline constexpr std::string_view lack_of_roles =
    R"(the suite needs each node's role and term; add to [node]: status = { http = "GET /status", role = "/role", )"
    R"(term = "/term" }, or make the messages readable)";

// What a variant needs of a system, beside the role and the term of each node.
struct Needs {
  std::size_t nodes = 3;              // exactly so many
  std::set<std::string> groups = {};  // the fault groups; the gate belongs to `partition`
  bool commit_index = false;          // in the status; an applied index will do
  bool snapshot = false;              // by ComposedEpisode::compaction, or else by its number of writes
  bool compaction = false;            // an action that makes one node take a snapshot
  bool spare = false;                 // a further node
  bool learner = false;               // a member is added without a vote
  bool working_transfer = false;      // It is tried once before the test.
  bool reads = false;                 // they are promised to be linearizable
  bool follower_reads = false;        // clients may send reads to a follower
  bool patient_clients = false;       // they wait through several elections
  std::set<Basic> basics = {};
  std::vector<std::string_view> facts = {};  // The variant is reached only if these are seen.
};

// Derived from the steps of the script. Bad input: the script does not know a word of the variant.
Result<Needs> needs_of(const Test& test, std::string_view variant);

}  // namespace faultline::suite
