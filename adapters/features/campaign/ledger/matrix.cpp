#include "matrix.hpp"

#include <faultline/rng.hpp>
#include <faultline/text.hpp>
#include <faultline/workload.hpp>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "history/base/fnv.hpp"
#include "matrix_file.hpp"
#include "run_options.hpp"

namespace faultline::campaign {

namespace {

constexpr std::size_t most_runs = 100'000;
constexpr std::string_view preset_prefix = "preset:";
constexpr const char* own_choice = "default";  // of workload or nemesis: the option is left to `run`

// A name for a folder: what is not plain becomes one dash.
std::string slug(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const bool plain =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '_';
    if (plain) out += c;
    if (!plain && !out.empty() && out.back() != '-') out += '-';
  }
  constexpr std::size_t longest = 60;
  return out.substr(0, longest);
}

class Expansion {
 public:
  Expansion(MatrixFile& file, UnnamedFaults unnamed) : file_(file), matrix_(file.matrix), unnamed_(unnamed) {}

  void go() {
    for (const Block& block : file_.blocks) expand(block);
    if (matrix_.hunt && !file_.hunted.text.empty()) matrix_.hunt->target = target_named(file_.hunted);
    if (file_.problems.empty()) matrix_.hash = hash();
  }

 private:
  void problem(Place place, std::string text) { file_.problems.push_back({place, std::move(text)}); }

  std::size_t target_named(const Item& item) {
    for (std::size_t t = 0; t < matrix_.targets.size(); ++t) {
      if (matrix_.targets[t].name != item.text) continue;
      // One that needs no table is spoken of where it is first named.
      if (matrix_.targets[t].place.line == 0) matrix_.targets[t].place = item.place;
      return t;
    }
    std::vector<std::string_view> names;
    for (const Subject& target : matrix_.targets) names.push_back(target.name);
    const std::string_view near = nearest(item.text, names);
    problem(item.place,
            fmt::format("there is no target '{}'{}; targets are: {}", escape_controls(item.text),
                        near.empty() ? "" : fmt::format("; did you mean '{}'?", near), fmt::join(names, ", ")));
    return none;
  }

  bool fits(const Subject& target, std::string_view option, const Item& item) {
    std::string why = why_not_for(target, option, item.text);
    if (why.empty()) return true;
    // The same text is refused once, however many targets share it.
    const std::string text =
        fmt::format("{} = {}: {}{}", option, escape_controls(item.text), why,
                    find_option(*find_verb(target.simulated ? "sim" : "run"), option) == nullptr
                        ? "; use a separate [[matrix]] for the targets that have it"
                        : fmt::format(" (target '{}', {})", target.name, target.simulated ? "simulated" : "live"));
    if (told_.insert(item.place).second) problem(item.place, text);
    return false;
  }

  bool mix_fits(const Subject& target, const Item& mix) {
    if (!std::string_view(mix.text).starts_with(preset_prefix)) return fits(target, "nemesis", mix);
    return fits(target, "preset", {mix.text.substr(preset_prefix.size()), mix.place});
  }

  // One node has nobody to be cut off from.
  static std::string_view usual_faults(const Subject& target) {
    const auto is = [&](const char* option, std::string_view text) {
      const auto found = target.options.find(option);
      return found != target.options.end() && found->second == text;
    };
    const auto is_one_server = [&](const live::TargetFacts& facts) {
      return facts.is_one_server && is("target", facts.name);
    };
    return std::any_of(target_facts.begin(), target_facts.end(), is_one_server) || is("nodes", "1")
               ? "kill,pause"
               : "partition,kill,pause";
  }

  bool block_fits(const Block& block, const Subject& target) {
    bool fine = true;
    if (block.has_fresh_seeds && (target.simulated || !block.swarm.empty())) {
      problem(block.place, "runs: a simulated target and `swarm` need fixed seeds: write seeds = \"1..10\"");
      fine = false;
    }
    for (const Item& workload : block.workloads) fine = fits(target, "workload", workload) && fine;
    for (const Item& mix : block.mixes) fine = mix_fits(target, mix) && fine;
    for (const auto& [name, item] : block.fixed) fine = fits(target, name, item) && fine;
    for (const Lists* lists : {&block.lists, &block.swarm}) {
      for (const auto& [name, items] : *lists) {
        for (const Item& item : items) fine = fits(target, name, item) && fine;
      }
    }
    return fine;
  }

  // A system of the catalogue has a workload and faults of its own, and so has a schedule.
  void fill_in(Block& block, const Subject& target) const {
    const bool is_shipped = target.options.contains("target") && is_in_catalogue(target.options.at("target"));
    const auto is_schedule = [](const auto& entry) { return entry.first == "schedule"; };
    const bool has_schedule = target.options.contains("schedule") || std::ranges::any_of(block.fixed, is_schedule) ||
                              std::ranges::any_of(block.lists, is_schedule);
    if (block.workloads.empty()) block.workloads.push_back({is_shipped ? own_choice : "register", block.place});
    const bool has_own_faults = is_shipped || has_schedule || target.options.contains("endpoints") ||
                                (!target.simulated && unnamed_ == UnnamedFaults::of_run);
    if (block.mixes.empty())
      block.mixes.push_back({has_own_faults ? own_choice : std::string(usual_faults(target)), block.place});
  }

  void expand(const Block& written) {
    if (!written.canary.empty() && !written.is_control) {
      Canary& added = matrix_.canaries.emplace_back(written.finding);
      added.name = written.canary;
      for (const Item& item : written.expect) added.expect.push_back(item.text);
    }
    const std::size_t last = matrix_.canaries.size() - 1;
    const std::size_t canary = written.canary.empty() || written.is_control ? none : last;
    for (const Item& named : written.targets) {
      const std::size_t target = target_named(named);
      if (target == none) continue;
      Block block = written;
      fill_in(block, matrix_.targets[target]);
      if (!block_fits(block, matrix_.targets[target])) continue;
      for (const Item& workload : block.workloads) {
        for (const Item& mix : block.mixes)
          expand_lists(block, {.target = target,
                               .canary = canary,
                               .workload = workload.text,
                               .nemesis = mix.text,
                               .control_of = block.is_control ? last : none});
      }
    }
  }

  // The further lists, the last one turning fastest.
  void expand_lists(const Block& block, const Cell& base) {
    std::vector<std::size_t> turn(block.lists.size(), 0);
    while (true) {
      Cell cell = base;
      Options options = matrix_.targets[base.target].options;
      options["workload"] = base.workload;
      const bool preset = std::string_view(base.nemesis).starts_with(preset_prefix);
      options[preset ? "preset" : "nemesis"] = preset ? base.nemesis.substr(preset_prefix.size()) : base.nemesis;
      for (const char* name : {"workload", "nemesis"}) {
        if (options.contains(name) && options.at(name) == own_choice) options.erase(name);
      }
      for (const auto& [name, item] : block.fixed) options[name] = item.text;
      for (std::size_t i = 0; i < turn.size(); ++i) {
        const auto& [name, items] = block.lists[i];
        options[name] = items[turn[i]].text;
        cell.nemesis += " " + *cell.settings.insert(name + "=" + items[turn[i]].text).first;
      }
      if (matrix_.targets[base.target].is_target_implied && options.contains("system")) options.erase("target");
      if (block.is_control) cell.nemesis += " control=" + block.canary;
      add_runs(block, cell, options);
      std::size_t i = turn.size();
      while (i > 0 && ++turn[i - 1] == block.lists[i - 1].second.size()) turn[--i] = 0;
      if (i == 0) return;
    }
  }

  void add_runs(const Block& block, const Cell& cell, const Options& options) {
    if (matrix_.runs.size() + block.seeds.size() > most_runs) {
      if (!too_many_)
        problem(block.place, fmt::format("more than {} runs: shorten a list or the range of seeds", most_runs));
      too_many_ = true;
      return;
    }
    const std::size_t number = matrix_.cells.size();
    matrix_.cells.push_back(cell);
    const std::string& target = matrix_.targets[cell.target].name;
    for (const std::uint64_t seed : block.seeds) {
      RunSpec run{.index = matrix_.runs.size(),
                  .target = cell.target,
                  .cell = number,
                  .canary = cell.canary,
                  .seed = seed,
                  .options = options,
                  .has_fresh_seed = block.has_fresh_seeds,
                  .places = places_in(block)};
      draw(block, run);
      run.id = fmt::format("{:05}-{}-{}-{}-{}", run.index + 1, target, slug(cell.workload), slug(cell.nemesis), seed);
      std::string key = fmt::format("{} {} {} {} {}", target, cell.workload, cell.nemesis, seed, block.canary);
      if (!keys_.insert(key).second && !twice_) {
        twice_ = true;
        problem(block.place, fmt::format("the run {} × {} × {} with seed {} is in the campaign twice", target,
                                         cell.workload, cell.nemesis, seed));
      }
      matrix_.runs.push_back(std::move(run));
    }
  }

  static std::map<std::string, Place> places_in(const Block& block) {
    std::map<std::string, Place> places;
    for (const auto& [name, item] : block.fixed) places[name] = item.place;
    for (const Lists* lists : {&block.lists, &block.swarm}) {
      for (const auto& [name, items] : *lists) places[name] = items.front().place;
    }
    return places;
  }

  static void draw(const Block& block, RunSpec& run) {
    const Rng rng(run.seed);
    for (const auto& [name, items] : block.swarm) {
      Rng stream = rng.fork(name);
      if (name != "nemesis") {
        run.options[name] = items[stream.below(items.size())].text;
        continue;
      }
      std::vector<std::string> packages;
      for (const Item& item : items) {
        if (stream.below(2) == 1) packages.push_back(item.text);
      }
      if (packages.empty()) packages.push_back(items[stream.below(items.size())].text);
      run.options.erase("preset");
      run.options["nemesis"] = join(packages, ",");
    }
  }

  // Versions up to 0.6 implied no target. Leaving it out of the hash keeps their stored results readable.
  Options written_options(std::size_t target, Options options) const {
    if (matrix_.targets[target].is_target_implied) options.erase("target");
    return options;
  }

  std::string hash() const {
    std::uint64_t h = with_field(fnv_basis, matrix_.name);
    h = with_field(h, std::to_string(matrix_.budget.candidates));
    for (const Subject& target : matrix_.targets) {
      for (const Version& version : target.versions) h = with_field(with_field(h, version.name), version.path);
    }
    for (const Canary& canary : matrix_.canaries) h = with_field(h, canary.name + "=" + join(canary.expect, ","));
    if (const auto& hunt = matrix_.hunt) {
      h = with_field(with_field(h, join(hunt->workloads, ",")), hunt->seed ? std::to_string(*hunt->seed) : "");
      for (const auto& [name, text] : written_options(hunt->target, matrix_.targets[hunt->target].options))
        h = with_field(with_field(h, name), text);
    }
    for (RunSpec run : matrix_.runs) {
      run.options = written_options(run.target, std::move(run.options));
      h = with_field(h, run.id);
      for (const std::string& word : command_of(matrix_, run)) h = with_field(h, word);
    }
    return fmt::format("{:016x}", mix64(h));
  }

  MatrixFile& file_;
  Matrix& matrix_;
  UnnamedFaults unnamed_;
  std::set<Place> told_;
  std::set<std::string> keys_;
  bool too_many_ = false, twice_ = false;
};

Error error_of_problems(std::string_view path, std::vector<Problem> problems) {
  std::ranges::stable_sort(problems, {}, &Problem::place);
  std::vector<std::string> lines;
  for (const Problem& problem : problems)
    lines.push_back(fmt::format("{}:{}:{}: error: {}", path, problem.place.line, problem.place.column, problem.text));
  return Error::bad_input(join(lines, "\n"));
}

}  // namespace

Result<Matrix> read_matrix(std::string_view path, std::string_view bytes, UnnamedFaults unnamed) {
  MatrixFile file = read_matrix_file(path, bytes);
  Expansion(file, unnamed).go();
  if (file.problems.empty()) return std::move(file.matrix);
  return error_of_problems(path, std::move(file.problems));
}

Result<std::vector<KnownFinding>> read_known_findings(std::string_view path, std::string_view bytes,
                                                      const Subject& tested) {
  MatrixFile file = read_known_file(path, bytes, tested);
  if (file.problems.empty()) return std::move(file.matrix.known);
  return error_of_problems(path, std::move(file.problems));
}

std::vector<std::string> command_of(const Matrix& matrix, const RunSpec& run) {
  const bool simulated = matrix.simulated(run);
  std::vector<std::string> words{simulated ? "sim" : "run"};
  const std::string seed = std::to_string(run.seed);
  if (simulated) words.insert(words.end(), {"--seeds", seed + ".." + seed});
  if (!simulated && !run.has_fresh_seed) words.insert(words.end(), {"--seed", seed});
  words.insert(words.end(), {"--threads", "1"});
  for (const auto& [name, text] : run.options) {
    const OptionSpec* option = find_option(*find_verb(words[0]), name);
    if (option != nullptr && option->kind == OptionKind::flag) {
      if (text == "true") words.push_back("--" + name);
      // A preset may turn on a flag that is not given.
      if (text == "false" && run.options.contains("preset")) words.push_back("--" + name + "=false");
      continue;
    }
    const bool is_key = name.find('.') != std::string::npos;
    words.push_back(is_key ? "--set" : "--" + name);
    words.push_back(is_key ? name + "=" + text : text);
  }
  return words;
}

std::vector<std::string> child_command(const Matrix& matrix, RunSpec run) {
  if (!matrix.simulated(run)) run.options["ignore-unused"] = "true";
  return command_of(matrix, run);
}

}  // namespace faultline::campaign
