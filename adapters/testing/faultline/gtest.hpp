// The assertions for GoogleTest. Link faultline::testing, and your own GoogleTest.
//
//   EXPECT_TRUE(faultline::stress_test("stack", [] { return Stack(); }, {{"push", …}, {"pop", …}}));
//   EXPECT_TRUE(faultline::is_linearizable(MyModel{}, recorder.history()));
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>
#include <string>

#include <faultline/recorder.hpp>
#include <faultline/stress.hpp>
#include <faultline/testing.hpp>

namespace faultline {
namespace detail {

// Names the page after the running test.
template <class Options>
Options for_current_test(Options options) {
  const ::testing::TestInfo* test = ::testing::UnitTest::GetInstance()->current_test_info();
  if (test == nullptr || !options.page.empty()) return options;
  std::string name = std::string(test->test_suite_name()) + "." + test->name();
  std::ranges::replace(name, '/', '-');
  // A test may fail more than once, and each message names a page of its own.
  const int earlier = test->result()->total_part_count();
  options.page = "faultline-" + name + (earlier == 0 ? "" : "-" + std::to_string(earlier + 1)) + ".html";
  return options;
}

// GoogleTest prints nothing of an assertion that passes, so its warnings are printed here.
inline ::testing::AssertionResult reported(const AssertionOutcome& outcome) {
  for (const std::string& warning : outcome.warnings) std::printf("faultline: warning: %s\n", warning.c_str());
  return ::testing::AssertionResult(outcome.passed) << "\n" << outcome.message;
}

}  // namespace detail

// See run_stress_test() in stress.hpp. A failure prints the counterexample and writes a page, as is_linearizable() does.
template <class M, class Make>
::testing::AssertionResult stress_test(const M& model, Make make,
                                       std::initializer_list<StressOperation<detail::ObjectOf<Make>>> operations,
                                       const StressOptions& options = {}) {
  return detail::reported(run_stress_test(model, std::move(make), operations, detail::for_current_test(options)));
}

// `model` is a model of your own, one of the catalogue, or the name of one. A failure prints the counterexample, and
// writes faultline-SUITE.TEST.html into the working directory unless `options` name another page.
template <class M>
::testing::AssertionResult is_linearizable(const M& model, const History& history,
                                           const AssertionOptions& options = {}) {
  return detail::reported(check_assertion(history, model, detail::for_current_test(options)));
}

}  // namespace faultline
