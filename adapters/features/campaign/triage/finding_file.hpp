// A saved finding: a Reproducer as one small TOML file. A bundle has one, and a copy in the user's repository is a
// regression test. docs/internals/confirmations.md describes the format.
#pragma once

#include "reproducer.hpp"

namespace faultline::triage {

// Its name in a bundle, and in a shrunk run.
inline constexpr const char* finding_file = "finding.toml";

// The error names the file and the line.
Result<Reproducer> read_finding_file(const std::filesystem::path& file);

// The description is named by a path relative to the file if it is below `root`, so that they can move together; the
// default is the file's own directory. REQUIRES: the reproducer has one finding.
Result<void> write_finding_file(const std::filesystem::path& file, const Reproducer& reproducer,
                                const std::filesystem::path& root = {});

// Whether the file is meant to be a saved finding, although it may not be readable as one.
bool has_finding_table(const std::filesystem::path& file);

// The TOML files of a directory, and the saved findings in its subdirectories, by their paths.
std::vector<std::filesystem::path> finding_files_in(const std::filesystem::path& directory);

}  // namespace faultline::triage
