#include "conversion.hpp"

#include "adapters/cli/run/configure.hpp"
#include "adapters/cli/targets/targets.hpp"

namespace faultline::cli {

triage::RecordedOptions to_recorded(Settings run) {
  if (!run.given("seed")) run.set("seed", "1");
  const auto config = std::make_shared<const runner::RunConfig>(recorded_config(run));
  return {.seed = config->seed,
          .time_limit = config->time_limit,
          .is_online = config->check.is_online,
          .keeps_going = config->check.keeps_going,
          .uses_disk_images = config->faults.uses_disk_images,
          .system = run.text("system"),
          .schedule = run.text("schedule"),
          .out = run.given("out") ? run.text("out") : "",
          .parameters = run.parameters(),
          .is_deterministic = config->is_deterministic,
          .has_endpoints = !config->system.access.urls.empty(),
          .can_check_online = can_check_online(run),
          .description = run.is_described() ? run.description_path() : "",
          .model_program = run.text("model-program"),
          .password_file = run.text("password-file"),
          .config = config,
          .toml = run.to_toml(/*with_defaults=*/false)};
}

Settings to_settings(const triage::RecordedOptions& run) {
  return Settings::from_toml(*find_verb("run"), run.to_toml());
}

Result<triage::RecordedOptions> read_run_options(const std::filesystem::path& file, std::string_view section) {
  auto settings = Settings::from_file(*find_verb("run"), file.string(), section);
  if (!settings) return settings.error();
  return to_recorded(std::move(settings).value());
}

std::size_t trials_at_once(const Settings& run, const Settings& asked) {
  const auto described = described_by(run);
  const bool exists_once = described && described.value() && described.value()->placement.exists_once;
  if (exists_once || run.given("inventory") || run.given("endpoints")) return 1;
  if (asked.given("parallel")) return std::max<std::size_t>(1, asked.number("parallel"));
  // A live run mostly waits, while a deterministic one keeps a core busy.
  return std::min<std::size_t>(8, core_count() * (run.flag("deterministic") ? 1 : 2));
}

}  // namespace faultline::cli
