// A run gives its advice in options of `faultline run`. A campaign takes those as keys of its file. Pure.
#pragma once

#include "reports/campaign_report.hpp"

namespace faultline::campaign {

// Spells the options in the advice of a message, which follows its last semicolon, as keys.
std::string with_keys_for_options(const std::string& message);
// The same for all that the report has from its runs about what they could not test.
void advise_keys(CampaignReport& report);

}  // namespace faultline::campaign
