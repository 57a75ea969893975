#include "nights.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "adapters/features/suite/planning/compare/rechecks.hpp"

namespace faultline::campaign {
namespace {

using NeedsCommand = bool (*)(const suite::Needs&);

// A correct server may refuse a removal in these tests, but it takes a new member.
constexpr std::array<NeedsCommand, 3> server_commands{[](const suite::Needs& needs) { return needs.compaction; },
                                                      [](const suite::Needs& needs) { return needs.working_transfer; },
                                                      [](const suite::Needs& needs) { return needs.spare; }};

std::size_t last_night_of(const std::map<std::string, std::size_t>& nights, const std::string& key) {
  return nights.contains(key) ? nights.at(key) : 0;
}

bool is_still_failing(const SuiteCase& one, const Baseline& earlier) {
  if (!earlier.marks.contains(one.test)) return false;
  const TestMark& mark = earlier.marks.at(one.test);
  const bool has_failed = mark.kind >= TestMark::Kind::failed && mark.failing.contains(one.variant);
  return has_failed || mark.refused.contains(one.variant);
}

// Only a case that has passed before can show that the server has begun to refuse a command. These have the usual
// settings and size, so that they can share a cluster.
std::set<std::string> cases_for_commands(const SuiteCases& cases, const Baseline& earlier) {
  const auto promise = [&earlier](const SuiteCase* one) {
    const bool has_passed = earlier.has_passed(one->test, one->variant, settings_key(*one));
    return std::pair(!has_passed, last_night_of(earlier.case_nights, case_key(*one)));
  };
  std::set<std::string> keys;
  for (const NeedsCommand needs_command : server_commands) {
    std::vector<const SuiteCase*> candidates;
    for (const SuiteCase& one : cases) {
      const bool is_usual = one.settings == cases.front().settings && one.needs.nodes == suite::Needs().nodes;
      const bool is_quick = one.needs.stories == 1 && !one.runs_alone;
      if (needs_command(one.needs) && one.lack.empty() && is_usual && is_quick) candidates.push_back(&one);
    }
    if (!candidates.empty()) keys.insert(case_key(*std::ranges::min(candidates, {}, promise)));
  }
  return keys;
}

// By test: the last night that played it, and whether that night gave it a result. A test that is never reached must
// not come first every night.
std::map<std::string, std::pair<std::size_t, bool>> last_turns(const SuiteCases& cases, const Baseline& earlier) {
  std::map<std::string, std::pair<std::size_t, bool>> turns;
  for (const SuiteCase& one : cases) {
    const std::size_t with_result = last_night_of(earlier.result_nights, one.test);
    turns[one.test] = std::max({turns[one.test], std::pair(with_result, with_result > 0),
                                std::pair(last_night_of(earlier.case_nights, case_key(one)), false)});
  }
  return turns;
}

}  // namespace

std::string case_key(const SuiteCase& one) {
  const std::string settings = settings_key(one);
  return one.test + ":" + one.variant + (settings.empty() ? "" : " " + settings);
}

void put_oldest_first(SuiteCases& cases, const Baseline& earlier) {
  const std::set<std::string> for_commands = cases_for_commands(cases, earlier);
  const auto turns = last_turns(cases, earlier);
  // Turns places a test by its first case, and takes its cases in their order.
  using Rank = std::tuple<bool, bool, std::pair<std::size_t, bool>, std::size_t>;
  std::multimap<Rank, SuiteCase> by_rank;
  for (SuiteCase& one : cases) {
    const bool is_requested = one.needs.groups.contains("upgrade") && one.lack.empty();
    const bool is_urgent = is_still_failing(one, earlier) || for_commands.contains(case_key(one));
    const Rank rank(!is_requested, !is_urgent, turns.at(one.test), last_night_of(earlier.case_nights, case_key(one)));
    one.last_night = is_urgent || is_requested ? 0 : turns.at(one.test).first;
    by_rank.emplace(rank, std::move(one));
  }
  cases.clear();
  for (auto& [rank, one] : by_rank) cases.push_back(std::move(one));
}

void record_cases(PastCampaign& night, const SuiteCases& cases, TestMarks marks, const Comparison& comparison) {
  night.marks = std::move(marks);
  for (const RefusedTest& test : comparison.refused)
    night.marks[test.name].refused.insert(test.variants.begin(), test.variants.end());
  for (const SuiteCase& one : cases) {
    const bool was_ruled_out = !one.lack.empty() && one.seconds > 0;
    if (one.passes + one.misses + one.incidents.size() > 0 || was_ruled_out) night.played.insert(case_key(one));
  }
}

}  // namespace faultline::campaign
