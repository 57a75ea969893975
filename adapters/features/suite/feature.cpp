#include "feature.hpp"

#include "adapters/cli/run/feature_hooks.hpp"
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

struct SuiteHooks final : FeatureHooks, MessagePort {
  Result<void> settle_options(RunRequest& request) const override {
    return request.settings.given("preset") ? sample_settings(request.settings) : Result<void>();
  }

  void read_options(const Settings& settings, runner::RunConfig& config) const override {
    const auto extension = std::make_shared<runner::SuiteRun>();
    extension->writes_landmarks = settings.flag("landmarks");
    config.extensions.push_back(extension);
  }

  Result<void> choose_faults(RunRequest& request, runner::RunConfig& config) const override {
    return request.settings.given("preset") ? choose_faults_of_preset(request, config) : Result<void>();
  }

  [[nodiscard]] std::optional<Schedule> complete_schedule(const runner::RunConfig& config) const override {
    return with_snapshot_action(config);
  }

  MessageExamination examine_messages(live::Target& target) const override {
    return {findings_of_messages(target), runner::reader_of(target)->summary().messages > 0};
  }
};

int run_or_test_upgrade(Settings settings, Console& console) {
  const auto upgrade = settings.given("schedule") ? std::nullopt : plan_upgrade_run(settings, console);
  return upgrade ? run_schedule(std::move(settings), *upgrade, console) : run_command(std::move(settings), console);
}

int campaign_or_hunt(const Settings& settings, Console& console) {
  return campaign_command(settings, console, [&](campaign::Matrix matrix, const std::string& toml) {
    return hunt(std::move(matrix), toml, settings, console);
  });
}

int merge_any_shards(const Settings& settings, Console& console) {
  if (std::ranges::any_of(settings.arguments(), is_suite_directory)) return merge_suite_directories(settings, console);
  const auto merge_hunt = [&](campaign::Matrix matrix, const std::string& toml,
                              campaign::CampaignPages pages) -> Result<CampaignReport> {
    campaign::Matrix there = matrix;
    if (auto added = add_recorded_runs(there, pages.out); !added) return added.error();
    if (auto prepared = prepare_merged(pages.out, there, toml); !prepared) return prepared.error();
    const auto merged = merge_hunts(matrix, settings.arguments(), pages);
    if (!merged) return merged.error();
    pages.stopped = merged.value().why_unfinished;
    return write_hunt_pages(matrix, merged.value().state, pages, console);
  };
  return merge_command(settings, console, merge_hunt);
}

}  // namespace

Feature suite_feature() {
  return {.name = "suite",
          .commands = {{"suite", suite_command},
                       {"hunt", hunt_command},
                       {"run", run_or_test_upgrade},
                       {"campaign", campaign_or_hunt},
                       {"merge", merge_any_shards}},
          .hooks = std::make_shared<SuiteHooks>()};
}

}  // namespace faultline::cli
