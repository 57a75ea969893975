#include "marks.hpp"

#include <algorithm>
#include <array>

#include "nemesis/fields.hpp"

namespace faultline::campaign {

using namespace stored_fields;

namespace {

constexpr auto names_of_marks =
    std::to_array<std::string_view>({"untested", "passed", "harmed", "unconfirmed", "known", "failed", "regressed"});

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

std::string_view to_string(TestMark::Kind kind) { return names_of_marks.at(static_cast<std::size_t>(kind)); }

Value marks_to_value(const TestMarks& marks) {
  std::vector<Value::Entry> tests;
  for (const auto& [test, mark] : marks) {
    std::vector<Value::Entry> passed;
    for (const auto& [variant, gaps] : mark.passed) passed.emplace_back(variant, list_of_strings(gaps));
    tests.emplace_back(test, Value::map({{"mark", to_string(mark.kind)},
                                         {"passed", Value::map(std::move(passed))},
                                         {"failing", list_of_strings(mark.failing)},
                                         {"out_of_reach", list_of_strings(mark.out_of_reach)},
                                         {"refused", list_of_strings(mark.refused)}}));
  }
  return Value::map(std::move(tests));
}

TestMarks marks_from_value(const Value& value) {
  TestMarks marks;
  for (const auto& [test, stored] : entries_in(value)) {
    TestMark& mark = marks[as_string(test)];
    const auto* const name = std::ranges::find(names_of_marks, as_string(stored.get("mark")));
    if (name != names_of_marks.end()) mark.kind = static_cast<TestMark::Kind>(name - names_of_marks.begin());
    for (const auto& [variant, gaps] : entries_in(stored.get("passed")))
      mark.passed[as_string(variant)] = strings_in<std::set<std::string>>(gaps);
    mark.failing = strings_in<std::set<std::string>>(stored.get("failing"));
    mark.out_of_reach = strings_in<std::set<std::string>>(stored.get("out_of_reach"));
    mark.refused = strings_in<std::set<std::string>>(stored.get("refused"));
  }
  return marks;
}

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
