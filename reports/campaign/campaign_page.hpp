// The page of a campaign or hunt, with what only its directory and its history can tell. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "reports/campaign_report.hpp"
#include "steps/step_picture.hpp"

namespace faultline::reports {

inline constexpr std::size_t most_nights_shown = 14;
inline constexpr std::size_t most_findings_pictured = 12;

// One finding over the last nights, including a finding that tonight no longer has.
struct FindingTrend {
  enum class Night : std::uint8_t { not_tested, not_seen, seen, accepted };

  std::string id, finding_class, cause, target;
  std::vector<Night> nights = {};  // oldest first, ending with tonight
};

struct CampaignExtras {
  std::map<std::string, StepPicture> pictures = {};  // by the id of a finding
  std::vector<FindingTrend> trends = {};             // empty without earlier nights
};

std::string render_campaign_page(const CampaignReport& report, const CampaignExtras& extras);

}  // namespace faultline::reports
