#include "episode_options.hpp"

#include "workloads/padding.hpp"

namespace faultline::runner {
namespace {

// An action may name a node that a small cluster lacks.
bool has_its_nodes(const systems::Action& action, const Nodes& nodes) {
  const auto is_there = [&](const std::string& name) {
    return !name.starts_with('n') || std::ranges::count(nodes, name) > 0;
  };
  return is_there(action.on) && is_there(action.stops) && (action.on != "follower" || nodes.size() > 1);
}

// A system promises nothing about corrupted files or a false monotonic clock unless it says so, and a preset must not
// cause false alarms. Raft without leases needs no clock to be right.
void leave_out_unpromised(const RunConfig& config, std::map<std::string, Weights, std::less<>>& weights) {
  const Package &disk = *find_package("disk").value(), &clock = *find_package("clock").value();
  std::vector<std::uint64_t> kinds;
  for (const Choice& kind : disk.questions.front().choices)
    kinds.push_back(kind.word == "bit_flip" || kind.word == "truncate" ? 0 : kind.weight);
  weights["disk"].try_emplace("kind", kinds);
  std::vector<std::uint64_t> clocks(3, 1);  // wall, mono and both
  if (!survives_monotonic_skew(config)) clocks = only_choice(clock, "clock", "wall");
  if (!config.system.row->facts.reads_wall_clock) clocks = only_choice(clock, "clock", "both");
  weights["clock"].try_emplace("clock", clocks);
}

}  // namespace

std::vector<NamedAction> possible_actions(const RunConfig& config) {
  std::vector<NamedAction> actions = drawing_of(config).actions;
  std::erase_if(actions, [&](const NamedAction& named) {
    const auto& described = config.system.description->actions;
    return !has_its_nodes(*std::ranges::find(described, named.name, &systems::Action::name), node_names(config.system));
  });
  return actions;
}

bool can_check_deletes(const systems::Description& system, const std::string& consistency) {
  return system.client.requests().contains("delete") && (consistency.empty() || consistency == "linearizable");
}

std::size_t preload_value_size(const RunConfig& config) {
  constexpr std::size_t usual = 32 << 10;
  const Objects objects = config.workload.objects;
  if (!takes_value_size(config.workload) || (objects != Objects::values && objects != Objects::sets)) return 0;
  if (!config.workload.only_key.empty()) return 0;
  const auto& description = config.system.description;
  return std::min(usual, description ? description->client.largest_value : config.value_size);
}

EpisodeOptions episode_options(const RunConfig& config, const PresetOptions& preset) {
  EpisodeOptions options{.seed = config.seed,
                         .duration = config.time_limit,
                         .nodes = node_names(config.system),
                         .groups = preset.groups,
                         .drawing = drawing_of(config),
                         .weights = pinned_weights(config.faults)};
  // An election takes up to twice its timeout.
  options.drawing.scale =
      preset.recovery_time.value_or(config.mvcc ? options.drawing.scale * 3 / 2 : options.drawing.scale);
  leave_out_unpromised(config, options.weights);
  options.drawing.actions = possible_actions(config);
  // An aimed fault may come at any time.
  if (preset.aim) std::erase_if(options.drawing.actions, [](const NamedAction& action) { return action.is_delicate; });
  if (options.drawing.actions.empty()) std::erase(options.groups, actions_package);
  options.election_time =
      preset.election_time.value_or(config.mvcc ? options.drawing.scale : options.drawing.scale / 2);
  options.recipe = preset.recipe;
  options.takes_large_values = preload_value_size(config) > 0;
  const auto& description = config.system.description;
  options.sees_elections =
      !description || description->node.leader || (description->node.status && !description->node.status->role.empty());
  if (has_maelstrom_nodes(config.system)) options.sees_elections = options.drawing.has_leader;
  // Containers and remote hosts may have no spare node.
  options.has_spare = !config.system.placement.make_machines;
  options.adds_without_vote = !description || (description->membership && !description->membership->promote.empty());
  return options;
}

}  // namespace faultline::runner
