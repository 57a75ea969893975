#include "parameters.hpp"

#include <fmt/ranges.h>

#include <algorithm>
#include <cstdlib>

#include <faultline/text.hpp>

#include "adapters/live/secrets/secret_variables.hpp"
#include "adapters/live/secrets/secrets.hpp"
#include "adapters/platform/toml_text.hpp"

namespace faultline::systems {
namespace {

// Each variant is checked by reading the whole file again.
constexpr std::size_t most_variants = 100;

std::string parameter_text(const toml::node& node, Reading& reading) {
  const auto text = scalar_text(node);
  if (!text) reading.complain(node.source(), "the value of a parameter must be a string, a number, true or false");
  return text.value_or("");
}

bool allows(const Parameter& parameter, const std::string& value) {
  return parameter.values.empty() || std::ranges::count(parameter.values, value) > 0;
}

Parameter read_parameter(const std::string& name, const toml::node& node, Reading& reading) {
  Parameter parameter{.name = name};
  if (!node.is_table()) {
    parameter.usual = parameter_text(node, reading);
    return parameter;
  }
  Section table(node.as_table(), reading);
  parameter.about = table.text("about");
  parameter.variable = table.text("environment");
  if (!parameter.variable.empty()) return parameter;
  const toml::node* values = table.find("values");
  if (values != nullptr && (!values->is_array() || values->as_array()->empty())) {
    table.complain("values", R"(values is a list: values = ["on", "off"])");
  } else if (values != nullptr) {
    for (const toml::node& value : *values->as_array()) parameter.values.push_back(parameter_text(value, reading));
  }
  if (const toml::node* sampled = table.find("sample"); sampled != nullptr && sampled->is_array()) {
    for (const toml::node& value : *sampled->as_array()) parameter.sampled.push_back(parameter_text(value, reading));
  }
  const auto is_allowed = [&](const std::string& value) { return allows(parameter, value); };
  if (table.find("sample") != nullptr &&
      (parameter.sampled.empty() || !std::ranges::all_of(parameter.sampled, is_allowed)))
    table.complain("sample",
                   "sample is a list of values, which are among its `values` if it has any: sample = [10, 1000]");
  const toml::node* usual = table.find("default");
  if (usual != nullptr) parameter.usual = parameter_text(*usual, reading);
  if (usual == nullptr || !allows(parameter, parameter.usual))
    table.complain("default", fmt::format("{} needs a `default`, which is one of its `values` if it has any", name));
  return parameter;
}

Result<void> choose(std::vector<Parameter>& parameters, const std::string& name, const std::string& value) {
  const auto refuse = [&](const std::string& why, std::string remedy) {
    return Error::bad_input(fmt::format("--set {}: {}", escape_controls(name), why), std::move(remedy));
  };
  const auto parameter = std::ranges::find(parameters, name, &Parameter::name);
  if (parameter == parameters.end()) {
    std::vector<std::string> names;
    for (const Parameter& known : parameters) names.push_back(known.name);
    return refuse("the description has no such parameter",
                  names.empty() ? "declare it under [parameters]" : instead_of(name, names));
  }
  if (!parameter->variable.empty() && value == "<" + parameter->variable + ">") return {};
  if (!parameter->variable.empty())
    return refuse("it is a secret, and the run would record it", "set the variable " + parameter->variable);
  if (!allows(*parameter, live::reveal_secrets(value)))
    return refuse(fmt::format("'{}' is not one of its values", escape_controls(value)),
                  fmt::format("it has: {}", fmt::join(parameter->values, ", ")));
  parameter->value = value;
  return {};
}

// Only a value that is moved keeps its place.
void merge(toml::table& into, toml::table& from) {
  for (auto&& [key, node] : from) {
    toml::table* both = into[key.str()].as_table();
    if (both != nullptr && node.is_table()) {
      merge(*both, *node.as_table());
    } else {
      node.visit([&into, &key = key](auto& value) { into.insert_or_assign(key, std::move(value)); });
    }
  }
}

}  // namespace

Result<std::vector<Parameter>> read_parameters(const toml::table& top, const Texts& chosen, Reading& reading) {
  std::vector<Parameter> parameters;
  if (const toml::table* table = top["parameters"].as_table()) {
    for (const auto& [name, node] : *table) {
      parameters.push_back(read_parameter(std::string(name.str()), node, reading));
      parameters.back().value = parameters.back().usual;
      std::ranges::for_each(parameters.back().values, live::declare_public);
    }
  }
  for (const auto& [name, value] : chosen) {
    if (auto known = choose(parameters, name, value); !known) return known.error();
  }
  for (const Parameter& parameter : parameters) {
    const char* secret = parameter.variable.empty() ? nullptr : std::getenv(parameter.variable.c_str());
    reading.parameters[parameter.name] = secret == nullptr ? live::reveal_secrets(parameter.value) : secret;
  }
  return parameters;
}

std::vector<Variant> read_variants(const toml::table& top, const std::vector<Parameter>& parameters, Reading& reading) {
  constexpr const char* form = "a variant is a table [when.PARAMETER.VALUE] for a value of one of the [parameters]";
  const toml::node* when = top.get("when");
  if (when == nullptr) return {};
  if (!when->is_table()) reading.complain(when->source(), form);
  std::multimap<toml::source_position, Variant> by_place;
  const toml::table nothing;
  for (const auto& [name, values] : when->is_table() ? *when->as_table() : nothing) {
    const auto parameter = std::ranges::find(parameters, name.str(), &Parameter::name);
    if (parameter == parameters.end() || !parameter->variable.empty() || !values.is_table()) {
      reading.complain(name.source(), form);
      continue;
    }
    for (const auto& [value, table] : *values.as_table()) {
      if (!table.is_table() || !allows(*parameter, std::string(value.str()))) {
        reading.complain(value.source(), form);
      } else if (table.as_table()->contains("parameters") || table.as_table()->contains("when")) {
        reading.complain(value.source(), "a variant cannot have `parameters` or `when`");
      } else {
        by_place.emplace(value.source().begin, Variant{parameter->name, std::string(value.str())});
      }
    }
  }
  std::vector<Variant> variants;
  for (const auto& placed : by_place) variants.push_back(placed.second);
  if (variants.size() <= most_variants) return variants;
  reading.complain(when->source(),
                   fmt::format("there are more than {} variants; use placeholders instead", most_variants));
  return {};
}

void resolve(toml::table& top, const std::vector<Variant>& variants, const std::vector<Parameter>& parameters) {
  for (const Variant& variant : variants) merge(top, *top["when"][variant.parameter][variant.value].as_table());
  top.erase("when");
  for (const Parameter& parameter : parameters) {
    if (parameter.value == parameter.usual) continue;
    toml::table& all = *top["parameters"].as_table();
    toml::table* own = all[parameter.name].as_table();
    (own == nullptr ? all : *own).insert_or_assign(own == nullptr ? parameter.name : "default", parameter.value);
  }
}

}  // namespace faultline::systems
