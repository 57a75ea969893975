// The mark of each test of the Raft suite, as a later night or a pull request compares with it. Pure.
#pragma once

#include <faultline/value.hpp>

#include <set>

#include "history/notes/stored_fields.hpp"
#include "reports/campaign_report.hpp"

namespace faultline::campaign {

struct TestMark {
  enum class Kind : std::uint8_t {
    untested,
    passed,
    harmed,       // It met a finding, which is not shown to be the doing of its rule.
    unconfirmed,  // It met a known finding that was not expected in it, and the repeats have not confirmed that.
    known,
    failed,
    regressed,  // The repeats have confirmed it.
  };
  Kind kind = Kind::untested;
  // The variants that have passed, each with the settings with which it was planned and has no result.
  std::map<std::string, std::set<std::string>> passed = {};
  std::set<std::string> failing = {};       // the variants that have met a finding
  std::set<std::string> out_of_reach = {};  // the variants that were blocked, or did not apply
  std::set<std::string> refused = {};       // the variants that a night has reported as refused by the server
};

using TestMarks = std::map<std::string, TestMark>;  // by test

inline constexpr auto names_of_marks =
    std::to_array<std::string_view>({"untested", "passed", "harmed", "unconfirmed", "known", "failed", "regressed"});

inline std::string_view to_string(TestMark::Kind kind) { return names_of_marks.at(static_cast<std::size_t>(kind)); }

void list_fields(auto& io, TestMark& mark) {
  io("mark", stored_fields::as_word(mark.kind, names_of_marks));
  io("passed", mark.passed);
  io("failing", mark.failing);
  io("out_of_reach", mark.out_of_reach);
  io("refused", mark.refused);
}

inline Value marks_to_value(const TestMarks& marks) { return stored_fields::stored_value(marks); }
inline TestMarks marks_from_value(const Value& value) { return stored_fields::read_stored<TestMarks>(value); }

struct Baseline {
  std::string utc = {}, commit = {};
  TestMarks marks = {};
  std::set<std::string> accepted_findings = {};  // their ids
  // The nights are numbered from 1. What no night has played is absent from the maps.
  std::size_t nights = 0;
  std::map<std::string, std::size_t> case_nights = {};      // by case_key(): the last night that played it
  std::map<std::string, std::size_t> result_nights = {};    // by test: the last night that gave it a result
  std::map<std::string, std::size_t> workload_nights = {};  // by workload: the last night that ran it
  std::set<std::string> faults = {};                        // that any of them had; see lost_faults.hpp

  [[nodiscard]] bool has_passed(const std::string& test, const std::string& variant, const std::string& settings) const;
  [[nodiscard]] bool was_out_of_reach(const std::string& test, const std::string& variant) const;
  [[nodiscard]] bool has_failed(const std::string& test) const;
  // Adds a later night. A test keeps its mark if that night has not played it, and a regression stays one until the
  // test passes again.
  void add_night(const TestMarks& night);
  [[nodiscard]] Comparison compare(const TestMarks& now) const;
};

}  // namespace faultline::campaign
