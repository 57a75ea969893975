// faultline targets: the built-in targets and the catalogue, with what is missing to run them; or all about one system.
#include <faultline/live/programs.hpp>
#include <faultline/systems/needs.hpp>

#include <fmt/ranges.h>
#include <nlohmann/json.hpp>

#include "adapters/options/catalogue.hpp"
#include "adapters/options/shipped.hpp"
#include "adapters/options/units.hpp"
#include "feature.hpp"

namespace faultline::cli {
namespace {

using Json = nlohmann::ordered_json;

Json entry_of(const live::TargetFacts& facts) {
  if (facts.program.empty())
    return {{"name", facts.name},
            {"about", "your own nodes; name their program with --bin"},
            {"installed", true},
            {"remedy", ""}};
  const auto found = live::find_daemon(facts);
  return {{"name", facts.name},
          {"about", "built in"},
          {"installed", found.ok()},
          {"remedy", found ? "" : found.error().remedy}};
}

Json entry_of(const systems::Description& system) {
  const auto complete = systems::with_needs(system, systems::NodesAre::here);
  Json entry{{"name", system.name},        {"about", system.about},
             {"installed", complete.ok()}, {"remedy", complete ? "" : complete.error().remedy},
             {"description", system.file}, {"nodes", system.sizes},
             {"workloads", Json::array()}, {"actions", Json::array()},
             {"parameters", Json::array()}};
  for (const WorkloadInfo& workload : system.workloads) {
    const auto level = std::ranges::find_if(system.defaults, [&](const systems::OptionDefault& usual) {
      return usual.workload == workload.name && usual.option == "consistency";
    });
    entry["workloads"].push_back(
        {{"name", workload.name}, {"consistency", level == system.defaults.end() ? "" : level->text}});
  }
  for (const systems::Action& action : system.actions) entry["actions"].push_back(action.name);
  for (const systems::Parameter& parameter : system.parameters) {
    entry["parameters"].push_back({{"name", parameter.name},
                                   {"default", parameter.usual},
                                   {"values", parameter.values},
                                   {"environment", parameter.variable},
                                   {"about", parameter.about}});
  }
  return entry;
}

std::string summary_line(const Json& entry) {
  return fmt::format("{:<14} {}{}\n", entry["name"].get<std::string>(), entry["about"].get<std::string>(),
                     entry["installed"] ? "" : "; not installed: " + entry["remedy"].get<std::string>());
}

std::string details_of(const Json& entry) {
  if (!entry.contains("description")) return "\n`faultline run --help-all` lists its options.\n";
  std::vector<std::string> workloads;
  for (const Json& workload : entry["workloads"]) {
    const std::string level = workload["consistency"];
    workloads.push_back(workload["name"].get<std::string>() + (level.empty() ? "" : " (" + level + ")"));
  }
  std::string text =
      fmt::format("\ndescription  {}\nnodes        {}\nworkloads    {}\n", entry["description"].get<std::string>(),
                  fmt::join(entry["nodes"].get<std::vector<std::size_t>>(), ", "), join(workloads, ", "));
  if (!entry["actions"].empty())
    text += "actions      " + join(entry["actions"].get<std::vector<std::string>>(), ", ") + "\n";
  if (!entry["parameters"].empty()) text += "\nParameters, for --set NAME=VALUE:\n";
  for (const Json& parameter : entry["parameters"]) {
    const std::string name = parameter["name"], usual = parameter["default"], variable = parameter["environment"];
    std::vector<std::string> others = parameter["values"];
    std::erase(others, usual);
    text +=
        fmt::format("  {}{}\n      {}\n", variable.empty() ? name + "=" + usual : name + ", from $" + variable,
                    others.empty() ? "" : "  (or " + join(others, ", ") + ")", parameter["about"].get<std::string>());
  }
  return text;
}

}  // namespace

int targets_command(const Request& asked, Console& console) {
  const std::string wanted = asked.arguments.empty() ? "" : asked.arguments[0];
  if (const auto why = wanted.empty() ? std::nullopt : why_not(*find_option(*find_verb("run"), "target"), wanted))
    return fail(Error::bad_input("faultline targets: error: " + *why), console);
  Json entries = Json::array();
  for (const live::TargetFacts& facts : target_facts) {
    if (wanted.empty() || facts.name == wanted) entries.push_back(entry_of(facts));
  }
  for (const std::string& name : split(catalogue_names(), '|')) {
    if (!wanted.empty() && name != wanted) continue;
    const auto system = systems::read_description(catalogue_directory(name));
    if (!system) return fail(Error::environment(system.error().message, "install the catalogue again"), console);
    entries.push_back(entry_of(system.value()));
  }
  std::string text;
  for (const Json& entry : entries) text += summary_line(entry) + (wanted.empty() ? "" : details_of(entry));
  console.result(console.json()
                     ? Json{{"schema", 1}, {"targets", entries}}.dump(2, ' ', false, Json::error_handler_t::replace) +
                           "\n"
                     : text);
  return 0;
}

}  // namespace faultline::cli
