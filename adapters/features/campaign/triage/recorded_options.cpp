#include "recorded_options.hpp"

#include "adapters/platform/toml_text.hpp"
#include "adapters/run/run_config.hpp"
#include "adapters/run/schedule_file.hpp"
#include "history/base/phrases.hpp"

namespace faultline::triage {

// What has not changed keeps its spelling.
std::string RecordedOptions::to_toml() const {
  toml::table table = parse_toml(toml);
  if (seed != config->seed) table.insert_or_assign("seed", std::to_string(seed));
  if (time_limit != config->time_limit)
    table.insert_or_assign("time-limit", fmt::format("{}ms", time_limit / std::chrono::milliseconds(1)));
  if (is_online != config->check.is_online) table.insert_or_assign("online", is_online);
  if (keeps_going != config->check.keeps_going) table.insert_or_assign("keep-going", keeps_going);
  for (const auto& [name, path] : {std::pair("system", system), {"schedule", schedule}, {"out", out}}) {
    table.erase(name);
    if (!path.empty()) table.insert(name, path.string());
  }
  toml::table values;
  values.insert(parameters.begin(), parameters.end());
  if (!values.empty()) table.insert_or_assign("parameters", std::move(values));
  return toml_text(table);
}

RecordedOptions RecordedOptions::fitted_to(const Schedule& faults) const {
  toml::table table = parse_toml(toml);
  // A key of another fault group, and a list of actions, would each ask for faults that the schedule no longer has.
  const std::vector<std::string> names = runner::packages_of(faults);
  toml::table groups;
  bool has_keys = false;
  for (const std::string& name : names) {
    const toml::table* recorded = table["nemesis"][name].as_table();
    toml::table keys = recorded != nullptr ? *recorded : toml::table();
    if (name == "power" && uses_disk_images) keys.insert_or_assign("mechanism", "image");
    has_keys = has_keys || !keys.empty();
    groups.insert(name, std::move(keys));
  }
  table.insert_or_assign("nemesis", names.empty() ? "none" : join(names, ","));
  if (has_keys) table.insert_or_assign("nemesis", std::move(groups));
  if (!has_endpoints) table.erase("actions");
  // The rate of a finding includes the runs in which a trigger does not come.
  table.insert_or_assign("require-faults", "none");
  RecordedOptions fitted = *this;
  fitted.toml = toml_text(table);
  fitted.schedule.clear();
  return fitted;
}

}  // namespace faultline::triage
