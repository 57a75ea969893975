#include "preset_options.hpp"

#include <faultline/formats.hpp>
#include <faultline/swarm.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/features/suite/presets/episode_options.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/run/missing_faults.hpp"
#include "adapters/run/refusals.hpp"
#include "adapters/run/schedule_file.hpp"
#include "nemesis/suite/episodes/sampler.hpp"
#include "nemesis/suite/episodes/words.hpp"

namespace faultline::cli {
namespace {

Result<void> refuse_impossible_words(const EpisodeOptions& options, const RecipeSpace& space) {
  for (const auto& [part, word] : options.recipe) {
    if (composed::is_numeric_part(part) && (part != "call" || space.contains(part))) continue;
    const auto words = space.find(part);
    if (words != space.end() && words->second.contains(word)) continue;
    std::vector<std::string> known;
    if (words != space.end()) {
      for (const auto& entry : words->second) known.push_back(entry.first);
    }
    return Error::bad_input(
        fmt::format("--episode: {}={} is not possible in this run", part, escape_controls(word)),
        (known.empty() ? "remove it" : "choose one of " + join(known, ", ")) + ", or allow the fault that it needs");
  }
  return {};
}

bool is_among(std::string_view name, std::initializer_list<std::string_view> names) {
  return std::ranges::count(names, name) > 0;
}

bool is_promised(const runner::RunConfig& config, const std::string& group) {
  const runner::SystemConfig& system = config.system;
  // Most of Maelstrom's nodes keep their state in memory.
  if (has_maelstrom_nodes(system) && !is_among(group, {"partition", "directed", "pause", "clog", "packet", "load"}))
    return false;
  const bool is_durable = system.fsync == "always" && (!system.description || system.description->is_durable);
  if (!is_durable && is_among(group, {"power", "slow-sync", "crash", "disk"})) return false;
  // A lease is a promise about time.
  if (are_held(config.workload.objects) && is_among(group, {"clock", "pressure"})) return false;
  if (group == "load" && !runner::takes_load_faults(config.workload)) return false;
  if (config.mvcc && group == "compact" && !config.mvcc->compact_at_deletes) return false;
  return !system.description || std::ranges::count(system.description->untolerated, group) == 0;
}

// As far as that does not depend on the machine.
bool suits_system(const runner::RunConfig& config, const std::string& group) {
  const runner::SystemConfig& system = config.system;
  const bool is_remote = !system.placement.is_this_machine;
  // A run starts again without those of them that its hosts turn out to lack.
  const bool suits_hosts = is_among(group, {"partition", "kill", "pause", "rolling", actions_package, "clock", "packet",
                                            "clog", "power", "slow-sync", "crash", "disk"});
  if (is_remote && !suits_hosts) return false;
  if (system.nodes < 3 && is_among(group, {"membership", "wipe"})) return false;
  if (system.nodes == 1 && is_on_links(group) && !is_remote) return false;
  if (!system.description) return group != "upgrade" || !system.upgrades.empty();
  // An action of a description is sampled once, under the group `actions`.
  return !is_built_in_action(group) && !lines_for(*system.description, group) &&
         (!is_on_links(group) || system.network != live::NetworkKind::proxy || can_cut_links(config));
}

Result<void> suits_machine(const runner::RunConfig& config, const std::string& group) {
  if (is_on_links(group) && !can_cut_links(config)) return lack_of_namespaces();
  return runner::machine_can_inject(config, group);
}

// A preset such as `clock` names its faults, as --nemesis does. The others sample what there is.
Result<std::vector<TestGoal>> missing_faults_of(const Request& asked, std::vector<TestGoal> missing) {
  std::erase_if(missing, [&](const TestGoal& fault) { return std::ranges::contains(asked.without(), fault.name); });
  if (missing.empty() || find_preset(asked.preset()).value()->swarm) return missing;
  return Error::bad_input(
      fmt::format("--preset {} has the fault {}: {}", asked.preset(), missing.front().name, missing.front().reason));
}

// Of --experience; empty without it.
Result<composed::Experience> experience_in(const Request& asked) {
  if (!asked.experience.is_given()) return composed::Experience();
  const auto text = read_file(asked.experience());
  const auto state = text ? parse_json(text.value()) : text.error();
  if (state && state.value().get("episodes").is_map())
    return composed::Experience::from_value(state.value().get("episodes"));
  return Error::bad_input(
      fmt::format("--experience {}: {}", asked.experience(), state ? "it has no episodes" : state.error().message),
      "name the hunt.json of a hunt");
}

// An aim adds decisions, so it goes only with patterns.
Result<Schedule> sample_schedule(const Request& asked, const EpisodeOptions& options,
                                 const runner::PresetOptions& preset) {
  constexpr Duration shortest_episode = std::chrono::milliseconds(400);
  if (options.election_time < std::chrono::milliseconds(20) || options.election_time > std::chrono::hours(1))
    return Error::bad_input(fmt::format("an election time of {} is out of range", to_text(options.election_time)),
                            "choose 20ms to 1h");
  const auto experience = experience_in(asked);
  if (!experience) return experience.error();
  Recipe numbers{{"strike", "kill"}, {"strike-at", "snapshot"}};
  std::ranges::copy_if(options.recipe, std::inserter(numbers, numbers.end()),
                       [](const auto& pin) { return composed::is_numeric_part(pin.first); });
  if (const auto read = composed::episode_of(numbers); !read)
    return Error::bad_input("--episode: " + read.error().message);

  std::size_t count = std::min<std::size_t>(options.duration / shortest_episode + 1, composed::most_episodes);
  if (asked.episodes.is_given()) {
    count = std::min<std::size_t>(asked.episodes(), std::min(4 * count, composed::most_episodes));
    if (count > 0 && preset.aim) return Error::bad_input("--aim cannot be used with --episodes", "remove one of them");
  } else if (preset.aim || (options.recipe.empty() &&
                            (options.nodes.size() < 2 || Rng(options.seed).fork("composed episodes").chance(0.5)))) {
    count = 0;
  }
  Schedule played{
      .seed = options.seed, .decisions = {}, .episodes = composed::sample_composed(options, count, experience.value())};
  if (preset.election_time || preset.recovery_time) played.election_time = options.election_time;
  if (!played.episodes.empty()) return played;
  auto schedule = sample_episodes(options);
  return schedule && preset.aim ? with_aim(std::move(schedule).value(), *preset.aim, options) : schedule;
}

Result<runner::PresetOptions> preset_options(const Request& asked, const std::vector<std::string>& groups) {
  const auto recipe = parse_recipe(asked.episode.text());
  if (!recipe) return Error::bad_input("--episode: " + recipe.error().message, recipe.error().remedy);
  runner::PresetOptions preset{.groups = groups,
                               .recovery_time = asked.recovery_time.maybe(),
                               .aim = {},
                               .election_time = asked.election_time.maybe(),
                               .recipe = recipe.value()};
  for (const std::string& group : asked.without()) std::erase(preset.groups, group);
  if (!asked.aim.is_given()) return preset;
  const auto value = parse_json(asked.aim());
  const auto aim = value ? aim_from_value(value.value()) : value.error();
  if (!aim) return Error::bad_input("--aim: " + aim.error().message, aim.error().remedy);
  preset.aim = aim.value();
  return preset;
}

// Its `config` is that of `so_far` with the schedule.
Result<ChosenFaults> sampled_faults(const Request& asked, const runner::RunConfig& so_far,
                                    const runner::PresetOptions& preset) {
  const EpisodeOptions options = runner::episode_options(so_far, preset);
  auto sampled = sample_schedule(asked, options, preset);
  if (!sampled) return sampled.error();
  ChosenFaults chosen{so_far.faults, {}, {}};
  runner::FaultConfig& faults = chosen.config;
  Schedule& schedule = faults.schedule.emplace(std::move(sampled).value());
  for (Decision& decision : schedule.decisions) {
    if (!options.drawing.has_leader) decision.fault = without_roles(std::move(decision.fault));
  }
  if (so_far.mvcc) schedule.election_time = options.election_time;
  faults.is_sampled = true;
  faults.recipe_space = recipe_space(options);
  if (auto possible = refuse_impossible_words(options, faults.recipe_space); !possible) return possible.error();
  faults.packages = runner::packages_of(schedule);
  if (faults.packages.empty() && asked.preset() != "none")
    return Error::bad_input(
        fmt::format("--preset {}: {} supports none of its faults here", asked.preset(), so_far.system.name),
        "choose another preset, or name the faults with --nemesis");
  const bool has_episodes = !schedule.episodes.empty();
  if (has_episodes && !so_far.is_deterministic && can_check_online(so_far)) chosen.defaults.online.set(true);
  // The schedule stands for these.
  OptionList used{asked.preset,     asked.without, asked.recovery_time, asked.election_time, asked.episodes,
                  asked.experience, asked.aim};
  if (has_episodes) used.push_back(asked.episode);
  if (so_far.system.description) used.push_back(asked.actions);
  for (const Option& option : used) chosen.options.push_back(option.cleared());
  chosen.options.insert(chosen.options.end(),
                        {asked.schedule.with(runner::given_schedule_file),
                         faults.packages.empty() ? asked.nemesis.with("none") : asked.nemesis.with(faults.packages)});
  return chosen;
}

}  // namespace

PresetGroups groups_of_preset(std::string_view preset, const runner::RunConfig& config) {
  PresetGroups groups;
  for (const std::string_view name : find_preset(preset).value()->packages) {
    const std::string group(name);
    if (group == sequences_package || !is_promised(config, group) || !suits_system(config, group)) continue;
    const bool is_taken = runner::takes_every_fault_of(config, group);
    const auto machine = suits_machine(config, group);
    if (!machine && !config.is_deterministic) {
      groups.missing.push_back(runner::missing_fault(group, machine.error()));
    } else if (is_taken || !machine) {  // A guest has its own kernel, which can inject what this one cannot.
      groups.possible.push_back(group);
    }
  }
  return groups;
}

Result<ChosenFaults> sample_faults_of_preset(const RunBasis& run, const runner::RunConfig& config,
                                             const FaultKeys& keys) {
  const Request& asked = run.asked;
  const bool are_named = asked.nemesis.is_given();
  const auto groups = are_named ? PresetGroups{config.faults.packages} : groups_of_preset(asked.preset(), config);
  if (auto possible = are_named && !config.is_deterministic ? runner::refuse_impossible(config) : Result<void>();
      !possible)
    return possible.error();
  const auto missing = missing_faults_of(asked, groups.missing);
  const auto preset = missing ? preset_options(asked, groups.possible) : missing.error();
  auto chosen = preset ? sampled_faults(asked, config, preset.value()) : preset.error();
  if (!chosen) return chosen;
  runner::FaultConfig& faults = chosen.value().config;
  faults.missing = missing.value();
  if (!are_named && find_preset(asked.preset()).value()->swarm) faults.optional = preset.value().groups;
  if (const auto experience = experience_in(asked)) faults.expected_unseen_writes = experience.value().unseen_writes;
  chosen.value().keys = mechanisms_in(keys);
  chosen.value().unused_keys = with_used_keys(run, {config.faults, keys, {}}, preset.value().groups).unused_keys;
  // In run.toml the key would ask for power losses that the schedule does not have.
  if (!faults.has("power")) {
    chosen.value().keys.erase("power.mechanism");
    faults.uses_disk_images = false;
  }
  return chosen;
}

}  // namespace faultline::cli
