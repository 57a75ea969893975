// The presets: which packages the columns of the matrix of planted bugs stand for.
#include <faultline/swarm.hpp>

#include <algorithm>
#include <array>

#include "draw.hpp"
#include "strict.hpp"

namespace faultline {

namespace {

using Word = std::string_view;
constexpr std::array<Word, 1> kill_groups{"kill"}, partition_groups{"partition"}, directed_groups{"directed"},
    pause_groups{"pause"};
constexpr std::array<Word, 3> frames_groups{"kill", "packet", "frames"};
constexpr std::array<Word, 2> power_groups{"power", "crash"};
constexpr std::array<Word, 3> io_groups{"kill", "power", "disk"};
constexpr std::array<Word, 2> clock_groups{"partition", "clock"};
constexpr std::array<Word, 2> membership_groups{"partition", "membership"};
constexpr std::array<Word, 5> snapshot_groups{"partition", "kill", "pause", "packet", "frames"};
constexpr std::array<Word, 14> everything{"partition", "kill",  "pause", "membership", "directed", "clog", "packet",
                                          "frames",    "power", "crash", "clock",      "disk",     "wipe", "pressure"};
constexpr std::array<Word, 15> and_sequences{"partition", "kill",   "pause",  "membership", "directed",
                                             "clog",      "packet", "frames", "power",      "crash",
                                             "clock",     "disk",   "wipe",   "pressure",   sequences_package};
constexpr std::array<Word, 23> hunting{"partition", "kill",
                                       "pause",     "rolling",
                                       "upgrade",   "membership",
                                       "directed",  "clog",
                                       "packet",    "power",
                                       "crash",     "slow-sync",
                                       "clock",     "disk",
                                       "wipe",      "pressure",
                                       "compact",   "defragment",
                                       "transfer",  actions_package,
                                       "learner",   "force-new-cluster",
                                       "load"};
constexpr std::array<std::pair<Word, Word>, 1> lease{{{"reads", "lease"}}};
constexpr std::array<std::pair<Word, Word>, 1> often{{{"snapshot_entries", "16"}}};

constexpr std::array<Preset, 14> all_presets{{
    {"none", "no fault at all", {}, false, {}},
    {"kill", "daemons killed", kill_groups, false, {}},
    {"partition", "partitions of all shapes", partition_groups, false, {}},
    {"directed", "one-way cuts, bridges, rings, clients cut off", directed_groups, false, {}},
    {"frames", "frames reordered, delayed, duplicated, lost; daemons killed", frames_groups, false, {}},
    {"power", "power losses, and crashes at file system calls", power_groups, false, {}},
    {"io", "failing disks and corruption, with kills and power losses", io_groups, false, {}},
    {"pause", "daemons paused", pause_groups, false, {}},
    {"clock", "clock jumps, skew and freezes, partitions, lease reads", clock_groups, false, lease},
    {"membership", "members leaving and joining, partitions", membership_groups, false, {}},
    {"snapshot", "snapshots every few entries under cuts, kills, pauses and bad packets", snapshot_groups, false,
     often},
    {"swarm", "a random sample of all faults for each run", everything, true, {}},
    {"default", "as swarm, and sequences of related faults", and_sequences, true, {}},
    {"hunt", "dense, nested faults and sequences by role, paced by recovery", hunting, true, {}, true},
}};

// Other weights for each question; a word gets none once in four times.
Weights draw_weights(const Package& package, Rng rng) {
  Weights run_weights;
  for (const Question& question : questions_of(package)) {
    Rng stream = rng.fork(question.name);
    std::vector<std::uint64_t> weights;
    for (std::size_t i = 0; i < question.choices.size(); ++i)
      weights.push_back(stream.chance(0.25) ? 0 : log_uniform(1, 63, stream));
    if (std::all_of(weights.begin(), weights.end(), [](std::uint64_t weight) { return weight == 0; }))
      stream.pick(weights) = 1;
    // Events may never come, times always do: at least half of the decisions begin at one.
    if (question.name == "start") weights[0] = std::max(weights[0], weights[1] + weights[2]);
    run_weights.emplace(question.name, std::move(weights));
  }
  return run_weights;
}

std::vector<const Package*> among(std::span<const std::string> names) {
  std::vector<const Package*> chosen;
  for (const Package& package : packages()) {
    if (std::find(names.begin(), names.end(), package.name) != names.end()) chosen.push_back(&package);
  }
  return chosen;
}

Result<Weights> weights_from_value(const Package& package, const Value& value) {
  const std::vector<Question> questions = questions_of(package);
  std::vector<std::string_view> names;
  for (const Question& question : questions) names.push_back(question.name);
  if (auto known = only_fields(value, fmt::format("weights of {}", package.name), names); !known) return known.error();
  Weights run_weights;
  for (const Question& question : questions) {
    const Value& answers = value.get(question.name);
    if (answers.is_null()) continue;
    const std::string what = fmt::format("{} of {}", question.name, package.name);
    std::vector<std::string_view> words;
    for (const Choice& choice : question.choices) words.push_back(choice.word);
    if (auto known = only_fields(answers, what, words); !known) return known.error();
    std::vector<std::uint64_t> weights;
    std::uint64_t total = 0;
    for (const std::string_view word : words) {
      const Value& weight = answers.get(word);
      constexpr std::int64_t most = 1'000'000;
      if (!weight.is_null() && !(weight.is_integer() && weight.as_integer() >= 0 && weight.as_integer() <= most)) {
        return Error::bad_input(
            fmt::format("{}: the weight of {} is not a whole number from 0 to {}", what, word, most));
      }
      weights.push_back(weight.is_null() ? 0 : static_cast<std::uint64_t>(weight.as_integer()));
      total += weights.back();
    }
    if (total == 0) return Error::bad_input(what + " gives every choice the weight 0");
    run_weights.emplace(question.name, std::move(weights));
  }
  return run_weights;
}

}  // namespace

Mix draw_mix(const Rng& rng, std::span<const std::string> from, double quiet) {
  Mix mix;
  if (rng.fork("quiet").chance(quiet)) return mix;
  const std::vector<const Package*> known = among(from);
  for (const Package* package : known) {
    if (rng.fork("on").fork(package->name).chance(0.5)) mix.packages.emplace_back(package->name);
  }
  if (mix.packages.empty() && !known.empty()) mix.packages.emplace_back(rng.fork("one").pick(known)->name);
  for (const Package* package : among(mix.packages))
    mix.tastes.emplace(package->name, draw_weights(*package, rng.fork("taste").fork(package->name)));
  return mix;
}

Mix mix_of(const Preset& preset, const Rng& rng) {
  const std::vector<std::string> names(preset.packages.begin(), preset.packages.end());
  Mix mix;
  if (preset.has_episodes) {
    for (const Package* package : among(names)) {
      if (package->is_simulated) mix.packages.emplace_back(package->name);
    }
    return mix;
  }
  if (preset.swarm) {
    mix = draw_mix(rng, names);
    // A sequence shows most where nothing disturbs it.
    if (const auto sequences = mix.tastes.find(sequences_package);
        sequences != mix.tastes.end() && rng.fork("undisturbed").chance(0.5))
      mix = {.packages = {sequences->first}, .tastes = {*sequences}};
    return mix;
  }
  for (const Package* package : among(names)) {
    mix.packages.emplace_back(package->name);
    // Half the runs keep the catalogue's own weights.
    if (rng.fork("own").chance(0.5))
      mix.tastes.emplace(package->name, draw_weights(*package, rng.fork("taste").fork(package->name)));
  }
  return mix;
}

Value to_value(const Mix& mix) {
  std::vector<Value::Entry> entries;
  for (const Package* package : among(mix.packages)) {
    std::vector<Value::Entry> questions;
    const auto run_weights = mix.tastes.find(package->name);
    for (const Question& question : questions_of(*package)) {
      if (run_weights == mix.tastes.end()) break;
      const auto weights = run_weights->second.find(question.name);
      if (weights == run_weights->second.end()) continue;
      std::vector<Value::Entry> words;
      for (std::size_t i = 0; i < question.choices.size(); ++i)
        words.emplace_back(question.choices[i].word, static_cast<std::int64_t>(weights->second[i]));
      questions.emplace_back(question.name, Value::map(std::move(words)));
    }
    entries.emplace_back(package->name, Value::map(std::move(questions)));
  }
  return Value::map(std::move(entries));
}

Result<Mix> mix_from_value(const Value& value) {
  if (!value.is_map()) return Error::bad_input("a mix of faults is not an object: " + found(value));
  std::vector<std::string> names;
  for (const auto& [name, run_weights] : value.as_map()) {
    if (!name.is_string()) return Error::bad_input("a mix has a fault group that is not a string: " + name.to_string());
    if (const auto known = find_package(name.as_text()); !known) return known.error();
    names.emplace_back(name.as_text());
  }
  Mix mix;
  for (const Package* package : among(names)) {
    mix.packages.emplace_back(package->name);
    auto run_weights = weights_from_value(*package, value.get(package->name));
    if (!run_weights) return run_weights.error();
    if (!run_weights.value().empty()) mix.tastes.emplace(package->name, std::move(run_weights).value());
  }
  return mix;
}

std::span<const Preset> presets() { return all_presets; }

Result<const Preset*> find_preset(std::string_view name) { return row_named(all_presets, "preset", name); }

}  // namespace faultline
