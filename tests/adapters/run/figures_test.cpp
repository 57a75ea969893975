// The twin of the printed figures: what a result says of a run must be what its FakeCluster knows.
#include <faultline/checker.hpp>
#include <faultline/formats.hpp>
#include <faultline/grudge.hpp>
#include <faultline/report.hpp>
#include <faultline/system_event.hpp>

#include <gtest/gtest.h>

#include "adapters/run/record/evidence.hpp"
#include "adapters/run/record/run_figures.hpp"
#include "fake_run.hpp"
#include "nemesis/effects.hpp"
#include "reports/properties/property_list.hpp"
#include "tests/support/cases.hpp"
#include "tests/support/stored_verdict.hpp"

namespace faultline::runner {
namespace {

using namespace std::chrono_literals;

// The clients notice that the cluster is back only when one of them asks the right node, and all may be hanging.
constexpr Duration noticing = FakeCluster::timeout + 300ms;

enum class FakeEnding : std::uint8_t { time_limit, online, interrupt, second_interrupt };

Fault sample_fault(Rng& rng) {
  const Nodes nodes{"n1", "n2", "n3"};
  const NodeName node = rng.pick(nodes);
  const std::vector<std::string> kinds{"kill", "pause", "partition", "partition", "clock"};
  const std::string kind = rng.pick(kinds);
  if (kind == "partition") return {.kind = kind, .grudge = isolate(nodes, {node})};
  if (kind == "clock")
    return {
        .kind = kind, .nodes = {node}, .parameters = Value::map({{"clock", "wall"}, {"change", "jump"}, {"by", "5s"}})};
  return {.kind = kind, .nodes = {node}};
}

Schedule sample_schedule(Rng& rng, bool overlaps) {
  Schedule schedule;
  for (Duration begin = 1s; begin < 14s;) {
    const Duration lasts = 1ms * rng.between(400, 3500);
    schedule.decisions.push_back({schedule.decisions.size() + 1, begin, lasts, sample_fault(rng)});
    // The fake reads no clock, so this skew is harmless.
    if (Rng own = rng.fork(schedule.decisions.size()); own.chance(0.5)) {
      const Value slow = Value::map({{"target", "primaries"}, {"clock", "mono"}, {"change", "rate"}, {"rate", 0.2}});
      schedule.decisions.push_back({schedule.decisions.size() + 1,
                                    begin + (own.chance(0.5) ? 30ms : -30ms),
                                    lasts,
                                    {.kind = "clock", .parameters = slow}});
    }
    begin += overlaps ? 1ms * rng.between(200, 3000) : lasts + 1ms * rng.between(900, 1500);
  }
  return schedule;
}

class PrintedRun {
 public:
  explicit PrintedRun(std::uint64_t seed)
      : rng_(Rng(seed).fork("figures")), ending_(static_cast<FakeEnding>(seed / 2 % 4)), overlaps_(seed % 2 == 1) {
    const RunConfig config = sample_config(seed);
    const Instant stop_at(1ms * rng_.between(4000, 14'000));
    history_ = record_run(config, store_, cluster_, [&] { return cluster_.now() < stop_at ? Stop::no : stop(); });
    workload_ended_ = ending_ == FakeEnding::time_limit ? Instant(config.time_limit) : stop_at;
    CheckOptions options;
    options.explain = false;
    ReportInput input{.history = &history_, .verdict = check(history_, config.workload.model, options).value()};
    if (stop() >= Stop::finish) input.ending = Ending::interrupted;
    input.run = RunInfo{.nemesis = config.faults.packages, .leader_changes = leader_changes(history_)};
    input.properties = run_properties(config, history_, {});
    add_fault_evidence(config, input);
    terminal_ = render_terminal(input, {.verbose = true});
    verdict_ = render_verdict_json(input);
    // `report` knows the stored rows and the history, but not the limits of the target.
    input.properties = read_properties(verdict_);
    RunConfig recorded = config;
    recorded.system.failover_limit.reset();
    add_fault_evidence(recorded, input);
    EXPECT_EQ(render_terminal(input, {.verbose = true}), terminal_);
    report_ = parse_json(render_report_json(input)).value();
  }

  [[nodiscard]] const std::string& terminal() const { return terminal_; }

  // Returns how many there were.
  [[nodiscard]] std::size_t expect_true_outages() const {
    std::vector<FakeLapse> printed;
    for (const Value& outage : report_.get("outages").as_list()) {
      const Instant from(Duration(outage.get("from").as_integer()));
      printed.push_back({from, from + Duration(outage.get("lasted").as_integer())});
      expect_cluster_was_out(printed.back(), outage.get("of") == Value("writes"));
    }
    // By chance, all clients may hang on reads, and then no write is sent.
    for (const FakeLapse& lapse : cluster_.lapses()) {
      const Instant end = std::min(lapse.to, workload_ended_);
      if (end - lapse.from < 1200ms) continue;
      const auto covers = [&](const FakeLapse& one) {
        return one.from <= lapse.from + noticing && one.to >= end - 250ms;
      };
      EXPECT_TRUE(std::ranges::any_of(printed, covers)) << "unreported at " << to_text(lapse.from.time_since_epoch());
    }
    return printed.size();
  }

  [[nodiscard]] std::uint64_t expect_true_failovers() const {
    const Property row = row_of("failover");
    std::vector<Duration> times;
    for (const FakeLapse& lapse : cluster_.lapses()) {
      // Without roles, any interruption that a majority ends looks like an election.
      if (lapse.has_elected || (!store_.has_role && lapse.to != never)) times.push_back(lapse.to - lapse.from);
    }
    EXPECT_LE(row.attempts, times.size());
    if (store_.has_role) {
      EXPECT_GE(row.attempts, certain_failovers());
    }
    if (cluster_.elections() > 0 && store_.has_role) {
      EXPECT_NE(row.lack, no_failover_seen);
    }
    if (row.count == 0) return 0;
    const auto is_printed = [&](Duration time) { return row.slowest >= time - 50ms && row.slowest <= time + noticing; };
    EXPECT_TRUE(std::ranges::any_of(times, is_printed)) << "slowest " << to_text(row.slowest);
    EXPECT_NE(terminal_.find("slowest " + to_text(row.slowest)), std::string::npos);
    return row.count;
  }

  // Returns for how many outages another fault had begun at about the same time. Only those may lack their cause.
  [[nodiscard]] std::size_t expect_true_causes() const {
    const reports::RunAccount account = reports::run_account(history_);
    std::size_t contested = 0;
    for (const reports::Outage& outage : account.outages) {
      const auto begins_it = [&](const FakeLapse& lapse) {
        return std::chrono::abs(outage.from - lapse.from) <= 100ms;
      };
      const auto lapse = std::ranges::find_if(cluster_.lapses(), begins_it);
      if (lapse == cluster_.lapses().end()) continue;
      const auto is_near = [&](const reports::FaultAccount& fault) {
        return std::chrono::abs(fault.from - lapse->from) < 200ms;
      };
      const bool is_contested = std::ranges::count_if(account.faults, is_near) > 1;
      contested += is_contested ? 1 : 0;
      if (is_contested && !outage.fault) continue;
      EXPECT_EQ(outage.fault, lapse->cause) << to_text(outage.from.time_since_epoch()) << ": " << outage.sentence();
    }
    return contested;
  }

  void expect_true_recoveries() const {
    Duration longest{};
    for (const FakeLapse& lapse : cluster_.lapses())
      longest = std::max(longest, std::min(lapse.to, cluster_.now()) - lapse.from);
    // The last check also waits for its reads of every key.
    EXPECT_LE(row_of("recovery").slowest,
              std::min(longest, store_.election) + (store_.loses_every > 0 ? 5s : 2 * noticing));
  }

  void expect_true_counts() const {
    const Value verdict = parse_json(verdict_).value();
    if (store_.has_role) {
      EXPECT_EQ(verdict.get("leader_changes"), Value(static_cast<std::int64_t>(cluster_.elections())));
    }
    // The last fault may have been on its way when the run was abandoned.
    EXPECT_LE(cluster_.applied_faults() - row_of("faults").attempts, ending_ == FakeEnding::second_interrupt ? 1U : 0U);
    EXPECT_EQ(terminal_.find("partition (it had no effect"), std::string::npos);
    if (const std::size_t said = terminal_.find(", under "); said != std::string::npos) {
      EXPECT_EQ(std::stoul(terminal_.substr(said + 8)), row_of("faults").count);
    }
  }

 private:
  FakeStore sample_store() {
    return {.style = rng_.chance(0.6) ? FakeStore::Style::forwards : FakeStore::Style::hints,
            .has_role = rng_.chance(0.8),
            .has_term = rng_.chance(0.7),
            .hangs = rng_.chance(0.4),
            .election = 1ms * rng_.between(900, 1600),
            .loses_every = rng_.chance(0.5) ? 40U : 0U,
            .samples_status = true};
  }

  RunConfig sample_config(std::uint64_t seed) {
    RunConfig config{.faults = {.packages = {"kill", "pause", "partition"}},
                     .workload = find_workload("register").value(),
                     .seed = seed,
                     .concurrency = 6,
                     .keys = 2,
                     .rate = 200};
    config.faults.schedule = sample_schedule(rng_, overlaps_);
    config.faults.required = RequiredFaults::none;
    config.time_limit = 14s;
    config.replace_after = store_.loses_every > 0 ? FakeCluster::timeout : Duration();
    config.system.row = &target_row_;
    config.system.recovery_limit = 3 * FakeCluster::recovery_limit;
    config.system.failover_limit = FakeCluster::failover_limit;
    return config;
  }

  // The elections after which the new leader acknowledged some writes.
  [[nodiscard]] std::size_t certain_failovers() const {
    const std::vector<FakeLapse>& lapses = cluster_.lapses();
    const std::vector<Instant>& writes = cluster_.acknowledged_writes();
    std::size_t count = 0;
    for (std::size_t i = 0; i < lapses.size(); ++i) {
      if (!lapses[i].has_elected) continue;
      const auto write = std::ranges::upper_bound(writes, lapses[i].to + 2 * FakeCluster::tick);
      const Instant end = std::min(workload_ended_, i + 1 < lapses.size() ? lapses[i + 1].from : never);
      count += write != writes.end() && *write < end ? 1 : 0;
    }
    return count;
  }

  [[nodiscard]] Stop stop() const {
    constexpr std::array stops{Stop::no, Stop::settle, Stop::finish, Stop::abandon};
    return stops.at(static_cast<std::size_t>(ending_));
  }

  [[nodiscard]] Property row_of(std::string_view id) const {
    const std::vector<Property> rows = read_properties(verdict_);
    const auto row = std::ranges::find(rows, id, &Property::id);
    return row == rows.end() ? Property() : *row;
  }

  void expect_cluster_was_out(const FakeLapse& outage, bool of_writes) const {
    SCOPED_TRACE("the outage at " + to_text(outage.from.time_since_epoch()) + " of " +
                 to_text(outage.to - outage.from));
    const auto& acknowledged = cluster_.acknowledged_writes();
    const auto next = std::ranges::upper_bound(acknowledged, outage.from);
    EXPECT_TRUE(!of_writes || next == acknowledged.end() || *next >= outage.to) << "a write succeeded in it";
    Instant served_since = outage.from;
    for (const FakeLapse& lapse : cluster_.lapses()) {
      if (lapse.to <= outage.from || lapse.from >= outage.to) continue;
      EXPECT_LE(lapse.from - served_since, noticing);
      served_since = std::min(lapse.to, outage.to);
    }
    EXPECT_LE(outage.to - served_since, noticing) << "the cluster would have served";
  }

  static inline const live::TargetRow target_row_{};
  Rng rng_;
  const FakeEnding ending_;
  const bool overlaps_;
  const FakeStore store_ = sample_store();
  FakeCluster cluster_{store_};
  History history_;
  Instant workload_ended_;
  std::string terminal_, verdict_;
  Value report_;
};

TEST(PrintedFigures, AreWhatTheClusterKnowsUnderOverlappingFaultsHungRequestsAndEarlyEnds) {
  const std::uint64_t seeds = scaled(240U);
  std::uint64_t outages = 0, failovers = 0, contested = 0;
  for (std::uint64_t seed = 0; seed < seeds; ++seed) {
    const PrintedRun run(seed);
    SCOPED_TRACE("seed " + std::to_string(seed) + "\n" + run.terminal());
    outages += run.expect_true_outages();
    failovers += run.expect_true_failovers();
    contested += run.expect_true_causes();
    run.expect_true_recoveries();
    run.expect_true_counts();
  }
  EXPECT_GE(2 * outages, seeds);
  EXPECT_GE(6 * failovers, seeds);
  EXPECT_GE(6 * contested, seeds);
}

TEST(PrintedFigures, AnOutageOverTheLimitDoesNotPassBecauseFaultlineItselfWasPaused) {
  History history;
  ASSERT_TRUE(history.append(to_note({.kind = SystemEvent::Kind::expectation,
                                      .time = Instant(1s),
                                      .what = "outage",
                                      .waited = 700ms,
                                      .result = WaitResult::met,
                                      .limit = 1s})));
  const auto is_unknown_after = [&](Duration outage) {
    std::vector<Property> rows{{.id = "outage", .is_required = true, .count = 1}};
    reports::RunAccount account;
    account.longest_write_wait.lasted = outage;
    add_figures(rows, history, account);
    return rows.front().makes_unknown();
  };
  EXPECT_FALSE(is_unknown_after(1s));
  EXPECT_TRUE(is_unknown_after(3600ms));
}

// A fault on n1 at 10 s, with a failover of this length.
reports::FaultAccount failover_under(FaultKind kind, Duration took) {
  return {.band = {.kind = kind, .affected = {"n1"}, .cut = reports::Cut::both_ways},
          .from = Instant(10s),
          .has_failed_over = true,
          .failover = took};
}

Property failover_row(const reports::RunAccount& account, const History& history = {},
                      const char* other_row = "faults") {
  std::vector<Property> rows{{.id = "failover", .unit = "time", .limit = 500ms}, {.id = other_row}};
  add_figures(rows, history, account);
  return rows.front();
}

TEST(PrintedFigures, AFailoverOverTheLimitThatNothingExplainsDoesNotPassForLackOfProof) {
  EXPECT_TRUE(failover_row({.faults = {failover_under(FaultKind::partition, 1830ms)}}).makes_unknown());
  EXPECT_FALSE(failover_row({.faults = {failover_under(FaultKind::partition, 400ms)}}).makes_unknown());
  // A leader whose packets are late need not be replaced in time.
  EXPECT_FALSE(failover_row({.faults = {failover_under(FaultKind::packet, 1830ms)}}).makes_unknown());
}

TEST(PrintedFigures, OnlyAFaultThatCanDelayTheMajorityExplainsASlowFailover) {
  const auto is_explained_by = [](const reports::FaultBand& other) {
    return !failover_row(
                {.faults = {failover_under(FaultKind::partition, 1830ms), {.band = other, .from = Instant(11s)}}})
                .makes_unknown();
  };
  EXPECT_TRUE(is_explained_by({.kind = FaultKind::pause, .affected = {"n2"}}));
  EXPECT_TRUE(is_explained_by({.kind = FaultKind::clock, .affected = {"n2"}, .upsets_timers = true}));
  EXPECT_FALSE(is_explained_by({.kind = FaultKind::clock, .affected = {"n2"}}));
  EXPECT_FALSE(is_explained_by({.kind = FaultKind::kill, .affected = {"n1"}}));
  EXPECT_FALSE(is_explained_by({.kind = FaultKind::slow_disk, .affected = {"n2"}, .had_no_effect = true}));
}

TEST(PrintedFigures, AFailoverWithinAnAllowanceIsNoEvidenceAndInPlaceThereIsNone) {
  History history;
  ASSERT_TRUE(history.append(to_note({.kind = SystemEvent::Kind::expectation,
                                      .time = Instant(10s),
                                      .what = "failover",
                                      .waited = 1800ms,
                                      .result = WaitResult::met,
                                      .limit = 500ms})));
  reports::RunAccount account{.faults = {failover_under(FaultKind::partition, 1830ms)}};
  EXPECT_EQ(failover_row(account, history).state(), Property::State::not_tested);
  EXPECT_FALSE(failover_row(account, history).makes_unknown());
  EXPECT_TRUE(failover_row(account, history, "healed").makes_unknown());

  account.faults.push_back(failover_under(FaultKind::kill, 300ms));
  account.faults.back().from = Instant(20s);
  const Property row = failover_row(account, history);
  EXPECT_EQ(row.state(), Property::State::held);
  EXPECT_EQ(reports::property_details(row).front(),
            "1 time; slowest 300 ms; 1 more not counted, because of other faults or load");
}

TEST(PrintedFigures, ARecoveryIsShownOnlyWithinItsLimitAndAsALowerBoundIfItWasCutShort) {
  History history;
  ASSERT_TRUE(history.append(to_note({.kind = SystemEvent::Kind::expectation,
                                      .time = Instant(60s),
                                      .what = "recovery",
                                      .waited = 5ms,
                                      .result = WaitResult::met,
                                      .limit = 5s})));
  std::vector<Property> rows{{.id = "recovery", .unit = "time"}};
  add_figures(rows, history, {.recoveries = {{.took = 6s}, {.took = 3070ms, .is_cut_short = true}}});
  EXPECT_EQ(reports::property_details(rows.front()).front(),
            "1 time; slowest at least 3.07 s; 2 more not counted, because of other faults or load");
}

}  // namespace
}  // namespace faultline::runner
