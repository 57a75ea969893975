#include "feature.hpp"

#include <fmt/format.h>

#include "adapters/cli/run/feature_hooks.hpp"
#include "adapters/options/catalogue.hpp"
#include "adapters/run/extension.hpp"
#include "adapters/run/parts/parts.hpp"
#include "figures.hpp"
#include "target.hpp"

namespace faultline::cli {
namespace {

bool tests_maelstrom_nodes(const Settings& settings) {
  return !settings.is_described() && settings.text("target") == maelstrom_row.facts.name;
}

// Sets the target's defaults. Bad input: an option that it cannot take, or one of its own with another target.
Result<void> settle_maelstrom(Settings& settings) {
  if (!tests_maelstrom_nodes(settings)) {
    if (!settings.given("maelstrom")) return {};
    return Error::bad_input("--maelstrom and --set maelstrom.NAME require --target maelstrom", "remove them");
  }
  for (const char* name : option_names("endpoints", "inventory", "upgrade-to", "value-size", "deterministic")) {
    if (settings.given(name) && settings.text(name) != "false")
      return Error::bad_input(fmt::format("--{} cannot be used with --target maelstrom", name), "remove it");
  }
  if (settings.text("network") != "auto")
    return Error::bad_input("--network cannot be used with --target maelstrom, whose nodes have no sockets",
                            "remove it");
  if (!settings.given("binary"))
    return Error::bad_input("the program of the nodes is missing", "name it: --bin ./node");
  const auto options = maelstrom::read_options(settings.list("maelstrom"));
  if (!options) return options.error();

  const auto set_default = [&](OptionName name, std::string text) {
    if (!settings.given(name)) settings.set(name, std::move(text));
  };
  set_default("workload", "lin-kv");
  set_default("rate", "100/s");
  set_default("concurrency", std::to_string(2 * settings.number("nodes")));
  // Most of these programs keep their state in memory, so they are killed only if the user asks for it.
  set_default("nemesis", settings.number("nodes") > 1 ? "partition,pause" : "pause");
  const WorkloadInfo workload = find_workload(settings.text("workload")).value();
  if (workload.name == "lin-kv") {
    const Duration timeout = std::max<Duration>(std::chrono::seconds(1), 10 * options.value().latency.mean);
    set_default("operation-timeout", fmt::format("{}ms", timeout / std::chrono::milliseconds(1)));
    set_default("keys", "3");
  }
  if (only_converges(workload)) {
    set_default("consistency", "eventual");
    set_default("recovers-within", "10s");
  }
  return {};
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

struct MaelstromHooks final : FeatureHooks {
  Result<void> settle_target(Settings& settings, const Described* /*described*/) const override {
    return settle_maelstrom(settings);
  }

  void read_options(const Settings& settings, runner::RunConfig& config) const override {
    const auto read = maelstrom::read_options(settings.list("maelstrom"));
    if (!tests_maelstrom_nodes(settings) || !read) return;
    const maelstrom::Options& options = read.value();
    runner::SystemConfig& system = config.system;
    system.reads.clear();
    system.first_node = options.first_node;
    system.message_names = options.message_names;
    system.placement.has_own_network = true;
    // The workloads with one key are those of gossip.
    system.is_leaderless = !config.workload.only_key.empty();
    system.make_target = [options](const runner::RunConfig& run, live::TargetOptions asked) {
      return maelstrom::make_target(std::move(asked), options, run.workload, run.seed);
    };
    config.make_workload = [limits = options.limits](const WorkloadInfo& workload, const WorkloadOptions& asked) {
      return is_of_maelstrom(workload) ? make_maelstrom_workload(workload, asked, limits)
                                       : make_workload(workload.name, asked);
    };
    // Maelstrom's network never repeats a message, and programs rely on that.
    for (const char* group : {"packet", "frames"}) config.faults.pinned.try_emplace({group, "duplicate"}, "no");
    const auto extension = std::make_shared<MaelstromRun>();
    extension->availability = options.availability;
    config.extensions.push_back(extension);
  }
};

}  // namespace

Feature maelstrom_feature() {
  return {
      .name = "maelstrom", .commands = {{"maelstrom", maelstrom_command}}, .hooks = std::make_shared<MaelstromHooks>()};
}

}  // namespace faultline::cli
