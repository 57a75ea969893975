// Every seed and every input that once broke something, through its target, under the compiler and the checks of all
// other tests. A target that breaks a promise ends the program and names the file.
#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <vector>

#include <faultline/assert.hpp>
#include <faultline/rng.hpp>

#include "fuzz.hpp"
#include "tests/support/paths.hpp"

namespace faultline::fuzz {
namespace {

struct Target {
  const char* name;
  void (*run)(std::string_view bytes);
};

std::vector<std::filesystem::path> files_in(const std::filesystem::path& folder) {
  std::vector<std::filesystem::path> files;
  if (!std::filesystem::exists(folder)) return files;
  for (const auto& entry : std::filesystem::directory_iterator(folder)) files.push_back(entry.path());
  std::sort(files.begin(), files.end());
  return files;
}

std::string content_of(const std::filesystem::path& file) {
  std::ifstream in(file, std::ios::binary);
  EXPECT_TRUE(in.good()) << file;
  return {std::istreambuf_iterator<char>(in), {}};
}

class Replay : public testing::TestWithParam<Target> {};

TEST_P(Replay, KeepsEveryPromiseOnSeedsAndFindings) {
  const std::filesystem::path root = source_path("tests/fuzz");
  const auto seeds = files_in(root / "corpus" / GetParam().name);
  EXPECT_FALSE(seeds.empty());
  for (const auto& folder : {root / "corpus" / GetParam().name, root / "findings" / GetParam().name}) {
    for (const auto& file : files_in(folder)) {
      std::fprintf(stderr, "%s\n", file.c_str());
      GetParam().run(content_of(file));
    }
  }
}

TEST_P(Replay, KeepsEveryPromiseOnEveryPrefixOfEverySeed) {
  const std::filesystem::path root = source_path("tests/fuzz");
  for (const auto& file : files_in(root / "corpus" / GetParam().name)) {
    const std::string whole = content_of(file);
    for (std::size_t size = 0; size < whole.size(); ++size) GetParam().run(std::string_view(whole).substr(0, size));
  }
}

// The same inputs every day: a piece of one seed takes the place of a piece of another, and a byte changes.
TEST_P(Replay, KeepsEveryPromiseOnSplicedSeeds) {
  std::vector<std::string> seeds;
  for (const auto& file : files_in(std::filesystem::path(source_path("tests/fuzz/corpus")) / GetParam().name))
    seeds.push_back(content_of(file));
  ASSERT_FALSE(seeds.empty());
  Rng rng(1);
  for (int round = 0; round < 1000; ++round) {
    std::string input = seeds[rng.below(seeds.size())];
    const std::string& other = seeds[rng.below(seeds.size())];
    const std::size_t at = rng.below(input.size() + 1);
    const std::size_t gone = rng.below(8);
    const std::size_t from = rng.below(other.size() + 1);
    input.replace(at, gone, other, from, rng.below(16));
    if (const auto byte = static_cast<char>(rng.below(256)); !input.empty() && rng.chance(0.3))
      input[rng.below(input.size())] = byte;
    GetParam().run(input);
  }
}

INSTANTIATE_TEST_SUITE_P(Targets, Replay,
                         testing::Values(Target{"jsonl", jsonl}, Target{"jepsen_edn", jepsen_edn},
                                         Target{"jepsen_log", jepsen_log}, Target{"jepsen_tsv", jepsen_tsv},
                                         Target{"kv_log", kv_log}, Target{"values", values},
                                         Target{"certificate", certificate}, Target{"schedule", schedule},
                                         Target{"settings", settings}, Target{"connection", connection},
                                         Target{"proto", proto}),
                         [](const auto& instance) { return std::string(instance.param.name); });

}  // namespace
}  // namespace faultline::fuzz
