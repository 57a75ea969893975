// The check behind an assertion, for any test framework. gtest.hpp adapts it to GoogleTest.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <faultline/checker.hpp>

namespace faultline {

struct AssertionOptions {
  // A limit that is not set here is one minute, or 2 GiB: a test has to end.
  CheckOptions check = {};
  std::string page = {};          // the HTML file that is written unless the history passes; empty: none
  std::string test_command = {};  // runs the test again
};

struct AssertionOutcome {
  // Only a verified `valid` passes. Bad input, a limit, a history that tests nothing and a result that the model does not
  // check do not.
  bool passed = false;
  std::string message;  // the result as `faultline check` prints it, and the counterexample
  // What a pass has left out, such as that no calls overlapped. They are part of the message too.
  std::vector<std::string> warnings = {};
};

namespace detail {
CheckOptions with_test_limits(CheckOptions options);
}  // namespace detail

// Checks the history, verifies the verdict, and writes the page. The model is a name of the catalogue or an object.
AssertionOutcome check_assertion(const History& history, std::string_view model, const AssertionOptions& options = {});
AssertionOutcome check_assertion(const History& history, const AnyModel& model, const AssertionOptions& options = {});
AssertionOutcome check_assertion(const History& history, const CustomModel& model,
                                 const AssertionOptions& options = {});
template <Model M>
AssertionOutcome check_assertion(const History& history, const M& model, const AssertionOptions& options = {}) {
  return check_assertion(history, detail::erased(model), options);
}

}  // namespace faultline
