#include "request.hpp"

#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "adapters/live/secrets/secret_variables.hpp"
#include "adapters/platform/toml_text.hpp"
#include "secret_options.hpp"
#include "shipped.hpp"

namespace faultline::cli {

std::string Option::text() const { return live::reveal_secrets(concealed_text()); }

void Option::set_text(const std::string& text) { text_ = concealed_value(name_, text); }

Request::Request(const VerbSpec& of) : verb(&of) {
  for (const auto rows : {std::span(of.options), common_options()}) {
    for (const OptionSpec& row : rows) {
      if (!row.fallback.empty()) (*this)[row.name].fallback_ = row.fallback;
    }
  }
}

Option& Request::operator[](std::string_view name) {
  Option* const all[] = {
#include "adapters/live/secrets/secrets.hpp"
#include "request_addresses.inc"
  };
  Option* const* const found = std::ranges::lower_bound(all, name, {}, &Option::name);
  FL_ASSERT(found != std::end(all) && (*found)->name() == name);
  return **found;
}

Request Request::including(const OptionList& others) const {
  Request copy = *this;
  for (const Option& option : others) copy[option.name()].text_ = option.text_;
  return copy;
}

bool Request::is_typed(const Option& option) const {
  const std::string name(option.name());
  return option.is_asked_for() && (flags.contains(name) || keys_of_set.contains(name));
}

bool Request::is_from_catalogue() const {
  return !system.is_given() && target.is_given() && find_option(*verb, "system") != nullptr &&
         is_in_catalogue(target());
}

std::string Request::description_path() const {
  return system.is_given() ? system() : (catalogue_directory(target()) / "system.toml").string();
}

std::string Request::fault_key(const std::string& name) const {
  return fault_keys.contains(name) ? fault_keys.at(name) : "";
}

Result<void> Request::require_secrets() const {
  std::vector<std::string> needs, variables;
  const auto add = [&](const std::string& holder, const std::string& text) {
    for (const std::string& variable : live::unset_secret_variables(text)) {
      needs.push_back(fmt::format("  {}: {}", holder, escape_controls(text)));
      variables.push_back(variable);
    }
  };
  for (const OptionSpec& row : verb->options) add(fmt::format("--{}", row.name), (*this)[row.name].concealed_text());
  for (const auto& [name, text] : parameters) add("the parameter " + name, text);
  if (variables.empty()) return {};
  needs.erase(std::ranges::unique(needs).begin(), needs.end());
  return Error::bad_input("this run needs a secret that was not stored with it:\n" + join(needs, "\n"),
                          "set the environment variable " + join(variables, " and "));
}

std::string Request::to_toml(bool with_defaults, bool with_secrets) const {
  const auto stored = [with_secrets](const std::string& text) {
    // A parameter is concealed by its name, before its description says that its values are public.
    const std::string revealed = live::reveal_secrets(text);
    return with_secrets || live::is_public(revealed) ? revealed : text;
  };
  const auto array_of = [](const std::vector<std::string>& items) {
    toml::array array;
    array.insert(array.end(), items.begin(), items.end());
    return array;
  };
  toml::table table;
  for (const OptionSpec& option : verb->options) {
    const Option& own = (*this)[option.name];
    const std::string text = with_defaults || own.is_given() ? stored(own.concealed_text()) : "";
    if (text.empty() || (option.name == "nemesis" && !fault_keys.empty()) ||
        (option.name == "target" && system.is_given()))
      continue;
    if (option.kind == OptionKind::flag) {
      table.insert(option.name, text == "true");
    } else if (option.kind == OptionKind::number && text.size() < 19 && (text.front() != '0' || text == "0")) {
      table.insert(option.name, static_cast<std::int64_t>(std::stoull(text)));
    } else if (option.kind == OptionKind::list) {
      table.insert(option.name, array_of(split(text, ',')));
    } else {
      table.insert(option.name, text);
    }
  }
  if (!fault_keys.empty()) {
    toml::table packages;
    for (const std::string& group : nemesis()) packages.insert(group, toml::table{});
    for (const auto& [dotted, text] : fault_keys) {
      const auto parts = split(dotted, '.');
      packages.insert(parts[0], toml::table{});
      packages[parts[0]].as_table()->insert(parts[1], text);
    }
    if (!schedule.is_given() && !std::ranges::is_sorted(nemesis())) packages.insert("order", array_of(nemesis()));
    table.insert("nemesis", std::move(packages));
  }
  toml::table values;
  for (const auto& [name, text] : parameters) values.insert(name, stored(text));
  if (!values.empty()) table.insert("parameters", std::move(values));
  return toml_text(table);
}

}  // namespace faultline::cli
