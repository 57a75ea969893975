// The assertion for GoogleTest. Link faultline::testing, and your own GoogleTest.
//
//   EXPECT_TRUE(faultline::is_linearizable(MyModel{}, recorder.history()));
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include <faultline/recorder.hpp>
#include <faultline/testing.hpp>

namespace faultline {
namespace detail {

// Names the page after the running test.
inline AssertionOptions for_current_test(AssertionOptions options) {
  const ::testing::TestInfo* test = ::testing::UnitTest::GetInstance()->current_test_info();
  if (test == nullptr || !options.page.empty()) return options;
  std::string name = std::string(test->test_suite_name()) + "." + test->name();
  std::ranges::replace(name, '/', '-');
  // A test may fail more than once, and each message names a page of its own.
  const int earlier = test->result()->total_part_count();
  options.page = "faultline-" + name + (earlier == 0 ? "" : "-" + std::to_string(earlier + 1)) + ".html";
  return options;
}

}  // namespace detail

// `model` is a model of your own, one of the catalogue, or the name of one. A failure prints the counterexample, and
// writes faultline-SUITE.TEST.html into the working directory unless `options` name another page.
template <class M>
::testing::AssertionResult is_linearizable(const M& model, const History& history,
                                           const AssertionOptions& options = {}) {
  const AssertionOutcome outcome = check_assertion(history, model, detail::for_current_test(options));
  return ::testing::AssertionResult(outcome.passed) << "\n" << outcome.message;
}

}  // namespace faultline
