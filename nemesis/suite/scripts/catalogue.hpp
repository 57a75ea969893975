// The tests of the Raft suite, each the counterexample of one rule. docs/your-store/suite.md describes them. Pure.
//
// A variant of a test is played as a ComposedEpisode, so schedules, replays and saved findings take it like any other.
#pragma once

#include <faultline/composed_episode.hpp>
#include <optional>
#include <set>

#include "nemesis/suite/steps/needs.hpp"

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

// What a failure of a test is called. The title is true only of the listed kinds of findings, which are those of
// reports::finding_kind(). Any other finding, such as a crash, keeps its own title.
struct Failure {
  std::string_view title;  // "A snapshot left a node with wrong data"
  std::vector<std::string_view> kinds;
};

struct Test {
  std::string_view name;   // "figure-8"
  std::string_view title;  // the rule: "Entries of old terms are not committed by count"
  Failure failure = {};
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
  // Its rule is a special case of that test's. If it meets that test's failure after its decisive step, it fails too.
  std::string_view special_case_of = {};
  // Its control would meet the bugs of the tests that it relies on, so a failure of those does not end its examination.
  bool has_telling_control = false;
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

// This variant of the test that proves Basic::reads shows whether the leader answers from its own state too.
inline constexpr std::string_view leader_reads_variant = "cut-leader";

inline constexpr std::string_view lack_of_roles =
    R"(the suite needs each node's role and term; add to [node]: status = { http = "GET /status", role = "/role", )"
    R"(term = "/term" }, or make the messages readable)";

// Derived from the steps of the script. Bad input: the script does not know a word of the variant.
Result<Needs> needs_of(const Test& test, std::string_view variant);

}  // namespace faultline::suite
