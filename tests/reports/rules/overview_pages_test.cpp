// The pages of a suite, a pull request and a night. With FL_SAMPLES, they are written there for tests/browser.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "reports/campaign/campaign_page.hpp"
#include "reports/steps/finding_pictures.hpp"
#include "reports/suite/suite_report.hpp"
#include "tests/reports/markup.hpp"

namespace faultline::reports {
namespace {

using namespace std::chrono_literals;

constexpr const char* unplayed_settings = "not run with --set batch=64 --set chunk=65536";

FindingAccount account_of_nodes(int nodes) {
  const std::string last = "n" + std::to_string(nodes);
  FindingAccount account{.steps = {{Instant(1s), {"n1"}, "leader, term 1", "n1 leads term 1"},
                                   {Instant(2s), {last}, "cut off", last + " is cut off"},
                                   {Instant(3s), {"n1", "n2"}, "snapshot", "The others compact their logs"},
                                   {Instant(4s), {}, "", "All links work again"},
                                   {Instant(5s), {last}, "k02025 = \"13,\"", "The replicas differ"}}};
  for (int node = 1; node < nodes; ++node) {
    const Instant time(500ms + 4s * node / nodes + 600ms);
    account.messages.push_back({"n" + std::to_string(node), "n" + std::to_string(node + 1), time, time, node == 2,
                                node == 1, "Append 10005–10006 of terms 11–12, commit 10004", "{}"});
  }
  return account;
}

SuiteReport suite_with_failure(bool is_known, int nodes = 3) {
  SuiteReport report{.system = "mykv", .commit = "7d41b0a", .utc = "2027-01-02 02:17:00 UTC", .folder = "/srv/ci/out"};
  const SuiteState state = is_known ? SuiteState::known : SuiteState::failed;
  report.tests = {
      {"Replication", "snapshot-install", "A snapshot brings the whole state", "", "", "", {{"plain", state}}},
      {"Replication",
       "late",
       "A late snapshot does no harm",
       "",
       "",
       "",
       {{"plain", SuiteState::blocked, "by snapshot-install", "snapshot-install"}}}};
  for (const char* name : {"one", "two", "three", "four", "five", "six", "seven", "eight", "nine"}) {
    report.tests.push_back(
        {"Elections",
         name,
         "A node votes once in a term",
         "",
         "",
         "",
         {{"kill", SuiteState::passed, unplayed_settings}, {"power", SuiteState::passed, unplayed_settings}}});
  }
  report.findings = {{.id = "d083e984",
                      .example = {.detector = "diverged", .cause = "diverged: different digests"},
                      .state = is_known ? FindingState::known : FindingState::fresh}};
  report.problems = {{.id = "snapshot-install",
                      .played = "snapshot-install:plain",
                      .finding = "d083e984",
                      .is_known = is_known,
                      .directory = "runs/7",
                      .command = "faultline suite --system mykv --test snapshot-install:plain",
                      .sentence = "At index 54, n3 has k4 = 7. On n1 and n2, that key is deleted.",
                      .account = account_of_nodes(nodes)}};
  return report;
}

SuiteReport pull_request(bool is_green) {
  SuiteReport report = suite_with_failure(is_green);
  report.comparison = {.earlier_utc = "2027-01-01 02:17:00 UTC", .earlier_commit = "464576d", .still_passing = 9};
  (is_green ? report.comparison->still_failing : report.comparison->newly_failing) = {"snapshot-install"};
  return report;
}

struct Night {
  CampaignReport report{.name = "nightly", .utc = "2027-01-14 02:17:00 UTC", .folder = "/srv/ci/night"};
  CampaignExtras extras;

  Night() {
    using enum FindingTrend::Night;
    report.cells = {
        {.target = "mykv", .workload = "kv", .nemesis = "kill", .runs = 9, .valid = 7, .violated = 1, .known = 1}};
    report.findings = {{.id = "0ld",
                        .example = {.detector = "stale-read"},
                        .state = FindingState::known,
                        .why = "filed",
                        .until = "2027-02-01"},
                       {.id = "260ba686",
                        .example = {.detector = "diverged",
                                    .sentence = "At index 54, n3 has k4 = 7. On n1 and n2, that key is deleted."},
                        .failed = 1,
                        .runs = 9,
                        .repeat = {"replay", "findings/260ba686", {"--confirm"}},
                        .page = "findings/260ba686/report.html"}};
    for (int day = 1; day < 14; ++day) {
      const std::string utc = "2027-01-" + std::to_string(100 + day).substr(1) + " 02:17:00 UTC";
      report.nights.push_back({.utc = utc, .verdict = "clean", .runs = 9, .commit = "464576d"});
    }
    extras.pictures["260ba686"] = picture_of_account(account_of_nodes(3));
    extras.trends = {{"260ba686", "diverged", "", "mykv", std::vector(14, not_seen)},
                     {"0ld", "stale-read", "", "mykv", std::vector(14, accepted)},
                     {"g0ne", "lost-write", "", "mykv", std::vector(14, not_seen)}};
    extras.trends.front().nights.back() = extras.trends.back().nights.at(2) = seen;
  }
  [[nodiscard]] std::string page() const { return render_campaign_page(report, extras); }
};

std::string text_of(const std::string& page, std::string_view id) {
  const markup::Document document = markup::parse(page);
  EXPECT_EQ(document.error, "");
  const markup::Element* element = document.by_id(id);
  return element == nullptr ? "(missing)" : element->text;
}

testing::AssertionResult says(const std::string& text, std::string_view part) {
  return testing::AssertionResult(text.find(part) != std::string::npos) << text;
}

TEST(SuitePage, ItOpensWithTheNewFindingAndKeepsTheSettingsOfPassesOutOfSight) {
  const std::string page = render_suite_html(pull_request(false));
  EXPECT_TRUE(says(text_of(page, "contradiction"), "464576d"));
  for (const char* part : {"n3 has k4 = 7", "n3 is cut off", "--test snapshot-install:plain", "9 passed", "1 failed"})
    EXPECT_TRUE(says(text_of(page, "summary"), part));
  EXPECT_FALSE(says(text_of(page, "summary"), "batch=64"));
  const std::string test = text_of(page, "one");
  EXPECT_TRUE(says(test, "one:kill, one:power"));
  EXPECT_EQ(test.find(unplayed_settings), test.rfind(unplayed_settings));
}

TEST(SuitePage, AKnownFindingIsOnlyNamedOnTheFirstTabOfAPass) {
  ASSERT_EQ(pull_request(true).exit_code(), 0);
  const std::string page = render_suite_html(pull_request(true));
  EXPECT_TRUE(says(text_of(page, "summary"), "The replicas differ"));
  EXPECT_FALSE(says(text_of(page, "summary"), "n3 is cut off"));
  EXPECT_TRUE(says(text_of(page, "snapshot-install"), "n3 is cut off"));
}

TEST(NightPage, ItOpensWithTheNewFindingAndShowsEachOverTheLastNights) {
  const std::string page = Night().page();
  EXPECT_TRUE(says(text_of(page, "contradiction"), "The replicas differ"));
  EXPECT_TRUE(says(text_of(page, "new-260ba686"), "n3 is cut off"));
  for (const char* part : {"The last 14 nights", "accepted until 2027-02-01", "last seen 2027-01-03, at 464576d"})
    EXPECT_TRUE(says(text_of(page, "summary"), part));
  EXPECT_TRUE(says(text_of(page, "known-0ld"), "filed"));
}

TEST(NightPage, ItSaysWhetherTheNightBeforeCouldHaveSeenTheFinding) {
  Night night;
  EXPECT_TRUE(says(text_of(night.page(), "contradiction"), "It was not seen the night before"));
  night.extras.trends.front().nights.at(12) = FindingTrend::Night::not_tested;
  EXPECT_TRUE(says(text_of(night.page(), "contradiction"), "It was not tested the night before."));
}

TEST(NightPage, OnlyACheckThatANewFindingBreaksIsRed) {
  Night night;
  EXPECT_TRUE(says(night.page(), R"(<li class="bad"><b>✗</b><span>Not true)"));
  night.report.findings.pop_back();
  EXPECT_FALSE(says(night.page(), R"(<li class="bad"><b>✗</b><span>)"));
  EXPECT_TRUE(says(night.page(), R"(<li class="unknown"><b>–</b><span>Operations are consistent, except for known)"));
}

TEST(NightPage, ItCountsOnlyTheTestsThatApply) {
  Night night;
  night.report.test_marks = {{"failover", "passed"}, {"learner", "untested"}, {"restart", "untested"}};
  night.report.applying_tests = 2;
  EXPECT_TRUE(says(text_of(night.page(), "summary"), "Tests of the Raft suite 1 of 2"));
}

TEST(NightPage, ACommandIsRelativeToTheResultUnlessItNeedsTheCheckout) {
  Night night;
  EXPECT_TRUE(says(night.page(), ">faultline replay findings/260ba686 --confirm<"));
  for (const auto& [program, system, command] :
       {std::tuple("faultline", "mykv", "faultline replay /srv/ci/night/findings/260ba686 --system mykv"),
        std::tuple("./faultline", "", "./faultline replay /srv/ci/night/findings/260ba686")}) {
    night.report.called_as = program;
    night.report.findings.back().repeat.system = system;
    EXPECT_TRUE(says(text_of(night.page(), "new-260ba686"), command));
    EXPECT_FALSE(says(night.page(), "Run it in the directory"));
  }
}

TEST(OverviewPages, SamplePagesLinkOnlyToAnchorsThatTheyHaveOnce) {
  const auto write = [](const std::string& name, const std::string& page) {
    const markup::Document document = markup::parse(page);
    EXPECT_EQ(document.error, "");
    for (const markup::Element* link : document.all("a")) {
      const std::string& target = link->attributes.at("href");
      const auto is_target = [&target](const markup::Element& one) {
        return one.attributes.contains("id") && one.attributes.at("id") == target.substr(1);
      };
      EXPECT_EQ(std::ranges::count_if(document.elements, is_target), target.starts_with('#') ? 1 : 0) << name << target;
    }
    const char* directory = std::getenv("FL_SAMPLES");
    if (directory != nullptr) std::ofstream(std::filesystem::path(directory) / (name + ".html")) << page;
  };
  write("failed-test", render_suite_html(suite_with_failure(false)));
  write("failed-test-of-9", render_suite_html(suite_with_failure(false, 9)));
  write("red-pull-request", render_suite_html(pull_request(false)));
  write("green-pull-request", render_suite_html(pull_request(true)));
  write("night", Night().page());
  Night untested;
  untested.extras.trends.front().nights.at(12) = FindingTrend::Night::not_tested;
  untested.report.test_marks = {{"failover", "passed"}, {"learner", "untested"}, {"restart", "untested"}};
  untested.report.applying_tests = 2;
  untested.report.findings.back().shrunk = "1 fault";
  untested.report.findings.back().repeat_shrunk = {"run", "shrunk/run.toml"};
  untested.report.findings.back().repeat.system = "mykv";
  write("night-after-untested", untested.page());
  Night known;
  known.report.findings.pop_back();
  write("night-of-known", known.page());
}

}  // namespace
}  // namespace faultline::reports
