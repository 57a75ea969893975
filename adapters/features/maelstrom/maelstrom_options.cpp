#include "maelstrom_options.hpp"

#include <fmt/format.h>

#include "row.hpp"

namespace faultline::cli {

bool tests_maelstrom_nodes(const Settings& settings) {
  return !settings.is_described() && settings.text("target") == maelstrom::row.facts.name;
}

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

void add_maelstrom_options(const Settings& settings, runner::RunConfig& config) {
  const auto options = maelstrom::read_options(settings.list("maelstrom"));
  if (!tests_maelstrom_nodes(settings) || !options) return;
  config.system.maelstrom = options.value();
  config.system.reads.clear();
  // Maelstrom's network never repeats a message, and programs rely on that.
  for (const char* group : {"packet", "frames"}) config.faults.pinned.try_emplace({group, "duplicate"}, "no");
}

}  // namespace faultline::cli
