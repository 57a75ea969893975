// From the results in one or many folders to the pages of a campaign: the same code for `campaign`, for one shard, and for `merge`.
#pragma once

#include <faultline/result.hpp>

#include <filesystem>
#include <string>
#include <vector>

#include "engine.hpp"
#include "folder.hpp"
#include "ledger/earlier.hpp"
#include "ledger/matrix.hpp"
#include "ledger/shard.hpp"
#include "reports/campaign_report.hpp"
#include "stored_pictures.hpp"

namespace faultline::campaign {

// Earlier campaigns of this name, oldest first; files that are none are passed over, and named in a note if `console` is given.
std::vector<PastCampaign> read_past_campaigns(const std::filesystem::path& folder, const std::string& campaign,
                                              Progress* console);
// Those that began before this time, since a campaign that resumes may find its own file. `folder` may be empty.
std::vector<PastCampaign> campaigns_before(const std::string& utc, const std::string& folder,
                                           const std::string& campaign, Progress* console);
Pace pace_of(const std::vector<PastCampaign>& earlier);

struct Part {
  std::filesystem::path folder;
  ResultsIndex results;
};

ResultsHeader merged_header(const std::vector<Part>& parts);

struct CampaignPages {
  std::filesystem::path out;
  std::string history;  // folder of campaigns; empty: none
  Shard shard;
  bool going_on = false;  // it is not the last time that they are written; the history gets no file yet
  bool interrupted = false;
  std::string stopped;
  std::vector<Record> proved;                       // failures that are not in the results yet, in order of the matrix
  std::function<void(CampaignReport&)> amend = {};  // with what only a hunt knows
  TestMarks marks = {};
  // Only a hunt has these. They compare its tests with the earlier nights, and add them to its file in the history.
  std::function<Comparison(const Baseline&)> compare_tests = {};
  std::function<void(PastCampaign&, const Comparison&)> record_tests = {};
  RenewRun renew_run = {};
  std::set<std::string> lost_faults = {};  // that a hunt's tests show, also against nights that stored no faults
  bool takes_options_of_run = false;       // The command does, so the advice of its runs holds for it too.
};

// One line of one part. Runs that several parts have done count once; bad input: they differ in what must be the same.
struct Placed {
  std::size_t part = 0;
  ResultsIndex::Entry entry;
};
Result<std::vector<Placed>> in_order(const Matrix& matrix, const std::vector<Part>& parts);

// index.html, campaign.json, junit.xml, summary.md, annotations.txt, findings.md; and, of a whole campaign that was not interrupted, its file in the history.
Result<CampaignReport> write_campaign_pages(const Matrix& matrix, const std::vector<Part>& parts,
                                            const CampaignPages& pages, Progress& console);

// That of the campaign's verdict; of a clean one whose pages could not all be written that of a failed harness.
int final_exit_code(const CampaignReport& report);

}  // namespace faultline::campaign
