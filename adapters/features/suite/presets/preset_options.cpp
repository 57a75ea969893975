#include "preset_options.hpp"

#include <faultline/formats.hpp>
#include <faultline/swarm.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/cli/run/configure.hpp"
#include "adapters/cli/targets/targets.hpp"
#include "adapters/features/suite/playing/suite_run.hpp"
#include "adapters/features/suite/presets/episode_options.hpp"
#include "adapters/options/units.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/run/missing_faults.hpp"
#include "adapters/run/refusals.hpp"
#include "adapters/run/schedule_file.hpp"
#include "history/base/amounts.hpp"
#include "nemesis/suite/episodes/sampler.hpp"
#include "nemesis/suite/episodes/words.hpp"
#include "workloads/maelstrom/workloads.hpp"

namespace faultline::cli {
namespace {

template <class Item>
Item one_of(const Settings& settings, std::string_view name, const std::vector<Item>& items) {
  return Rng(settings.number("seed")).fork("preset").fork(name).pick(items);
}

void sample_if_open(Settings& settings, OptionName name, const std::vector<std::string>& words) {
  if (!settings.given(name)) settings.set(name, one_of(settings, name, words));
}

// A snapshot is sent only if several thresholds are small at once, which independent samples seldom are.
std::string sample_parameter(const Settings& settings, const systems::Parameter& parameter) {
  const bool takes_smallest = one_of<int>(settings, "smallest parameters", {0, 0, 1}) == 1;
  const auto smallest = takes_smallest ? smallest_amount(parameter.sampled) : std::nullopt;
  return smallest.value_or(one_of(settings, "parameter " + parameter.name, parameter.sampled));
}

void sample_size(Settings& settings, const std::optional<Described>& described) {
  if (settings.given("inventory") || target_row(settings).facts.is_one_server) return;
  if (!described)
    return sample_if_open(settings, "nodes", {"3", "3", "3", settings.text("workload") == "mvcc" ? "1" : "5"});
  if (!described->placement.is_default()) return;
  if (described->system.sizes.empty()) {
    // Many a small Raft cannot elect a leader alone, so one node is sampled only where `nodes` lists it.
    const bool treats_nodes_alike = described->system.least_nodes == 1 && described->system.node.roles.empty();
    if (treats_nodes_alike) sample_if_open(settings, "nodes", {"3", "3", "3", "3", "3", "3", "4", "5"});
    return;
  }
  const std::vector<std::size_t>& sizes = described->system.sizes;
  std::vector<std::string> words(3, std::to_string(sizes.front()));
  for (const std::size_t size : sizes) words.push_back(std::to_string(size));
  sample_if_open(settings, "nodes", words);
}

// `usual` has the defaults of the description. The rate is lower than usual because a hunt has many runs at once.
void sample_load(Settings& settings, const Settings& usual, bool starts_programs) {
  const WorkloadInfo workload = find_workload(usual.text("workload")).value();
  if (!starts_programs && !are_held(workload.objects)) sample_if_open(settings, "replace-after", {"300ms", "1s"});
  if (workload.objects == Objects::revisions) return;  // it samples its own
  if (!settings.given("concurrency")) {
    const std::uint64_t clients = usual.number("concurrency");
    const std::uint64_t sampled =
        one_of<std::uint64_t>(settings, "concurrency", {clients / 2, clients, starts_programs ? clients : 3 * clients});
    settings.set("concurrency", std::to_string(std::clamp<std::uint64_t>(sampled, usual.number("nodes"), max_workers)));
  }
  const double rate = usual.given("rate") ? usual.rate("rate") : 150;
  sample_if_open(settings, "rate",
                 {fmt::format("{}/s", rate / 4), fmt::format("{}/s", rate), fmt::format("{}/s", rate * 2)});
  if (!usual.given("operation-timeout")) sample_if_open(settings, "operation-timeout", {"2s", "5s"});
  if (are_held(workload.objects) && !usual.given("ttl")) sample_if_open(settings, "ttl", {"2s", "3s"});
  if (workload.objects == Objects::leases && !usual.given("keys")) sample_if_open(settings, "keys", {"10", "50"});
  if (workload.objects == Objects::values && !usual.given("keys")) sample_if_open(settings, "keys", {"3", "10"});
  if (!are_held(workload.objects)) sample_if_open(settings, "silence", {"0s", "0s", "0s", "500ms"});
}

void sample_cold_keys(Settings& settings, const Settings& usual, const std::optional<Described>& described) {
  const WorkloadInfo workload = find_workload(usual.text("workload")).value();
  if (workload.objects != Objects::values || is_of_maelstrom(workload) || (described && !described->system.is_keyed))
    return;
  const bool deletes = described && runner::can_check_deletes(described->system, usual.text("consistency"));
  sample_if_open(settings, "cold-keys", {"none", deletes ? "delete" : "read", deletes ? "delete" : "read"});
}

// With one thread, which is its default on one core, a Go program shows few of its races.
void sample_go_threads(Settings& settings) {
  const bool is_set = settings.given("gomaxprocs") || std::getenv("GOMAXPROCS") != nullptr;
  if (!is_set && !settings.given("inventory") && one_of<int>(settings, "gomaxprocs", {0, 0, 1}) == 1)
    settings.set("gomaxprocs", "2");
}

// A hunt pins words that another size or workload could take, so one that this run cannot take is no error.
void note_impossible_words(const EpisodeOptions& options, const RecipeSpace& space, Console& console) {
  for (const auto& [part, word] : composed::in_current_words(options.recipe)) {
    if (composed::is_numeric_part(part) && (part != "call" || space.contains(part))) continue;
    const auto words = space.find(part);
    if (words != space.end() && words->second.contains(word)) continue;
    std::vector<std::string> known;
    if (words != space.end()) {
      for (const auto& entry : words->second) known.push_back(entry.first);
    }
    console.note(fmt::format("--episode: {}={} is not possible in this run{}", part, escape_controls(word),
                             known.empty() ? "" : "; it samples one of " + join(known, ", ")));
  }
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
bool suits_system(const Settings& settings, const runner::RunConfig& config, const std::string& group) {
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
         (!is_on_links(group) || settings.text("network") != "proxy" || can_cut_links(settings, *system.description));
}

Result<void> suits_machine(const Settings& settings, const runner::RunConfig& config, const std::string& group) {
  const auto& described = config.system.description;
  if (described && is_on_links(group) && !can_cut_links(settings, *described)) return lack_of_namespaces();
  return runner::machine_can_inject(config, group);
}

// A preset such as `clock` names its faults, as --nemesis does. The others sample what there is.
Result<void> note_missing_faults(const Settings& settings, runner::RunConfig& config, const PresetGroups& groups) {
  for (const TestGoal& fault : groups.missing) {
    if (std::ranges::count(settings.list("without"), fault.name) > 0) continue;
    if (!find_preset(settings.text("preset")).value()->swarm)
      return Error::bad_input(
          fmt::format("--preset {} has the fault {}: {}", settings.text("preset"), fault.name, fault.reason));
    config.faults.missing.push_back(fault);
  }
  return {};
}

// Of --experience; empty without it.
Result<composed::Experience> experience_in(const Settings& settings) {
  if (!settings.given("experience")) return composed::Experience();
  const auto text = read_file(settings.text("experience"));
  const auto state = text ? parse_json(text.value()) : text.error();
  if (state && state.value().get("episodes").is_map())
    return composed::Experience::from_value(state.value().get("episodes"));
  return Error::bad_input(fmt::format("--experience {}: {}", settings.text("experience"),
                                      state ? "it has no episodes" : state.error().message),
                          "name the hunt.json of a hunt");
}

// An aim adds decisions, so it goes only with patterns.
Result<Schedule> sample_schedule(const Settings& settings, const EpisodeOptions& options,
                                 const runner::PresetOptions& preset) {
  constexpr Duration shortest_episode = std::chrono::milliseconds(400);
  if (options.election_time < std::chrono::milliseconds(20) || options.election_time > std::chrono::hours(1))
    return Error::bad_input(fmt::format("an election time of {} is out of range", to_text(options.election_time)),
                            "choose 20ms to 1h");
  const auto experience = experience_in(settings);
  if (!experience) return experience.error();
  Recipe numbers{{"strike", "kill"}, {"strike-at", "snapshot"}};
  std::ranges::copy_if(options.recipe, std::inserter(numbers, numbers.end()),
                       [](const auto& pin) { return composed::is_numeric_part(pin.first); });
  if (const auto read = composed::episode_of(numbers); !read)
    return Error::bad_input("--episode: " + read.error().message);

  std::size_t count = std::min<std::size_t>(options.duration / shortest_episode + 1, composed::most_episodes);
  if (settings.given("episodes")) {
    count = std::min<std::size_t>(settings.number("episodes"), std::min(4 * count, composed::most_episodes));
    if (count > 0 && preset.aim) return Error::bad_input("--aim cannot be used with --episodes", "remove one of them");
  } else if (preset.aim || (options.recipe.empty() &&
                            (options.nodes.size() < 2 || Rng(options.seed).fork("composed episodes").chance(0.5)))) {
    count = 0;
  }
  Schedule played{
      .seed = options.seed, .decisions = {}, .episodes = composed::sample_composed(options, count, experience.value())};
  if (preset.election_time || preset.recovery_time) played.election_time = options.election_time;
  if (!played.episodes.empty()) return played;
  if (!options.recipe.empty())
    return Error::bad_input("--episode names parts of an episode, but this run plays none",
                            "remove --episode, or --episodes 0");
  auto schedule = sample_episodes(options);
  return schedule && preset.aim ? with_aim(std::move(schedule).value(), *preset.aim, options) : schedule;
}

Result<void> sample_faults(Settings& settings, runner::RunConfig& config, const PresetGroups& groups, bool names_faults,
                           Console& console) {
  if (auto noted = note_missing_faults(settings, config, groups); !noted) return noted;
  const auto recipe = parse_recipe(join(settings.list("episode"), ","));
  if (!recipe) return Error::bad_input("--episode: " + recipe.error().message, recipe.error().remedy);
  runner::PresetOptions preset{.groups = groups.possible,
                               .recovery_time = settings.optional_duration("recovery-time"),
                               .aim = {},
                               .election_time = settings.optional_duration("election-time"),
                               .recipe = recipe.value()};
  for (const std::string& group : settings.list("without")) std::erase(preset.groups, group);
  if (!names_faults && find_preset(settings.text("preset")).value()->swarm) config.faults.optional = preset.groups;
  if (settings.given("aim")) {
    if (settings.given("episode"))
      return Error::bad_input("--aim cannot be used with --episode, which would never be played", "remove one of them");
    const auto value = parse_json(settings.text("aim"));
    const auto aim = value ? aim_from_value(value.value()) : value.error();
    if (!aim) return Error::bad_input("--aim: " + aim.error().message, aim.error().remedy);
    preset.aim = aim.value();
  }
  const EpisodeOptions options = runner::episode_options(config, preset);
  auto schedule = sample_schedule(settings, options, preset);
  if (!schedule) return schedule.error();
  for (Decision& decision : schedule.value().decisions) {
    if (!options.drawing.has_leader) decision.fault = without_roles(std::move(decision.fault));
  }
  if (config.mvcc) schedule.value().election_time = options.election_time;
  RecipeSpace& space = config.find<runner::SuiteRun>()->recipe_space;
  space = recipe_space(options);
  note_impossible_words(options, space, console);
  if (!schedule.value().episodes.empty() && !settings.given("online") && !config.is_deterministic &&
      can_check_online(settings)) {
    settings.set("online", "true");
    config.check.is_online = true;
  }
  config.faults.packages = runner::packages_of(schedule.value());
  if (config.faults.packages.empty() && settings.text("preset") != "none")
    return Error::bad_input(
        fmt::format("--preset {}: {} supports none of its faults here", settings.text("preset"), config.system.name),
        "choose another preset, or name the faults with --nemesis");
  config.faults.schedule = std::move(schedule).value();
  config.faults.is_sampled = true;
  settings.set("nemesis", config.faults.packages.empty() ? "none" : join(config.faults.packages, ","));
  for (const char* name : option_names("preset", "without", "recovery-time", "election-time", "episode", "episodes",
                                       "experience", "aim", "actions"))
    settings.unset(name);
  return {};
}

}  // namespace

Result<void> sample_settings(Settings& settings) {
  if (settings.given("endpoints"))
    return Error::bad_input("--preset cannot be used with --endpoints: faults are disabled there",
                            "let faultline start the cluster");
  auto described = described_by(settings);
  if (!described) return described.error();
  for (const systems::Parameter& parameter :
       described.value() ? described.value()->system.parameters : std::vector<systems::Parameter>()) {
    if (!parameter.sampled.empty() && !settings.parameters().contains(parameter.name))
      settings.set_parameter(parameter.name, sample_parameter(settings, parameter));
  }
  described = described_by(settings);
  if (!described) return described.error();
  if (!settings.given("nemesis")) settings.set("nemesis", "none");
  sample_size(settings, described.value());
  Settings usual = settings;
  usual.set("nemesis", "none");
  if (auto settled = settle_target(usual, described.value()); !settled) return settled;
  sample_load(settings, usual, described.value() && !described.value()->system.client.run.empty());
  sample_cold_keys(settings, usual, described.value());
  sample_go_threads(settings);
  return {};
}

PresetGroups groups_of_preset(const Settings& settings, const runner::RunConfig& config) {
  PresetGroups groups;
  for (const std::string_view name : find_preset(settings.text("preset")).value()->packages) {
    const std::string group(name);
    if (group == sequences_package || !is_promised(config, group) || !suits_system(settings, config, group)) continue;
    const bool is_taken = runner::takes_every_fault_of(config, group);
    const auto machine = suits_machine(settings, config, group);
    if (!machine && !config.is_deterministic) {
      groups.missing.push_back(runner::missing_fault(group, machine.error()));
    } else if (is_taken || !machine) {  // A guest has its own kernel, which can inject what this one cannot.
      groups.possible.push_back(group);
    }
  }
  return groups;
}

Result<void> choose_faults_of_preset(RunRequest& request, runner::RunConfig& config) {
  Settings& settings = request.settings;
  const auto groups = request.names_faults ? PresetGroups{config.faults.packages} : groups_of_preset(settings, config);
  if (auto settled = settle_fault_keys(settings, groups.possible, false, false); !settled) return settled;
  if (request.names_faults && !config.is_deterministic) {
    if (auto possible = runner::refuse_impossible(config); !possible) return possible;
  }
  if (const auto experience = experience_in(settings))
    config.faults.expected_unseen_writes = experience.value().unseen_writes;
  if (auto sampled = sample_faults(settings, config, groups, request.names_faults, request.console); !sampled)
    return sampled;
  drop_fault_keys(settings);
  // In run.toml the key would ask for power losses that the schedule does not have.
  if (!config.faults.has("power")) {
    settings.unset_nemesis_parameter("power.mechanism");
    config.faults.uses_disk_images = false;
  }
  return {};
}

}  // namespace faultline::cli
