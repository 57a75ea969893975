// The draw of a run: whatever it leaves open, from its seed, each option from a stream of its own.
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

#include <faultline/text.hpp>
#include <faultline/workload.hpp>

#include "checker/consistency.hpp"
#include "history/base/phrases.hpp"
#include "nemesis/episodes.hpp"
#include "options.hpp"

namespace faultline::sim {
namespace {

using std::chrono::milliseconds;

constexpr std::size_t nodes_max = 9;
constexpr std::size_t spares_max = 3;

Result<void> one_of(std::string_view option, const std::string& word, std::vector<std::string> words,
                    const std::vector<std::string>& further) {
  words.insert(words.end(), further.begin(), further.end());
  std::ranges::sort(words);
  words.erase(std::unique(words.begin(), words.end()), words.end());
  if (words.empty() || std::ranges::count(words, word) > 0) return {};
  return Error::bad_input(
      fmt::format("{}: this target has no '{}' in the simulator", option, escape_controls(clip(word, 80))),
      "it has: " + join(words, ", "));
}

Result<void> draw_system(const Target& target, SimRun& run, Drawing& drawing, const Draw& draw) {
  draw.fill(run.nodes, "nodes", [&](Rng& rng) { return rng.pick(target.nodes); });
  for (const Option& option : target.options) {
    if (option.words.empty()) continue;
    draw.fill(run.own, option.name, [&](Rng& rng) { return rng.pick(option.words); });
    if (auto known = one_of(option.name, run.own[option.name].word(), option.words, option.unsafe_words); !known)
      return known;
  }
  if (auto made = target.draw ? target.draw(run, drawing) : Result<void>(); !made) return made;
  if (!run.spares) run.spares = 0;
  if (!run.consistency && !target.consistency.empty()) run.consistency = target.consistency;
  return {};
}

void draw_test(const Target& target, SimRun& run, Duration timeout, const Draw& draw) {
  draw.fill(run.workload, "workload",
            [&](Rng& rng) { return target.workloads.empty() ? "none" : rng.pick(target.workloads); });
  // Many clients, or some that give up early, leave a leader that is cut off a long tail of what it could not commit.
  draw.fill(run.concurrency, "concurrency", [&](Rng& rng) {
    constexpr std::array<std::size_t, 6> each{1, 1, 1, 2, 3, 6};
    const std::size_t of_each = rng.pick(each);
    return *run.nodes * of_each + rng.below(*run.nodes + 1);
  });
  draw.fill(run.keys, "keys", [](Rng& rng) { return log_uniform(rng, 1, 8); });
  const auto draw_duration = [&](Rng& rng) { return timeout * static_cast<int>(30 + rng.below(31)); };
  draw.fill(run.duration, "duration", draw_duration);
  draw.fill(run.rate, "rate", [&](Rng& rng) {
    // In the time that would have been drawn: a run of another length has the same rate.
    Rng stream = draw.stream("duration");
    const auto usual = static_cast<std::uint64_t>(draw_duration(stream) / milliseconds(1));
    const auto operations = log_uniform(rng, target.operations.first, target.operations.second);
    const auto tenths = operations * 10'000 / usual;
    return static_cast<double>(std::max<std::uint64_t>(tenths, 1)) / 10;
  });
  draw.fill(run.operation_timeout, "operation_timeout", [&](Rng& rng) {
    return rng.chance(0.25) ? timeout * static_cast<int>(2 + rng.below(8)) / 10
                            : timeout * static_cast<int>(2 + rng.below(6));
  });
}

Result<void> check(const Target& target, const SimRun& run) {
  const auto refuse = [](std::string message) { return Error::bad_input(std::move(message)); };
  if (*run.nodes < 1 || *run.nodes > nodes_max)
    return refuse(fmt::format("nodes: expected 1 to {}, found {}", nodes_max, *run.nodes));
  if (*run.spares > spares_max)
    return refuse(fmt::format("spares: expected 0 to {}, found {}", spares_max, *run.spares));
  if (*run.concurrency < 1 || *run.concurrency > 1000) return refuse("concurrency: 1 to 1000");
  if (*run.keys < 1 || *run.keys > 1000) return refuse("keys: 1 to 1000");
  if (!(*run.rate > 0 && *run.rate <= 1e6)) return refuse("rate: must be above 0 and at most 1000000");
  if (*run.duration < Duration::zero() || *run.duration > std::chrono::hours(24 * 30)) {
    return refuse("duration: must be from 0 to 30 days");
  }
  if (*run.operation_timeout <= Duration::zero()) return refuse("operation_timeout: must be longer than 0");
  if (auto known = one_of("workload", *run.workload, target.further_workloads, target.workloads); !known) return known;
  const auto workload = workload_of(target, run);
  if (!workload) return workload.error();
  return run.consistency ? refuse_level(workload.value().info.model, *run.consistency) : Result<void>();
}

Result<Mix> draw_mix_of(const Target& target, const SimRun& run, const Draw& draw) {
  const Rng rng = draw.stream("mix");
  if (run.nemesis) {
    std::vector<std::string_view> packages(run.nemesis->begin(), run.nemesis->end());
    for (const std::string& name : *run.nemesis) {
      if (auto known = find_package(name); !known) return known.error();
    }
    return mix_of({.name = "given", .description = {}, .packages = packages, .swarm = false, .settings = {}}, rng);
  }
  auto preset = find_preset(run.preset.value_or("default"));
  if (!preset) return preset.error();
  Preset fitting = *preset.value();
  std::vector<std::string_view> tolerated(fitting.packages.begin(), fitting.packages.end());
  // Sequences are made of all kinds of faults.
  std::erase_if(tolerated, [&](std::string_view name) {
    return std::ranges::count(target.untolerated, name) > 0 ||
           (name == sequences_package && !target.untolerated.empty());
  });
  if (fitting.swarm) fitting.packages = tolerated;
  return mix_of(fitting, rng);
}

Result<Schedule> draw_decisions(const Target& target, const SimRun& run, const Drawing& drawing, const Draw& draw) {
  if (run.preset && find_preset(*run.preset).value()->has_episodes) {
    EpisodeOptions options{.seed = draw.stream("schedule").seed(),
                           .duration = *run.duration,
                           .nodes = node_names(1, *run.nodes),
                           .groups = run.mix->packages,
                           .drawing = drawing,
                           .weights = {},
                           .is_live = false};
    options.drawing.clients = *run.concurrency;
    options.drawing.scale = std::max<Duration>(drawing.scale, std::chrono::milliseconds(100));
    return sample_episodes(options);
  }
  ScheduleOptions options{.seed = draw.stream("schedule").seed(), .duration = *run.duration};
  // Nothing before a first leader had a chance.
  options.begin = std::min(*run.duration, 2 * drawing.scale);
  options.drawing = drawing;
  options.drawing.clients = *run.concurrency;
  options.nodes = node_names(1, *run.nodes);
  options.frames = target.frames;
  options.interval = run.fault_interval;
  return draw_schedule(*run.mix, options);
}

}  // namespace

std::uint64_t log_uniform(Rng& rng, std::uint64_t low, std::uint64_t high) {
  FL_ASSERT(low >= 1 && low <= high);
  std::vector<std::uint64_t> steps;  // from low by factors of two
  for (std::uint64_t step = low; step < high; step *= 2) steps.push_back(step);
  if (steps.empty()) return low;
  const std::uint64_t from = rng.pick(steps);
  return from + rng.below(std::min(from, high - from) + 1);
}

std::vector<NodeName> node_names(std::size_t first, std::size_t count) {
  std::vector<NodeName> names;
  for (std::size_t i = 0; i < count; ++i) names.push_back(fmt::format("n{}", first + i));
  return names;
}

Result<SimRun> drawn(const Target& target, const SimRun& asked) {
  SimRun run = asked;
  run.target = target.name;
  if (run.preset) {
    const auto preset = find_preset(*run.preset);
    if (!preset) return preset.error();
    for (const auto& [name, text] : preset.value()->settings) {
      if (is_given(run, name) || std::ranges::count(target.options, name, &Option::name) == 0) continue;
      if (auto set = set_option(target, run, name, text); !set) return set.error();
    }
  }
  const Draw draw(run.seed);
  Drawing drawing;
  drawing.scale = usual_timeout;
  if (auto made = draw_system(target, run, drawing, draw); !made) return made.error();
  draw_test(target, run, drawing.scale, draw);
  if (auto checked = check(target, run); !checked) return checked.error();
  if (!run.world) {
    run.world = draw_options(draw.stream("world").seed(), *run.nodes, *run.spares, *run.concurrency);
  }
  run.world->seed = draw.stream("world").seed();
  run.world->nodes = node_names(1, *run.nodes);
  run.world->spares = node_names(1 + *run.nodes, *run.spares);
  run.world->concurrency = *run.concurrency;
  run.world->beyond_model = run.beyond_model;
  if (!run.schedule) {
    if (!run.mix) {
      auto mix = draw_mix_of(target, run, draw);
      if (!mix) return mix.error();
      run.mix = std::move(mix).value();
    }
    auto schedule = draw_decisions(target, run, drawing, draw);
    if (!schedule) return schedule.error();
    run.schedule = std::move(schedule).value();
  }
  return run;
}

Result<Workload> workload_of(const Target& target, const SimRun& run) {
  if (target.workloads.empty()) return Workload{.info = {"none", "none"}, .clients = sleep(*run.duration)};
  if (target.own_workload) return target.own_workload(run);
  WorkloadOptions options{
      .seed = run.seed, .keys = *run.keys, .rate = *run.rate, .readers = *run.concurrency / 3, .nodes = *run.nodes};
  if (*run.workload == "mvcc") {
    options.mvcc = sample_mvcc_settings({.seed = run.seed}).value();
    options.mvcc->others_write = true;  // the liveness check does
  }
  return make_workload(*run.workload, options);
}

}  // namespace faultline::sim
