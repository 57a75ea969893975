#include "feature.hpp"

#include "adapters/configure/supplies.hpp"
#include "adapters/features/campaign/commands/merge_command.hpp"
#include "adapters/features/campaign/feature.hpp"
#include "adapters/features/setup/doctor.hpp"
#include "commands/doctor_messages.hpp"
#include "commands/hunt_command.hpp"
#include "commands/suite_directory.hpp"
#include "commands/suite_offer.hpp"
#include "commands/upgrade_run.hpp"
#include "hunt/hunt_directory.hpp"
#include "playing/message_reading.hpp"
#include "playing/suite_run.hpp"
#include "presets/preset_options.hpp"

namespace faultline::cli {
namespace {

MessageExamination examine_messages(live::Target& target) {
  return {findings_of_messages(target), runner::reader_of(target)->summary().messages > 0};
}

int run_or_test_upgrade(const Request& asked, Console& console) {
  const UpgradeRun upgrade = plan_upgrade_run(asked, console);
  return run_and_print(upgrade.request, console, upgrade.schedule ? &*upgrade.schedule : nullptr);
}

int campaign_or_hunt(const Request& asked, Console& console) {
  return campaign_command(asked, console, [&](campaign::Matrix matrix, const std::string& toml) {
    return hunt(std::move(matrix), toml, asked, console);
  });
}

int merge_any_shards(const Request& asked, Console& console) {
  if (std::ranges::any_of(asked.arguments, is_suite_directory)) return merge_suite_directories(asked, console);
  return merge_command(asked, console, [&](campaign::Matrix plan, const campaign::CampaignPages& pages) {
    return merge_hunts(std::move(plan), asked.arguments, pages, console);
  });
}

}  // namespace

Feature suite_feature() {
  const Supplies supplies{
      .sampler = {sample_parameters, sample_cluster, sample_load, sample_faults_of_preset, with_snapshot_action},
      .extension = std::make_shared<runner::SuiteRun>(),
      .examine_messages = examine_messages};
  return {.name = "suite",
          .commands = {{"suite", suite_command},
                       {"hunt", hunt_command},
                       {"run", run_or_test_upgrade},
                       {"campaign", campaign_or_hunt},
                       {"merge", merge_any_shards}},
          .supplies = std::make_shared<Supplies>(supplies)};
}

}  // namespace faultline::cli
