// From the directory of a campaign or hunt to its pages: the same code for a whole one, a shard and a merge.
#pragma once

#include <faultline/result.hpp>

#include <filesystem>
#include <string>

#include "adapters/platform/progress.hpp"
#include "attempt.hpp"
#include "ledger/result.hpp"

namespace faultline::campaign {

struct CampaignPages {
  std::filesystem::path out;
  std::string history;               // the directory of earlier nights; empty if there is none
  Circumstances circumstances = {};  // without those nights
  RenewRun renew_run = {};
};

// Writes index.html, campaign.json, junit.xml, summary.md, annotations.txt, badge.svg and findings.md from the attempts
// in the directory. A whole campaign that has ended without an interrupt also gets its file in the history.
Result<CampaignReport> write_campaign_pages(const Matrix& matrix, const CampaignPages& pages, Progress& console);

}  // namespace faultline::campaign
