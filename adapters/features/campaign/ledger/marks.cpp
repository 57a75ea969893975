#include "marks.hpp"

#include <algorithm>
#include <array>

namespace faultline::campaign {

namespace {

// A pass of its other variants says nothing about a failure.
bool has_recovered(const TestMark& earlier, const TestMark& now) {
  const auto has_passed = [&now](const std::string& variant) { return now.passed.contains(variant); };
  return now.kind == TestMark::Kind::passed && std::ranges::all_of(earlier.failing, has_passed);
}

// Null if the test belongs in no list.
std::vector<std::string>* list_for(const TestMark& earlier, const TestMark& now, Comparison& comparison) {
  using enum TestMark::Kind;
  const bool had_failed = earlier.kind >= known;
  if (now.kind == untested) return earlier.kind == passed ? &comparison.no_longer_tested : nullptr;
  const auto passes_now = [&now](const std::string& variant) { return now.passed.contains(variant); };
  const bool is_accepted_again = !earlier.refused.empty() && std::ranges::all_of(earlier.refused, passes_now);
  const bool is_fixed = had_failed ? has_recovered(earlier, now) : is_accepted_again;
  if (now.kind == passed) return is_fixed ? &comparison.fixed : nullptr;
  if (had_failed || earlier.kind == harmed) return &comparison.still_failing;
  if (earlier.passed.empty()) return now.kind == harmed ? nullptr : &comparison.failing_without_earlier_result;
  if (now.kind == known) return &comparison.accepted;
  return now.kind >= failed ? &comparison.newly_failing : &comparison.unconfirmed;
}

}  // namespace

// Settings that the baseline never had count as passed, or a change of a default would turn the comparison off.
bool Baseline::has_passed(const std::string& test, const std::string& variant, const std::string& settings) const {
  if (!marks.contains(test)) return false;
  const auto& passed = marks.at(test).passed;
  return passed.contains(variant) && !passed.at(variant).contains(settings);
}

bool Baseline::was_out_of_reach(const std::string& test, const std::string& variant) const {
  return marks.contains(test) && marks.at(test).out_of_reach.contains(variant);
}

bool Baseline::has_failed(const std::string& test) const {
  return marks.contains(test) && marks.at(test).kind == TestMark::Kind::failed;
}

void Baseline::add_night(const TestMarks& night) {
  using enum TestMark::Kind;
  ++nights;
  for (const auto& [test, now] : night) {
    TestMark& mark = marks[test];
    if (now.kind != untested) result_nights[test] = nights;
    // A short night may play only some of the variants that have failed.
    for (const auto& variant : now.passed) {
      mark.refused.erase(variant.first);
      mark.failing.erase(variant.first);
    }
    for (const std::string& variant : now.out_of_reach) mark.refused.erase(variant);
    mark.refused.insert(now.refused.begin(), now.refused.end());
    if (mark.kind <= passed) mark.out_of_reach.insert(now.out_of_reach.begin(), now.out_of_reach.end());
    if (now.kind == untested || (now.kind == passed && !has_recovered(mark, now))) continue;
    if (now.kind == unconfirmed) continue;
    if (now.kind != passed && now.kind != regressed) mark = {};
    mark.kind = now.kind;
    mark.failing = now.failing;
    for (const auto& variant : now.passed) {
      std::set<std::string>& gaps = mark.passed.insert(variant).first->second;
      std::erase_if(gaps, [&variant](const std::string& settings) { return !variant.second.contains(settings); });
    }
  }
}

Comparison Baseline::compare(const TestMarks& now) const {
  Comparison comparison{.earlier_utc = utc, .earlier_commit = commit};
  for (const auto& [test, mark] : now) {
    const TestMark earlier = marks.contains(test) ? marks.at(test) : TestMark();
    if (auto* list = list_for(earlier, mark, comparison)) {
      list->push_back(test);
    } else if (earlier.kind == TestMark::Kind::passed && mark.kind == TestMark::Kind::passed) {
      ++comparison.still_passing;
    }
  }
  return comparison;
}

}  // namespace faultline::campaign
