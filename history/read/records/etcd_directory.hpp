// The report directory of etcd's robustness tests as an `mvcc` history. Not installed.
//
// It reads client-*/operations.json and client-*/watch.json, whose fields are those of etcd's tests/robustness/model. A
// report may lack clients, so the history lets others write to other keys, and compact.
#pragma once

#include <faultline/formats.hpp>

#include "read/mapping/inferences.hpp"

namespace faultline {

bool is_etcd_directory(const std::string& path);
Result<ReadResult> read_etcd_directory(const std::string& path, const ReadOptions& options,
                                       const InferenceFilter& filter = {});

}  // namespace faultline
