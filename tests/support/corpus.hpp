// The corpus of recorded histories with known verdicts. It is not part of the project: FAULTLINE_SHARED names the
// directory that holds `histories/` (default: ../shared beside the source). Tests skip where it is absent.
#pragma once

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include <faultline/formats.hpp>

#include "paths.hpp"
#include "requirements.hpp"

namespace faultline {

inline std::filesystem::path corpus_directory() {
  const char* shared = std::getenv("FAULTLINE_SHARED");
  return std::filesystem::path(shared != nullptr ? shared : source_path("../shared")) / "histories";
}

// A directory that FAULTLINE_SHARED names counts as present, so that a mistyped name fails instead of skipping.
inline Result<void> corpus_present() {
  if (std::getenv("FAULTLINE_SHARED") != nullptr || std::filesystem::is_directory(corpus_directory())) return {};
  return Error::environment("the corpus of recorded histories is absent", "name its directory in FAULTLINE_SHARED");
}

// The entries of a manifest, which is a list or has one under "histories". Fails the test if there are none.
inline std::vector<Value> corpus_entries(const std::filesystem::path& manifest = "manifest.json") {
  std::ifstream file(corpus_directory() / manifest);
  const auto parsed = parse_json(std::string(std::istreambuf_iterator<char>(file), {}));
  const Value list = !parsed ? Value() : parsed.value().is_list() ? parsed.value() : parsed.value().get("histories");
  if (list.is_list() && !list.as_list().empty()) return {list.as_list().begin(), list.as_list().end()};
  ADD_FAILURE() << corpus_directory() / manifest << " lists no histories"
                << (parsed ? "" : ": " + parsed.error().to_string());
  return {};
}

}  // namespace faultline
