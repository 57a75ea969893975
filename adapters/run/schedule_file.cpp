#include "schedule_file.hpp"

#include <faultline/formats.hpp>
#include <faultline/nemesis.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "adapters/platform/read_file.hpp"
#include "nemesis/action.hpp"

namespace faultline::runner {

namespace {

// The package that asks for such a fault: by its name the target knows what to prepare for.
std::string package_of(const Fault& fault) {
  const auto asked = action::read(fault);
  if (!asked) return fault.kind;
  if (const auto* action = std::get_if<action::Administer>(&asked.value()))
    return is_built_in_action(action->name) ? action->name : std::string(actions_package);
  if (find_kind(fault.kind)->package == "disk" && fault.parameters.get("lasting") == Value(true)) return "corruption";
  const auto* kill = std::get_if<action::Kill>(&asked.value());
  if (kill != nullptr && kill->hold > Duration()) return "slow-sync";
  return kill != nullptr && kill->loss != action::PowerLoss::keep ? "power"
                                                                  : std::string(find_kind(fault.kind)->package);
}

// A schedule that changes the members may also name the node that joins, which follows n1, n2 and so on.
Nodes with_joining_member(Nodes nodes, const Value& schedule) {
  const auto unchecked = schedule_from_value(schedule, {});
  const bool is_numbered = !nodes.empty() && nodes.back() == fmt::format("n{}", nodes.size());
  if (is_numbered && unchecked && std::ranges::count(packages_of(unchecked.value()), "membership") > 0)
    nodes.push_back(fmt::format("n{}", nodes.size() + 1));
  return nodes;
}

}  // namespace

Result<ScheduleFile> ScheduleFile::read(const std::filesystem::path& file) {
  const auto bytes = read_file(file);
  if (!bytes) return bytes.error();
  const auto value = parse_json(bytes.value());
  if (!value) return in_file(file.string(), value.error());
  return ScheduleFile{file, value.value()};
}

Result<Schedule> ScheduleFile::for_nodes(const Nodes& nodes) const {
  auto schedule = schedule_from_value(value, with_joining_member(nodes, value));
  if (schedule) return schedule;
  return Error::bad_input(fmt::format("{}: {}", path.string(), schedule.error().message), schedule.error().remedy);
}

Result<Schedule> read_schedule(const std::filesystem::path& file) {
  const auto read = ScheduleFile::read(file);
  return read ? read.value().for_nodes({}) : read.error();
}

std::vector<std::string> packages_of(const Schedule& schedule) {
  std::vector<std::string> names;
  for (const Decision& decision : schedule.decisions) {
    const std::string name = package_of(decision.fault);
    if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
  }
  for (const ComposedEpisode& episode : schedule.episodes) {
    for (const std::string& name : groups_of(episode)) {
      if (std::ranges::count(names, name) == 0) names.push_back(name);
    }
  }
  return names;
}

}  // namespace faultline::runner
