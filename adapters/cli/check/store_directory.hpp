// Directories that hold a history: a test in the store of Jepsen or Maelstrom, and a run of Faultline.
#pragma once

#include <faultline/result.hpp>

#include <string>

namespace faultline::cli {

// The path itself if it is a file or a report of etcd's robustness tests; else the history in that directory, or in its
// `latest`. Bad input: there is none.
Result<std::string> history_file(const std::string& path);

// Maelstrom stores a test as store/WORKLOAD/TIME/. The workload if it is one of the convergence_models, whose
// operations alone do not show that replicas may lag; else empty.
std::string model_of_store(const std::string& file);

}  // namespace faultline::cli
