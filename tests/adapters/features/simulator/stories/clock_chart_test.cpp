// The offsets that a report draws from the notes of clock faults are compared with what the clocks showed.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <faultline/report.hpp>
#include <faultline/rng.hpp>

#include "adapters/features/simulator/clock.hpp"

namespace faultline::sim::stories {
namespace {

constexpr Ticks second = 1'000'000'000;

// One node under a series of faults, with the notes of a live run: they give the larger offset of the clocks that the
// fault changes, and a monotonic clock that is ahead returns at half its speed.
class SkewedNode {
 public:
  explicit SkewedNode(std::uint64_t seed) : rng_(seed) {
    for (int fault = 0; fault < 5; ++fault) {
      pass(rng_.between(1, 5) * second);
      skew_for_a_while();
    }
  }

  struct Sample {
    Instant time;
    double wall = 0, mono = 0;  // seconds
  };
  History history;
  std::vector<Sample> samples;

 private:
  void pass(Ticks time) {
    for (int i = 0; i < 4; ++i) {
      const Ticks at = now_ + time * (2 * i + 1) / 8;
      samples.push_back({Instant(Duration(at)), static_cast<double>(wall_.skew(at)) / second,
                         static_cast<double>(mono_.skew(at)) / second});
    }
    now_ += time;
  }

  void note(const char* f, const Value& parameters, std::vector<Value::Entry> done, Ticks offset) {
    done.emplace_back("skewed", Value::map({{"n1", static_cast<double>(offset) / 1e6}}));
    Event event{.type = EventType::invoke, .process = nemesis_process, .f = f, .time = Instant(Duration(now_))};
    event.value = Value::map({{"kind", "clock"}, {"parameters", parameters}});
    ASSERT_TRUE(history.append(event));
    event.type = EventType::info;
    event.time += Duration(1000);
    event.value = Value::map({{"kind", "clock"}, {"parameters", parameters}, {"done", Value::map(std::move(done))}});
    ASSERT_TRUE(history.append(event));
  }

  void skew_for_a_while() {
    const std::string clock = std::array{"wall", "mono", "both"}.at(rng_.below(3));
    const bool jumps = rng_.chance(0.6);
    const std::int64_t by = rng_.between(1, 9) * (clock == "wall" && rng_.chance(0.5) ? -1 : 1);
    std::vector<VirtualClock*> changed;
    if (clock != "mono") changed.push_back(&wall_);
    if (clock != "wall") changed.push_back(&mono_);
    for (VirtualClock* one : changed) jumps ? one->jump(now_, by * second) : one->run_at(now_, rate_of_factor(1.5));
    const Value parameters =
        Value::map({{"clock", clock},
                    {"change", jumps ? "jump" : "rate"},
                    jumps ? Value::Entry("by", fmt::format("{}s", by)) : Value::Entry("rate", 1.5)});
    note("start-clock", parameters, {}, changed.front()->skew(now_));
    pass(rng_.between(1, 8) * second);

    const Ticks offset = changed.front()->skew(now_), slew = 2 * mono_.skew(now_);
    std::vector<Value::Entry> done{{"healed", Value::list({"n1"})}};
    if (slew > 0) done.emplace_back("slewing_ms", Value::map({{"n1", slew / 1'000'000}}));
    note("stop-clock", parameters, std::move(done), offset);
    wall_.correct(now_);
    mono_.run_at(now_, rate_of_factor(0.5));
    if (slew > 0) pass(slew);
    mono_.correct(now_);
  }

  Rng rng_;
  Ticks now_ = 0;
  VirtualClock wall_, mono_;
};

// A chart joins the points of one clock by straight lines.
double drawn_at(const std::vector<ClockOffset>& offsets, bool wall, Instant time) {
  const ClockOffset* before = nullptr;
  for (const ClockOffset& offset : offsets) {
    if (offset.wall != wall) continue;
    if (offset.time <= time) {
      before = &offset;
      continue;
    }
    if (before == nullptr) return 0;
    const double share = std::chrono::duration<double>(time - before->time) / (offset.time - before->time);
    return before->seconds + share * (offset.seconds - before->seconds);
  }
  return before == nullptr ? 0 : before->seconds;
}

TEST(Stories, TheChartShowsWhatEachClockShowed) {
  for (std::uint64_t seed = 1; seed <= 1000; ++seed) {
    const SkewedNode node(seed);
    const std::vector<ClockOffset> offsets = clock_offsets(node.history);
    for (const SkewedNode::Sample& sample : node.samples) {
      ASSERT_NEAR(drawn_at(offsets, true, sample.time), sample.wall, 0.001) << "wall clock, seed " << seed;
      ASSERT_NEAR(drawn_at(offsets, false, sample.time), sample.mono, 0.001) << "monotonic clock, seed " << seed;
    }
  }
}

}  // namespace
}  // namespace faultline::sim::stories
