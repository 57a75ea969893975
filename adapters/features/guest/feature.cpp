#include "feature.hpp"

#include "adapters/configure/supplies.hpp"
#include "adapters/run/extension.hpp"
#include "guest.hpp"
#include "guest_options.hpp"
#include "kernel.hpp"

namespace faultline::cli {
namespace {

using runner::RunConfig;

// What reaches out of the guest, or what its kernel lacks.
Result<void> refuse_outside_guest(const RunConfig& config) {
  const auto refuse = [](const std::string& what) {
    return Error::bad_input("--deterministic cannot be used with " + what, "remove one of them");
  };
  const runner::Placement& placement = config.system.placement;
  constexpr const char* outside = ": virtual time does not extend outside the guest";
  if (!placement.is_this_machine) return refuse(placement.name + outside);
  if (!config.faults.marks.empty()) return refuse(std::string("--mark") + outside);
  if (!placement.is_default()) return refuse(placement.name + ": the guest has no runtime for them");
  if (config.faults.uses_disk_images) return refuse("disk images: the guest has no block devices");
  return {};
}

Result<runner::FinishedRun> execute_in_guest(deterministic::GuestRun guest, const RunConfig& config,
                                             const RunDirectory& directory, Progress& console) {
  if (config.faults.schedule) guest.schedule = directory.file(runner::given_schedule_file);
  auto versions = deterministic::run_in_guest(guest, directory.path(), console);
  if (!versions) return versions.error();
  if (const auto& description = config.system.description) versions.value()["system"] = description->file;
  auto run = conclude_recorded(config, directory, console, versions.value());
  if (run && !run.value().outcome.findings.empty()) {
    if (auto kept = deterministic::keep_kernel_in(directory.path()); !kept) console.error(kept.error().to_string());
  }
  return run;
}

struct RunInGuest final : runner::RunExtension {
  Result<void> prepare(const RunConfig& config, Progress& console) const override {
    const auto possible = refuse_outside_guest(config);
    return possible ? deterministic::build_kernel_once(console) : possible;
  }

  std::optional<Result<runner::FinishedRun>> execute(const RunConfig& config, const RunDirectory& directory,
                                                     Progress& console) const override {
    return execute_in_guest(guest, config, directory, console);
  }

  deterministic::GuestRun guest;
};

Result<RunElsewhere> run_deterministically(const Request& asked, const Request& stored, const RunConfig& config) {
  deterministic::ask_launcher_for_guest();
  const auto faults = faults_of_guest(asked, stored, config);
  if (!faults) return faults.error();
  Request request = stored.including(faults.value().options);
  request.fault_keys = faults.value().keys;
  const auto extension = std::make_shared<RunInGuest>();
  extension->guest = guest_run_of(std::move(request), config);
  return RunElsewhere{faults.value(), extension};
}

std::optional<int> run_as_guest_init(int argc, char** argv) {
  return deterministic::is_guest_init(argc, argv) ? std::optional(deterministic::guest_main()) : std::nullopt;
}

}  // namespace

Feature guest_feature() {
  return {.name = "guest",
          .supplies = std::make_shared<Supplies>(Supplies{.execute = run_deterministically}),
          .start = run_as_guest_init};
}

}  // namespace faultline::cli
