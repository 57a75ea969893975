#include "deployment_options.hpp"

#include <fmt/format.h>

#include <faultline/live/leftovers.hpp>

#include "adapters/features/deployment/run/commands/shell.hpp"
#include "adapters/features/deployment/run/deployment_config.hpp"
#include "adapters/features/deployment/run/faults/fault_plan.hpp"
#include "adapters/features/deployment/run/faults/host_survey.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/read_file.hpp"
#include "history/base/sha256.hpp"
#include "inventory.hpp"

namespace faultline::cli {
namespace {

std::string plan_text(const runner::RunConfig& config, runner::ActionsFile::Wording wording) {
  if (deployment_of(config).hosts) return runner::fault_plan(config);
  const runner::DeploymentConfig& deployment = deployment_of(config);
  std::vector<std::string> lines =
      split(deployment.command.empty() ? deployment.actions.plan(wording) : "\n  " + deployment.command, '\n');
  std::ranges::transform(lines, lines.begin(), runner::shown_line);
  const char* const line_break = wording == runner::ActionsFile::Wording::shown ? "\n" : "";
  return fmt::format("While it tests {}, faultline executes:{}{}", join(config.system.access.urls, ","), line_break,
                     join(lines, "\n"));
}

}  // namespace

std::string deployment_plan(const runner::RunConfig& config) {
  return plan_text(config, runner::ActionsFile::Wording::shown);
}

Result<std::string> surveyed_plan(const runner::RunConfig& config) {
  if (!deployment_of(config).hosts) return deployment_plan(config);
  const auto members = runner::survey_hosts(config);
  if (!members) return members.error();
  return members.value() + "\n" + deployment_plan(config);
}

Result<void> agree_to_deployment(const runner::RunConfig& config, bool says_yes, Console& console) {
  if (!deployment_of(config).acts()) return {};
  const bool has_actions = deployment_of(config).command.empty();
  const std::string plan = deployment_plan(config);
  const std::string hash = hexadecimal(sha256(plan_text(config, runner::ActionsFile::Wording::hashed)));
  const auto state = live::leftovers_directory();
  const auto record = state && has_actions ? state.value() / "agreed" / hash : std::filesystem::path();
  std::error_code ignored;
  if (says_yes || has_yes_variable() || std::filesystem::exists(record, ignored)) {
    if (has_actions) console.note(plan);
  } else if (const auto shown = can_ask() ? surveyed_plan(config) : plan; !shown) {
    return shown.error();
  } else if (!asks_and_agrees(shown.value(), "Execute that?", console)) {
    return Error::bad_input(fmt::format("these {} need your consent, and nothing was touched",
                                        deployment_of(config).hosts ? "faults" : "commands"),
                            "confirm with --yes, or FAULTLINE_YES=1");
  }
  if (record.empty()) return {};
  std::filesystem::create_directories(record.parent_path(), ignored);
  (void)write_file(record, plan + "\n").ok();  // without it, the user is only asked again
  return {};
}

}  // namespace faultline::cli
