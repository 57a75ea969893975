// Puts the attempts of several shards into one directory. The shards stay as they are.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

#include "ledger/attempts.hpp"

namespace faultline::campaign {

// Bad input: `out` is one of the shards, or a merge would replace one that lies within it.
Result<void> spare_shards(const std::vector<std::string>& shards, const std::filesystem::path& out);

// Copies a directory, without links. It need not exist.
Result<void> copy_tree(const std::filesystem::path& from, const std::filesystem::path& to);

// Writes campaign.toml, results.jsonl and `runs`, in place of an earlier merge of this plan. It keeps each attempt that has
// or may hide a finding, and the others up to the disk budget. Bad input: `out` has other results, or the shards have
// tested different builds.
Result<void> merge_attempts(const Matrix& plan, const std::string& toml, std::vector<Attempts> shards,
                            const std::filesystem::path& out);

}  // namespace faultline::campaign
