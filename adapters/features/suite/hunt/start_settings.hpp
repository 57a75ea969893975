// StartSettings: finds the sampled values of a description's parameters that keep its cluster from starting, and keeps
// them out of a hunt's later runs. Pure.
#pragma once

#include <set>

#include <faultline/rng.hpp>

#include "adapters/features/campaign/ledger/record.hpp"

namespace faultline::campaign {

// The values that a hunt samples, by parameter. The first is its default.
using SampledValues = std::map<std::string, std::vector<std::string>>;

class StartSettings {
 public:
  explicit StartSettings(SampledValues sampled) : allowed_(std::move(sampled)) {}

  // Returns the settings that this run has shown to prevent the start, as "batch=0". A value is blamed if no run has
  // started with it, and it is the only such value of this run, or has been in three runs that did not start.
  std::vector<std::string> add_run(const Record& record);
  // Gives each parameter that has such a value one of its others.
  void steer(Options& options, Rng& rng) const;

 private:
  using Setting = std::pair<std::string, std::string>;

  SampledValues allowed_;
  std::set<std::string> restricted_;
  std::set<Setting> started_;
  std::map<Setting, std::size_t> failures_;
};

}  // namespace faultline::campaign
