// A night names the programs that it has tested.
#include <gtest/gtest.h>

#include <string>

#include "adapters/features/campaign/ledger/tally.hpp"
#include "reports/text/tested_programs.hpp"

namespace faultline::campaign {
namespace {

Matrix night_of(const std::string& targets, const std::string& seeds) {
  return read_matrix("m.toml", "name = 'm'\n[matrix]\ntarget = " + targets + "\nseeds = '" + seeds + "'").value();
}

TEST(TestedPrograms, AreThoseThatTheRunsHaveRecordedWithEachRelease) {
  const Matrix matrix = night_of("['etcd', 'sim']", "1..3");
  FindingTally tally(matrix, "2026-06-01");
  const auto add_run = [&](std::size_t index, int exit_code, const std::string& program) {
    const std::string printed =
        R"({"schema":1,"verdict":"valid","exit_code":0,"versions":{"program":")" + program + "\"}}";
    Record record = read_outcome(matrix, matrix.runs[index], exit_code, printed);
    record.index = index;
    tally.add(record);
  };
  add_run(0, 0, "etcd 3.6.17");
  add_run(1, 0, "etcd 3.7.4");
  add_run(2, 3, "etcd");
  tally.add({.index = 3, .outcome = Outcome::valid});
  const std::map<std::string, std::string> expected{{"etcd", "etcd 3.6.17 and etcd 3.7.4"}, {"sim", "simulated raft"}};
  EXPECT_EQ(tally.programs(), expected);
}

TEST(TestedPrograms, AreNamedOnceAndStayText) {
  CampaignReport report;
  report.cells = {{.target = "b"}, {.target = "a"}, {.target = "b"}, {.target = "c"}, {.target = "never-ran"}};
  report.versions = {{"a", "etcd 3.7.4"}, {"b", "mykv \x1b"}, {"c", "etcd 3.7.4"}, {"endpoints of a", "m1:2379"}};
  EXPECT_EQ(reports::tested_programs(report), "mykv \\x1b, etcd 3.7.4");
  EXPECT_NE(render_campaign_junit(report).find(R"(<property name="system" value="mykv \x1b, etcd 3.7.4"/>)"),
            std::string::npos);
}

}  // namespace
}  // namespace faultline::campaign
