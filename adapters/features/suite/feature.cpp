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
  const auto merge_hunt = [&](campaign::Matrix matrix, const std::string& toml,
                              campaign::CampaignPages pages) -> Result<CampaignReport> {
    campaign::Matrix there = matrix;
    if (auto added = add_recorded_runs(there, pages.out); !added) return added.error();
    if (auto prepared = prepare_merged(pages.out, there, toml); !prepared) return prepared.error();
    const auto merged = merge_hunts(matrix, asked.arguments, pages);
    if (!merged) return merged.error();
    pages.stopped = merged.value().why_unfinished;
    return write_hunt_pages(matrix, merged.value().state, pages, console);
  };
  return merge_command(asked, console, merge_hunt);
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
