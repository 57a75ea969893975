// faultline doctor --system: starts a described system as a run would, and says what works.
#include <faultline/nemesis.hpp>
#include <faultline/systems/target.hpp>

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <thread>

#include "adapters/runner/refusals.hpp"
#include "adapters/runner/targets.hpp"
#include "commands.hpp"
#include "inventory.hpp"
#include "options/choices.hpp"
#include "options/units.hpp"
#include "run/configure.hpp"

namespace faultline::cli {
namespace {

using systems::Finding;

Result<runner::RunConfig> as_run(const Settings& doctor, const std::string& nemesis, Console& console) {
  Settings run = Settings::parse(*find_verb("run"), {"--seed", "0", "--nemesis", nemesis}).value();
  for (const OptionSpec& option : find_verb("run")->options) {
    if (doctor.given(option.name)) run.set(option.name, doctor.text(option.name));
  }
  return configure_run(std::move(run), nullptr, console);
}

// What a run with each package would be told: before it starts, and by the machines.
std::vector<Finding> available_faults(const Settings& doctor, const live::Target& target, Console& console) {
  std::vector<Finding> findings;
  std::vector<std::string> available;
  const auto unavailable = target.unavailable_faults();
  for (const std::string& name : split(live_choices().packages, '|')) {
    const auto package = find_package(name);
    if (!package) continue;
    const auto run = as_run(doctor, name, console);
    auto possible = run ? runner::refuse_impossible(run.value()) : run.error();
    if (const auto why = unavailable.find(std::string(package.value()->kind)); possible && why != unavailable.end())
      possible = Error::environment(why->second);
    possible ? available.push_back(name)
             : findings.push_back({Finding::State::degraded, name, possible.error().message, possible.error().remedy});
  }
  findings.insert(findings.begin(), {Finding::State::ok, "faults", "--nemesis " + join(available, ","), {}});
  return findings;
}

std::vector<Finding> examine_started(const Settings& doctor, const runner::RunConfig& run, live::Target& target,
                                     Console& console) {
  auto up = runner::set_up_unless_interrupted(target, run.system);
  if (up) up = target.enter_client_network();
  if (!up) return {{Finding::State::wrong, "start", up.error().message, up.error().remedy}};
  std::vector<Finding> findings{{Finding::State::ok,
                                 "start",
                                 join(target.nodes(), ", ") + (target.nodes().size() == 1 ? " is ready" : " are ready"),
                                 {}}};
  const auto add = [&](const std::vector<Finding>& more) { findings.insert(findings.end(), more.begin(), more.end()); };
  add(systems::examine_client(target));
  if (doctor.flag("check-client") || doctor.given("endpoints") || interrupts() > 0) return findings;
  add(systems::examine_nodes(target));
  add(available_faults(doctor, target, console));
  return findings;
}

void print_findings(const std::vector<Finding>& findings, Console& console) {
  std::string text;
  auto list = nlohmann::ordered_json::array();
  for (const auto& [state, name, what, remedy] : findings) {
    const char* word = std::array{"ok", "degraded", "wrong"}[static_cast<std::size_t>(state)];
    text += fmt::format("{:<9} {:<13} {}\n", word, name, what) +
            (remedy.empty() ? "" : fmt::format("{:24}{}\n", "", remedy));
    list.push_back({{"state", word}, {"name", name}, {"enables", what}, {"remedy", remedy.empty() ? "-" : remedy}});
  }
  console.result(console.json() ? nlohmann::ordered_json{{"schema", 1}, {"abilities", list}}.dump(2) + "\n" : text);
}

}  // namespace

int doctor_system(const Settings& settings, Console& console) {
  if (settings.flag("heal"))
    return fail(Error::bad_input("--heal goes without --system: a described client cannot list keys"), console);
  const auto run = as_run(settings, "none", console);
  if (!run) return fail(run.error(), console);
  if (auto agreed = agree_to_inventory(run.value(), settings.flag("yes"), console); !agreed)
    return fail(agreed.error(), console);
  const auto logs = std::filesystem::temp_directory_path() / ("faultline-doctor-" + live::fresh_run_id());
  const auto target = runner::make_target(run.value(), logs);
  if (!target) return fail(target.error(), console);
  std::vector<Finding> findings;
  // In a thread of its own, which stays in the clients' network.
  std::jthread([&] { findings = examine_started(settings, run.value(), *target.value(), console); }).join();
  if (auto down = target.value()->tear_down(); !down) console.error(down.error().to_string());
  const bool is_wrong = interrupts() == 0 && std::ranges::count(findings, Finding::State::wrong, &Finding::state) > 0;
  std::error_code ignored;
  is_wrong ? console.note("logs: " + logs.string()) : void(std::filesystem::remove_all(logs, ignored));
  if (interrupts() > 0) return 130;
  print_findings(findings, console);
  return is_wrong ? 3 : 0;
}

}  // namespace faultline::cli
