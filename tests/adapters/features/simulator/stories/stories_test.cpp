// What a report claims about a simulated run is compared with what really happened in it.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <faultline/checker.hpp>
#include <faultline/report.hpp>

#include "checker/explain.hpp"
#include "primary_backup.hpp"
#include "reports/causes.hpp"
#include "reports/run/faults.hpp"
#include "reports/story.hpp"

namespace faultline::sim::stories {
namespace {

using Counts = std::map<std::string, int>;

class Story {
 public:
  // `counts` gets the kinds of claims that were compared, and `lies` those that were false.
  Story(std::uint64_t seed, Counts& counts, Counts& lies)
      : seed_(seed), bug_(static_cast<Bug>(seed % 4)), has_versions_(seed / 4 % 2 == 0), counts_(counts), lies_(lies) {
    SimRun run{.seed = seed, .nemesis = std::vector<std::string>{"partition", "directed", "clog"}};
    // Many operations overlap in a short run.
    if (seed / 8 % 2 == 0) {
      run.duration = std::chrono::milliseconds(600);
      run.rate = 1000;
    }
    result_ = run_simulation(primary_backup(bug_, has_versions_, truth_), run);
    name_lost_data(history(), result_.verdict, {});
  }

  void compare() {
    ASSERT_FALSE(result_.failure) << result_.failure->message;
    if (bug_ == Bug::none) claim("a correct store passes", result_.verdict.kind != VerdictKind::invalid);
    for (const Anomaly& anomaly : result_.verdict.anomalies) {
      told_ = anomaly.sentence + "\n" + truth_about(anomaly);
      compare_culprit(anomaly);
      compare_sources(anomaly);
      compare_prefix(anomaly);
    }
    const ReportInput input{.history = &history(), .verdict = result_.verdict};
    for (const Finding& finding : reports::findings(input)) compare_node(finding);
    const std::vector<reports::FaultBand> bands = reports::fault_bands(history());
    for (const reports::FaultBand& band : bands) {
      const auto overlaps = [&](const auto& other) { return other.from <= band.to && band.from <= other.to; };
      if (band.kind == FaultKind::partition && band.to != none)
        compare_partition(band, std::ranges::count_if(bands, overlaps) == 1);
    }
  }

 private:
  void claim(const std::string& kind, bool is_true) {
    ++counts_[kind];
    if (!is_true && ++lies_[kind] <= 3) ADD_FAILURE() << "seed " << seed_ << ": " << kind << ": " << told_;
  }

  void compare_prefix(const Anomaly& anomaly) {
    if (!anomaly.is_culprit_certain || anomaly.prefix.empty() || history().operation(anomaly.culprit).f != "read")
      return;
    claim("the table is stuck at the read that the sentence blames",
          !std::ranges::contains(anomaly.prefix, anomaly.culprit, &PrefixStep::operation) &&
              std::ranges::contains(anomaly.candidates, anomaly.culprit, &Candidate::operation));
  }

  [[nodiscard]] const History& history() const { return result_.history; }
  static RequestId id_in(const History& history, OperationIndex o) {
    const Value& id = history.operation_extra(o, request_field);
    return id.is_null() ? 0 : id.as_integer();
  }
  [[nodiscard]] const Truth::Request& truth_of(OperationIndex o) const {
    return truth_.requests.at(id_in(history(), o));
  }
  [[nodiscard]] bool is_read(OperationIndex o) const { return history().operation(o).f == "read"; }

  [[nodiscard]] std::string truth_about(const Anomaly& anomaly) const {
    std::string text;
    const History minimal = minimal_history(history(), anomaly);
    for (OperationIndex o = 0; o < minimal.operation_count(); ++o) {
      const Operation operation = minimal.operation(o);
      const Truth::Request& truth = truth_.requests.at(id_in(minimal, o));
      text += fmt::format("  request {}: {} {} {}, events {} to {}: saw request {}{}, applied as number {}\n",
                          id_in(minimal, o), operation.f, operation.input.to_string(), operation.output.to_string(),
                          minimal.invoked(o), minimal.completed(o), truth.source, truth.is_behind ? " (behind)" : "",
                          truth.place);
    }
    return text;
  }

  void compare_culprit(const Anomaly& anomaly) {
    if (!anomaly.is_culprit_certain) return (void)++counts_["no culprit is certain"];
    claim("the culprit answered from an old state", truth_of(anomaly.culprit).is_behind);
    if (!reports::is_about_missed_write(anomaly) || anomaly.contradicted == none) return;
    const Truth::Request& other = truth_of(anomaly.contradicted);
    const std::int64_t missed = is_read(anomaly.contradicted) ? truth_.requests.at(other.source).place : other.place;
    claim("the culprit's value is the older one", truth_.requests.at(truth_of(anomaly.culprit).source).place < missed);
  }

  void compare_sources(const Anomaly& anomaly) {
    std::set<RequestId> true_sources;
    for (const auto* operations : {&anomaly.core, &anomaly.context, &anomaly.sources}) {
      for (const OperationIndex o : *operations) true_sources.insert(truth_of(o).source);
    }
    for (const OperationIndex o : anomaly.sources)
      claim("a write that is drawn as a source is one", true_sources.contains(id_in(history(), o)));

    const History minimal = minimal_history(history(), anomaly);
    const auto verdict = check(minimal, result_.verdict.model, {.explain = false});
    claim("the minimal history is invalid", verdict && verdict.value().kind == VerdictKind::invalid);
    if (!has_versions_ || bug_ == Bug::rollback || !is_read(anomaly.culprit)) return;
    bool has_source = false, has_value = false;
    for (OperationIndex o = 0; o < minimal.operation_count(); ++o) {
      const Operation write = minimal.operation(o);
      has_source = has_source || id_in(minimal, o) == truth_of(anomaly.culprit).source;
      has_value = has_value || (write.f == "write" && write.input == history().operation(anomaly.culprit).output);
    }
    if (has_value && is_acknowledged_write(truth_of(anomaly.culprit).source))
      claim("the minimal history has the write that the culprit read", has_source);
  }

  [[nodiscard]] bool is_acknowledged_write(RequestId id) const {
    for (OperationIndex o = 0; o < history().operation_count(); ++o) {
      if (id_in(history(), o) == id) return history().operation(o).is_ok() && history().operation(o).f == "write";
    }
    return false;
  }

  void compare_node(const Finding& finding) {
    if (finding.nodes.empty()) return;
    told_ = finding.nodes.front() + " is blamed: " + finding.sentence;
    bool was_behind = false;
    for (OperationIndex o = 0; o < history().operation_count(); ++o) {
      const bool is_in_time = history().completed(o) != none && history().time(history().invoked(o)) <= finding.time;
      const bool is_of_node = history().operation_extra(o, "node") == Value(finding.nodes.front());
      was_behind = was_behind || (is_in_time && is_of_node && truth_of(o).is_behind);
    }
    claim("the blamed node was behind", was_behind);
  }

  void compare_partition(const reports::FaultBand& band, bool is_alone) {
    told_ = band.in_words();
    const Instant from = history().time(band.applied), to = history().time(band.to);
    std::set<std::pair<NodeName, NodeName>> silent;
    const std::vector<NodeName>& nodes = result_.run.world->nodes;
    for (const NodeName& sender : nodes) {
      for (const NodeName& receiver : nodes) {
        if (sender != receiver) silent.emplace(sender, receiver);
      }
    }
    bool has_received = false, has_sent = false;
    for (const Truth::Ping& ping : truth_.pings) {
      if (ping.sent <= from || ping.arrived >= to) continue;
      silent.erase({nodes[ping.from], nodes[ping.to]});
      const bool from_victim = band.affected.contains(nodes[ping.from]);
      const bool to_victim = band.affected.contains(nodes[ping.to]);
      has_received = has_received || (to_victim && !from_victim);
      has_sent = has_sent || (from_victim && !to_victim);
    }
    if (band.cut == reports::Cut::both_ways) claim("who is cut off talks to nobody else", !has_received && !has_sent);
    if (band.cut == reports::Cut::inbound) claim("who cannot receive does not", !has_received);
    if (band.cut == reports::Cut::outbound) claim("who cannot send does not", !has_sent);
    if (!is_alone || to - from < std::chrono::milliseconds(200) || silent.size() != 2) return;
    const auto& [one, other] = *silent.begin();
    if (silent.contains({other, one}))
      claim("a single link is named", told_ == fmt::format("the link between {} and {} was cut", one, other));
  }

  const std::uint64_t seed_;
  const Bug bug_;
  const bool has_versions_;
  Counts &counts_, &lies_;
  Truth truth_;
  SimResult result_;
  std::string told_;
};

void compare_stories(std::uint64_t seeds) {
  Counts counts, lies;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) Story(seed, counts, lies).compare();
  for (const auto& [kind, count] : counts) fmt::print("{:>7} compared, {} false: {}\n", count, lies[kind], kind);
  EXPECT_EQ(counts.size(), 13U) << "some kind of claim was never made";
}

TEST(Stories, AgreeWithTheSimulator) { compare_stories(200); }
// Each of these has shown a kind of false claim that is rare.
TEST(Stories, AgreeWhereACasIsTheWrongOperation) {
  Counts counts, lies;
  for (const std::uint64_t seed : {338, 342, 621, 629, 1862, 2610, 5526, 6338}) Story(seed, counts, lies).compare();
  EXPECT_GT(counts["no culprit is certain"], 0);
}
TEST(Stories, AgreeWithTheSimulatorOnTenThousandSeeds) { compare_stories(10'000); }

}  // namespace
}  // namespace faultline::sim::stories
