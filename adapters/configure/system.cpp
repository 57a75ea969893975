// The stage that finds the system under test: a built-in target, or a description with its parameters.
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/options/catalogue.hpp"
#include "adapters/options/secret_options.hpp"
#include "next_versions.hpp"
#include "supplies.hpp"

namespace faultline::cli {
namespace {

using Parameters = std::map<std::string, std::string>;

bool is_target_name(const std::string& word) { return !why_not(*find_option(*find_verb("run"), "target"), word); }

const live::TargetRow& row_named(std::string_view name) {
  const auto found = std::find_if(target_rows.begin(), target_rows.end(),
                                  [&](const live::TargetRow& row) { return row.facts.name == name; });
  FL_ASSERT(found != target_rows.end());
  return *found;
}

// The run stores every value, so that a changed default does not change its replay. Of a secret it stores the name of
// the variable, if that is set, so that a replay can ask for it.
Result<Parameters> stored_parameters(const Request& asked, Parameters values, const systems::Description& system) {
  for (const systems::Parameter& parameter : system.parameters) {
    const std::string& name = parameter.name;
    if (asked.keys_of_set.contains(name)) {
      return Error::bad_input(fmt::format("--set {}: that is both an option and a parameter of {}", name, system.name),
                              fmt::format("write --{0} for the option, or --set parameters.{0}=VALUE", name));
    }
    if (parameter.variable.empty()) {
      // A replay finds the default in the description again, and need not ask for a secret in it.
      const std::string concealed = concealed_value("parameters." + name, parameter.value);
      if (values.contains(name) || concealed == parameter.value) values[name] = concealed;
    } else if (std::getenv(parameter.variable.c_str()) != nullptr) {
      values[name] = "<" + parameter.variable + ">";
    } else if (values.contains(name)) {
      return Error::bad_input("this run needs a secret that was not stored with it: the parameter " + name,
                              "set the environment variable " + parameter.variable);
    }
  }
  return values;
}

Result<systems::Description> find_description(const Request& asked) {
  const std::string path = asked.description_path();
  std::error_code ignored;
  if (asked.is_from_catalogue() && !std::filesystem::exists(path, ignored))
    return Error::environment("the catalogue is not installed: there is no " + path,
                              "keep the directory share/faultline beside the program's bin");
  if (!std::filesystem::exists(path, ignored) && is_target_name(path))
    return Error::bad_input(fmt::format("--system {}: there is no such description", path),
                            fmt::format("did you mean '--target {}'?", path));
  if (asked.system.is_given() && asked.target.is_given())
    return Error::bad_input("--target applies only to built-in targets", "remove it or --system");
  return systems::read_description(path, asked.parameters);
}

Result<TestedSystem> described_system(const Request& asked) {
  auto read = find_description(asked);
  Parameters values = asked.parameters;
  if (read && asked.preset.is_given()) {
    for (const auto& [name, text] : supplies_of("suite").sampler.parameters(asked, read.value()))
      values.emplace(name, concealed_value("parameters." + name, text));
    if (values != asked.parameters) read = systems::read_description(asked.description_path(), values);
  }
  if (!read) return read.error();
  systems::Description& system = read.value();
  if (auto added = add_next_versions(system, asked.upgrade_to()); !added) return added.error();
  systems::declare_secrets(system);
  auto parameters = stored_parameters(asked, std::move(values), system);
  if (!parameters) return parameters.error();
  const OptionList options{asked.target, asked.system.is_given() ? asked.system.with(system.file) : asked.system};
  return TestedSystem{&described_row, system.name, asked.target, system, std::move(parameters).value(), options};
}

}  // namespace

Result<TestedSystem> resolve_system(const Request& asked) {
  if (asked.is_described()) return described_system(asked);
  if (!asked.parameters.empty())
    return Error::bad_input("parameters apply only to a description or a system of the catalogue", "remove them");
  const std::string of_inventory =
      asked.inventory.is_given() ? supplies_of("deployment").target_of_inventory(asked.inventory()) : "";
  const auto target = first_of(asked.target, of_inventory.empty() ? asked.target : asked.target.with(of_inventory));
  const Request named = asked.including({target});
  return TestedSystem{.row = &target_row(named), .name = name_of_target(named), .target = target, .options = {target}};
}

const live::TargetRow& reached_as(const live::TargetRow& row) {
  return row.facts.speaks_as.empty() ? row : row_named(row.facts.speaks_as);
}

const live::TargetRow& target_row(const Request& asked) {
  if (asked.is_described()) return described_row;
  const live::TargetRow& row = row_named(asked.target());
  return asked.endpoints.is_given() ? reached_as(row) : row;
}

std::string name_of_target(const Request& asked) {
  if (!asked.is_described()) return asked.endpoints.is_given() ? asked.endpoints.text() : asked.target();
  if (asked.is_from_catalogue()) return asked.target();
  const auto system = systems::read_description(asked.system(), asked.parameters);
  return system ? system.value().name : asked.system();  // of an old run it may be gone
}

Result<Request> defaults_of(const systems::Description& system, std::string_view workload) {
  Request defaults;
  for (const systems::OptionDefault& usual : system.defaults) {
    if (const auto why = why_not(*find_option(*defaults.verb, usual.option), usual.text))
      return Error::bad_input(
          fmt::format("{}: error: {} = {}: {}", usual.place, usual.option, escape_controls(usual.text), *why));
    const bool applies = usual.workload.empty() || usual.workload == workload;
    if (applies && !defaults[usual.option].is_given()) defaults[usual.option].set(usual.text);
  }
  return defaults;
}

}  // namespace faultline::cli
