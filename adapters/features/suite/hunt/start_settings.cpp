#include "start_settings.hpp"

#include <algorithm>

namespace faultline::campaign {

std::vector<std::string> StartSettings::add_run(const Record& record) {
  if (!record.planned) return {};
  const Planned& planned = *record.planned;
  std::vector<Setting> unproven;
  for (const auto& [name, values] : allowed_) {
    Setting setting{name, values.front()};
    if (planned.sampled.contains(name)) setting.second = planned.sampled.at(name);
    if (planned.options.contains("parameters." + name)) setting.second = planned.options.at("parameters." + name);
    if (setting.second != values.front() && !started_.contains(setting)) unproven.push_back(setting);
  }
  if (record.operations > 0) started_.insert(unproven.begin(), unproven.end());
  if (record.operations > 0 || record.outcome != Outcome::broken) return {};
  std::vector<std::string> blamed;
  for (const auto& [name, value] : unproven) {
    const bool is_to_blame = ++failures_[{name, value}] >= 3 || unproven.size() == 1;
    if (!is_to_blame || std::erase(allowed_.at(name), value) == 0) continue;
    restricted_.insert(name);
    blamed.push_back(name + "=" + value);
  }
  return blamed;
}

void StartSettings::steer(Options& options, Rng& rng) const {
  for (const std::string& name : restricted_) options.emplace("parameters." + name, rng.pick(allowed_.at(name)));
}

}  // namespace faultline::campaign
