// faultline report: judges a run directory again and writes all its pages anew.
#include "commands.hpp"
#include "run_folder/run_info.hpp"
#include "sim/repeat.hpp"
#include "sim/simulated.hpp"

namespace faultline::cli {

int report_command(const Settings& settings, Console& console) {
  auto directory = RunDirectory::open(settings.arguments()[0]);
  if (!directory) return fail(directory.error(), console);
  if (is_simulated(directory.value())) return report_simulation(directory.value(), console);
  auto run_settings = Settings::from_file(*find_verb("run"), directory.value().file("run.toml").string());
  if (!run_settings) return fail(run_settings.error(), console);
  for (const char* name : {"check-time-limit", "memory-limit", "threads"}) {
    if (settings.given(name)) run_settings.value().set(name, settings.text(name));
  }
  return judge_recorded(directory.value(), run_settings.value(), console);
}

}  // namespace faultline::cli
