// StoredRun: the one reader of the verdict in a run directory, whichever version has written it.
#pragma once

#include <filesystem>

#include "adapters/platform/read_file.hpp"
#include "reports/stored/verdict.hpp"

namespace faultline::runner {

// For the few that write or copy the file; tests/tidy lists them.
inline constexpr const char* verdict_file = "verdict.json";

class StoredRun {
 public:
  explicit StoredRun(const std::filesystem::path& directory)
      : verdict_(stored::parse_verdict(read_file(directory / verdict_file).value_or(""))) {}
  // From the bytes of that file, or from what `--json` printed.
  static StoredRun of_text(std::string_view json) { return {std::in_place, json}; }

  // False if the file is missing or damaged, as after a kill. The outcome is then a harness error.
  [[nodiscard]] bool has_verdict() const { return verdict_.is_map(); }
  // In today's form; null if there is none.
  [[nodiscard]] const Value& verdict() const { return verdict_; }
  [[nodiscard]] RunOutcome outcome() const { return stored::outcome_in(verdict_); }
  [[nodiscard]] std::vector<TestGoal> goals() const { return stored::goals_in(verdict_); }
  [[nodiscard]] std::vector<Property> properties() const { return stored::properties_in(verdict_); }

 private:
  StoredRun(std::in_place_t, std::string_view json) : verdict_(stored::parse_verdict(json)) {}

  Value verdict_;
};

}  // namespace faultline::runner
