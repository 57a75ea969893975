// Whether what a live run found comes again when its faults are repeated. A live run is no proof that it would: so it is counted, beside
// the run, how often it was tried and how often it came.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

namespace faultline::cli {

struct Tally {
  std::size_t tries = 1, came = 1;  // the run itself was the first
};
Tally read_tally(const std::filesystem::path& run);
// Best effort: a run that lies where nobody may write is not counted.
void add_to_tally(const std::filesystem::path& run, std::size_t tries, std::size_t came);

// "did not recur in 1 try; it came in 3 of 3 before"
std::string recurrence_text(bool came, std::size_t tries, const Tally& before);

}  // namespace faultline::cli
