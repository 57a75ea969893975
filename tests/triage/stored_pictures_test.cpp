// Which stored picture stands under a finding of a campaign.
#include "adapters/features/campaign/stored_pictures.hpp"

#include <gtest/gtest.h>

#include <unistd.h>

#include <faultline/formats.hpp>

#include <fstream>

namespace faultline::campaign {
namespace {

// The caption under a finding with the cause "lost-write: restarted", whose bundle has `cause_of_bundle`.
std::string caption_for(const std::string& cause_of_bundle) {
  const auto hunt = std::filesystem::temp_directory_path() / ("faultline-pictures-" + std::to_string(::getpid()));
  std::filesystem::create_directories(hunt / "findings/f");
  const Value picture = reports::picture_value({.steps = {{.text = "n1 is killed"}}});
  std::ofstream(hunt / "findings/f/report.json") << to_json(
      Value::map({{"pictures", Value::list({Value::map({{"cause", cause_of_bundle}, {"picture", picture}})})}}));
  CampaignReport report;
  CampaignFinding& finding = report.findings.emplace_back();
  finding.id = "f";
  finding.example = {.detector = "lost-write", .cause = "lost-write: restarted"};
  finding.page = "findings/f/report.html";
  const auto pictures = stored_pictures(report, hunt, {});
  std::filesystem::remove_all(hunt);
  return pictures.at("f").caption;
}

TEST(StoredPictures, SayIfTheirRunHadAnotherCause) {
  EXPECT_EQ(caption_for("lost-write: restarted"), "");
  EXPECT_EQ(caption_for("lost-write: outgoing-writer"),
            "In the run that is drawn here, the failure had another cause.");
}

}  // namespace
}  // namespace faultline::campaign
