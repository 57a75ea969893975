#include "feature.hpp"

#include <fmt/format.h>

#include "adapters/configure/supplies.hpp"
#include "adapters/run/extension.hpp"
#include "adapters/run/parts/parts.hpp"
#include "figures.hpp"
#include "target.hpp"

namespace faultline::cli {
namespace {

Result<Request> defaults_of_maelstrom(const Request& asked, const WorkloadInfo& workload, std::size_t nodes) {
  for (const Option& option : OptionList{asked.inventory, asked.upgrade_to, asked.value_size, asked.deterministic}) {
    if (option.is_asked_for())
      return Error::bad_input(fmt::format("--{} cannot be used with --target maelstrom", option.name()), "remove it");
  }
  if (asked.network.is_chosen())
    return Error::bad_input("--network cannot be used with --target maelstrom, whose nodes have no sockets",
                            "remove it");
  if (!asked.binary.is_given()) return Error::bad_input("the program of the nodes is missing", "name it: --bin ./node");
  const auto options = maelstrom::read_options(asked.maelstrom());
  if (!options) return options.error();

  Request defaults;
  defaults.rate.set("100/s");
  defaults.concurrency.set(2 * nodes);
  // Most of these programs keep their state in memory, so they are killed only if the user asks for it.
  defaults.nemesis.set(nodes > 1 ? "partition,pause" : "pause");
  if (workload.name == "lin-kv") {
    defaults.operation_timeout.set(std::max<Duration>(std::chrono::seconds(1), 10 * options.value().latency.mean));
    defaults.keys.set(3);
  }
  if (only_converges(workload)) {
    defaults.consistency.set("eventual");
    defaults.recovers_within.set("10s");
  }
  return defaults;
}

struct MaelstromRun final : runner::RunExtension {
  void add_parts(runner::LiveRun& run, runner::RunParts& parts) const override {
    if (!availability) return;
    parts.push_back(runner::check_at_end([&run, share = *availability](const History& history) {
      const auto lack = run.lost || interrupts() > 0 ? std::nullopt : maelstrom::lack_of_availability(history, share);
      return lack ? std::vector{*lack} : std::vector<SystemEvent>();
    }));
  }

  void add_to_info(const runner::RunConfig& config, const History& history, RunInfo& info) const override {
    if (config.workload.objects != Objects::sets) return;
    const std::vector<Duration> latencies = maelstrom::stable_latencies(history);
    if (!latencies.empty()) info.remarks.stable_latencies = maelstrom::quantiles_text(latencies);
  }

  std::optional<double> availability;
};

TargetParts parts_of_maelstrom(const Request& stored, const WorkloadInfo& workload) {
  const auto read = maelstrom::read_options(stored.maelstrom());
  if (!read) return {};
  const maelstrom::Options& options = read.value();
  const auto extension = std::make_shared<MaelstromRun>();
  extension->availability = options.availability;
  const auto target = [options](const runner::RunConfig& run, live::TargetOptions asked) {
    return maelstrom::make_target(std::move(asked), options, run.workload, run.seed);
  };
  const auto clients = [limits = options.limits](const WorkloadInfo& info, const WorkloadOptions& asked) {
    return is_of_maelstrom(info) ? make_maelstrom_workload(info, asked, limits) : make_workload(info.name, asked);
  };
  return {.make_target = target,
          .make_workload = clients,
          .first_node = options.first_node,
          .is_leaderless = !workload.only_key.empty(),  // The workloads with one key are those of gossip.
          .message_names = options.message_names,
          .has_sockets = false,
          // Maelstrom's network never repeats a message, and programs rely on that.
          .pinned = {{{"packet", "duplicate"}, "no"}, {{"frames", "duplicate"}, "no"}},
          .extension = extension};
}

}  // namespace

Feature maelstrom_feature() {
  const Supplies supplies{.target_defaults = defaults_of_maelstrom, .target_parts = parts_of_maelstrom};
  return {.name = "maelstrom",
          .commands = {{"maelstrom", maelstrom_command}},
          .supplies = std::make_shared<Supplies>(supplies)};
}

}  // namespace faultline::cli
