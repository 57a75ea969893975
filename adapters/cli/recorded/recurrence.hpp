// Whether what a live run found comes again when its faults are repeated. A live run is no proof that it would: so it is counted, beside
// the run, how often it was tried and how often it came.
#pragma once

#include <cstddef>
#include <filesystem>
#include <string>
#include <string_view>
#include <vector>

namespace faultline::cli {

// What verdict.json, or the output of a run, calls its anomalies, each once.
std::vector<std::string> classes_in(std::string_view verdict);
// Whether they have one in common.
bool share_a_class(const std::vector<std::string>& a, const std::vector<std::string>& b);

struct Tally {
  std::size_t tries = 1, came = 1;  // the run itself was the first
};
Tally read_tally(const std::filesystem::path& run);
// Best effort: a run that lies where nobody may write is not counted.
void add_to_tally(const std::filesystem::path& run, std::size_t tries, std::size_t came);

// "did not recur in 1 try; it came in 3 of 3 before"
std::string recurrence_text(bool came, std::size_t tries, const Tally& before);

}  // namespace faultline::cli
