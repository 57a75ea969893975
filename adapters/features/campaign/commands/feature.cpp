#include "adapters/features/campaign/feature.hpp"

#include "adapters/cli/run/features.hpp"
#include "adapters/features/simulator/commands/sim_commands.hpp"
#include "merge_command.hpp"

namespace faultline::cli {

// The suite replaces `campaign` and `merge` by ones that also take hunts.
Feature campaign_feature() {
  const auto campaign = [](const Settings& settings, Console& console) {
    const auto refuse_hunt = [&console](const auto&...) { return fail(require_feature("suite").error(), console); };
    return campaign_command(settings, console, refuse_hunt);
  };
  const auto merge = [](const Settings& settings, Console& console) {
    return merge_command(settings, console, [](const auto&...) { return require_feature("suite").error(); });
  };
  const auto shrink = [](const Settings& settings, Console& console) {
    return shrink_command(settings, console, [&] { return shrink_live(settings, console); });
  };
  return {.name = "campaign",
          .commands = {{"campaign", campaign},
                       {"merge", merge},
                       {"shrink", shrink},
                       {"replay", replay_command},
                       {"report", report_command},
                       {"bundle", bundle_command}}};
}

}  // namespace faultline::cli
