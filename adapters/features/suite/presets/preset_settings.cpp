// The settings that a preset samples: the description's parameters, the cluster and the load.
#include <faultline/swarm.hpp>

#include <fmt/format.h>

#include "episode_options.hpp"
#include "history/base/amounts.hpp"
#include "preset_options.hpp"
#include "workloads/maelstrom/workloads.hpp"

namespace faultline::cli {
namespace {

template <class Item>
Item one_of(const Request& asked, std::string_view name, const std::vector<Item>& items) {
  return Rng(asked.seed()).fork("preset").fork(name).pick(items);
}

void sample_word(const Request& asked, Option& option, const std::vector<std::string>& words) {
  option.set(one_of(asked, option.name(), words));
}

// Empty if the size is not sampled.
std::vector<std::string> sizes_to_sample(const RunBasis& run, const WorkloadInfo& workload) {
  const auto& described = run.system.description;
  if (!run.placed.placement.is_default() || run.system.row->facts.is_one_server) return {};
  if (!described) return {"3", "3", "3", workload.name == "mvcc" ? "1" : "5"};
  if (described->sizes.empty()) {
    // Many a small Raft cannot elect a leader alone, so one node is sampled only where `nodes` lists it.
    if (described->least_nodes > 1 || !described->node.roles.empty()) return {};
    return {"3", "3", "3", "3", "3", "3", "4", "5"};
  }
  std::vector<std::string> words(3, std::to_string(described->sizes.front()));
  for (const std::size_t size : described->sizes) words.push_back(std::to_string(size));
  return words;
}

}  // namespace

std::map<std::string, std::string> sample_parameters(const Request& asked, const systems::Description& system) {
  // A snapshot is sent only if several thresholds are small at once, which independent samples seldom are.
  const bool takes_smallest = one_of<int>(asked, "smallest parameters", {0, 0, 1}) == 1;
  std::map<std::string, std::string> values;
  for (const systems::Parameter& parameter : system.parameters) {
    if (parameter.sampled.empty()) continue;
    const auto smallest = takes_smallest ? smallest_amount(parameter.sampled) : std::nullopt;
    values[parameter.name] = smallest.value_or(one_of(asked, "parameter " + parameter.name, parameter.sampled));
  }
  return values;
}

Request sample_cluster(const RunBasis& run, const WorkloadInfo& workload) {
  Request sampled;
  if (const auto sizes = sizes_to_sample(run, workload); !sizes.empty()) sample_word(run.asked, sampled.nodes, sizes);
  sample_word(run.asked, sampled.log_entries, {"10", "10", "100", "5000"});
  // With one thread, which is its default on one core, a Go program shows few of its races.
  const bool is_open = std::getenv("GOMAXPROCS") == nullptr && run.placed.placement.is_this_machine;
  if (is_open && one_of<int>(run.asked, "gomaxprocs", {0, 0, 1}) == 1) sampled.gomaxprocs.set(2);
  return sampled;
}

// The rate is lower than usual because a hunt has many runs at once.
Request sample_load(const RunBasis& run, const WorkloadInfo& workload, const ChosenCluster& cluster) {
  const Request &asked = run.asked, &usual = cluster.defaults;
  const auto& described = run.system.description;
  const bool starts_programs = described && !described->client.run.empty(), holds = are_held(workload.objects);
  Request sampled;
  if (!starts_programs && !holds) sample_word(asked, sampled.replace_after, {"300ms", "1s"});
  if (workload.objects == Objects::revisions) return sampled;  // it samples its own
  const std::uint64_t clients = usual.concurrency();
  const auto count =
      one_of<std::uint64_t>(asked, "concurrency", {clients / 2, clients, starts_programs ? clients : 3 * clients});
  sampled.concurrency.set(std::clamp<std::uint64_t>(count, cluster.nodes, max_workers));
  const double rate = usual.rate.is_given() ? usual.rate() : 150;
  sample_word(asked, sampled.rate,
              {fmt::format("{}/s", rate / 4), fmt::format("{}/s", rate), fmt::format("{}/s", rate * 2)});
  if (!usual.operation_timeout.is_given()) sample_word(asked, sampled.operation_timeout, {"2s", "5s"});
  if (holds && !usual.ttl.is_given()) sample_word(asked, sampled.ttl, {"2s", "3s"});
  if (workload.objects == Objects::leases && !usual.keys.is_given()) sample_word(asked, sampled.keys, {"10", "50"});
  if (workload.objects == Objects::values && !usual.keys.is_given()) sample_word(asked, sampled.keys, {"3", "10"});
  if (!holds) sample_word(asked, sampled.silence, {"0s", "0s", "0s", "500ms"});
  if (workload.objects != Objects::values || is_of_maelstrom(workload) || (described && !described->is_keyed))
    return sampled;
  const bool deletes =
      described && runner::can_check_deletes(*described, first_of(asked.consistency, usual.consistency)());
  sample_word(asked, sampled.cold_keys, {"none", deletes ? "delete" : "read", deletes ? "delete" : "read"});
  return sampled;
}

}  // namespace faultline::cli
