#include "adapters/features/campaign/feature.hpp"

#include "adapters/cli/run/features.hpp"
#include "adapters/features/simulator/commands/sim_commands.hpp"
#include "merge_command.hpp"

namespace faultline::cli {

// The suite replaces `campaign` and `merge` by ones that also take hunts.
Feature campaign_feature() {
  const auto campaign = [](const Request& asked, Console& console) {
    const auto refuse_hunt = [&console](const auto&...) { return fail(require_feature("suite").error(), console); };
    return campaign_command(asked, console, refuse_hunt);
  };
  const auto merge = [](const Request& asked, Console& console) {
    return merge_command(asked, console, [](const auto&...) { return require_feature("suite").error(); });
  };
  const auto shrink = [](const Request& asked, Console& console) {
    return shrink_command(asked, console, [&] { return shrink_live(asked, console); });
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
