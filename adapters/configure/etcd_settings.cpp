// The stage that reads the user's own settings of an etcd on this machine, and sizes the run's limits by them.
#include <fmt/format.h>

#include "adapters/etcd/settings/program_check.hpp"
#include "adapters/options/server_flags.hpp"
#include "stages.hpp"

#include <faultline/live/programs.hpp>

namespace faultline::cli {

bool starts_etcd(const TestedSystem& system, const runner::Placement& placement) {
  return system.row->facts.name == "etcd" && !system.description && placement.is_supervised &&
         placement.is_this_machine;
}

Result<EtcdSettings> resolve_etcd_settings(const RunBasis& run) {
  using namespace std::chrono_literals;
  const Request& asked = run.asked;
  if (!starts_etcd(run.system, run.placed.placement)) return EtcdSettings();
  if (asked.user.is_given() && (asked.user() == "root" || asked.user().empty()))
    return Error::bad_input("--user: the clients need a user other than root, who may touch only the run's keys",
                            "give any other name, and faultline adds that user");
  const auto own = etcd::read_user_settings(flags_in(asked.server_flags()));
  if (!own) return own.error();
  if (asked.protocol() == "json" && own.value().text_of("enable-grpc-gateway") == "false")
    return Error::bad_input("--protocol json cannot be used with enable-grpc-gateway: false", "remove one of them");
  EtcdSettings settings{.own = own.value(), .options = {asked.user, asked.server_flags}};
  if (!settings.own.file.empty()) {
    // A replay may start somewhere else.
    const auto whole_path = [](const std::string& file) { return std::filesystem::absolute(file).string(); };
    settings.options.back() =
        asked.server_flags.with(with_config_file_at(asked.server_flags.concealed_text(), whole_path));
  }
  if (settings.own.empty()) return settings;
  // The usual limits are those for an election timeout of one second.
  const Duration unit = std::max<Duration>(settings.own.timeouts.value_or(etcd::Timeouts()).election_timeout, 1s);
  const auto in_units = [unit](int count) {
    return fmt::format("{}s", std::chrono::ceil<std::chrono::seconds>(count * unit).count());
  };
  settings.defaults.fails_over_within.set(in_units(10));
  if (unit > 1s) settings.defaults.recovers_within.set(in_units(30));
  if (18 * unit > asked.time_limit()) settings.defaults.time_limit.set(in_units(18));
  return settings;
}

Result<void> check_etcd_programs(const runner::SystemConfig& system, const etcd::UserSettings& own) {
  // If there is none, the run says so.
  std::vector<std::string> programs{live::find_daemon(system.row->facts, system.binary).value_or("")};
  programs.append_range(system.upgrades);
  etcd::Releases releases(std::move(programs));
  return etcd::check_programs(releases, own);
}

}  // namespace faultline::cli
