#include "turns.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

namespace faultline::campaign {
namespace {

// A test that is never reached must not keep all others from their second round.
constexpr std::size_t vain_tries_of_a_round = 3;

// In a whole suite, other tests wait for all of these, so they take no turns.
bool is_awaited_basic(const SuiteCase& one) {
  return !one.is_named && suite::is_basic(one.test) && suite::find_test(one.test).value()->proves && !one.is_minor();
}

}  // namespace

bool has_own_turns(const suite::Needs& needs) { return needs.nodes % 2 == 0; }

Turns::Turns(const SuiteCases& cases, bool gives_marks)
    : cases_(cases), gives_marks_(gives_marks), spoilt_(cases.size()) {
  std::map<std::pair<std::string, bool>, std::size_t> leaders;
  for (const SuiteCase& one : cases_) {
    const std::size_t index = leader_.size();
    leader_.push_back(leaders.try_emplace({one.test, has_own_turns(one.needs)}, index).first->second);
    for (const Incident& incident : one.incidents) tests_[incident.finding].insert(one.test);
  }
}

std::size_t Turns::turns_taken(std::size_t index) const {
  const SuiteCase& one = cases_[index];
  const std::size_t plays = one.passes + (gives_marks_ ? 0 : spoilt_[index]);
  return plays > 0 && one.is_minor() ? 0 : plays;
}

std::size_t Turns::vain_tries(std::size_t index) const {
  return cases_[index].misses + cases_[index].incidents.size() + (gives_marks_ ? spoilt_[index] : 0);
}

std::vector<Turn> Turns::order(std::span<const std::size_t> waiting, std::span<const std::size_t> running) const {
  // Both are by leader.
  std::vector<std::size_t> turns(cases_.size()), tries(cases_.size());
  for (std::size_t index = 0; index < cases_.size(); ++index) {
    turns[leader_[index]] += turns_taken(index) + running[index];
    tries[leader_[index]] += vain_tries(index);
  }
  // Within a test, what has not been tried comes first.
  std::set<std::tuple<bool, std::size_t, std::size_t>> by_promise;
  for (const std::size_t index : waiting)
    by_promise.emplace(ends_most_runs(cases_[index].settings), cases_[index].misses + spoilt_[index], index);

  std::multimap<std::tuple<std::size_t, std::size_t, std::size_t>, Turn> by_turn;
  for (const auto& [is_avoided, plays, index] : by_promise) {
    const std::size_t leader = leader_[index];
    const bool is_awaited = is_awaited_basic(cases_[index]);
    const std::size_t own_tries = is_awaited ? 0 : tries[leader];
    const std::size_t round = is_awaited ? 0 : turns[leader]++ + own_tries / vain_tries_of_a_round;
    by_turn.emplace(std::tuple(round, own_tries, leader), Turn{index, round});
  }
  std::vector<Turn> ordered;
  ordered.reserve(by_turn.size());
  for (const auto& [place, turn] : by_turn) ordered.push_back(turn);
  return ordered;
}

void Turns::add_run_without_finding(std::span<const std::size_t> played) {
  ++runs_[cases_[played.front()].settings].all;
}

void Turns::add_run_with_finding(std::span<const std::size_t> played, std::size_t position,
                                 const std::string& finding) {
  const std::size_t struck = played[position];
  std::set<std::string>& tests = tests_[finding];
  tests.insert(cases_[struck].test);
  SettingsRuns& runs = runs_[cases_[struck].settings];
  ++runs.all;
  if (tests.size() > 1) ++runs.with_earlier_finding;
  for (const std::size_t index : played.first(position)) spoilt_[index] += index == struck ? 0 : 1;
  for (const std::size_t index : played.subspan(position + 1)) cut_off_.insert(index);
}

bool Turns::is_frequent(const std::string& finding) const {
  constexpr std::size_t many_tests = 3;
  return tests_.contains(finding) && tests_.at(finding).size() >= many_tests;
}

// With a small threshold, for example, a bug of snapshots strikes in any test.
bool Turns::ends_most_runs(const Options& settings) const {
  const auto runs = runs_.find(settings);
  if (runs == runs_.end()) return false;
  return runs->second.with_earlier_finding >= 2 && 2 * runs->second.with_earlier_finding >= runs->second.all;
}

}  // namespace faultline::campaign
