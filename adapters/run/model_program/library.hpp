// A model program that is a shared library. It is loaded in a forked child, which also runs the search. So a model that
// crashes, hangs or calls exit() ends only that child, and can neither set the exit code nor cost the history.
#pragma once

#include <functional>
#include <string>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "checker/program/program.hpp"

namespace faultline::model {

// Returns the bytes that `task` has returned in the child. `gives_up` is polled meanwhile, and `call_limit` applies to each
// call of the library.
Result<std::string> run_with_library(const std::string& path, const std::function<bool()>& gives_up,
                                     Duration call_limit, const std::function<std::string(ModelChannel&)>& task);

}  // namespace faultline::model
