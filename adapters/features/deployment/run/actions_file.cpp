#include "actions_file.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <faultline/text.hpp>

#include "adapters/platform/toml_table.hpp"
#include "history/base/phrases.hpp"

namespace faultline::runner {
namespace {

constexpr std::array<std::string_view, 4> victim_words{"any", "leader", "follower", "cluster"};

ClusterAction read_action(std::string name, TomlTable keys) {
  ClusterAction action{.name = std::move(name), .run = keys.verbatim("run"), .undo = keys.verbatim("undo")};
  action.lasts = keys.duration("for", action.lasts);
  action.limit = keys.duration("timeout", action.limit);
  if (keys && action.run.empty()) keys.complain("", "this action needs `run`");
  const auto* const on = std::ranges::find(victim_words, keys.verbatim("on", "any"));
  if (on == victim_words.end()) keys.complain("on", "expected any, leader, follower or cluster");
  action.on = static_cast<ClusterAction::On>(on - victim_words.begin());
  return action;
}

ActionsFile read_actions(TomlTable top) {
  ActionsFile file{
      .healthy = top.verbatim("healthy"), .logs = top.verbatim("logs"), .identify = top.verbatim("identify")};
  TomlTable parameters = top.table("parameters"), actions = top.table("actions");
  for (const std::string& name : parameters.keys()) {
    const bool is_ours = std::ranges::count(split("member host members hosts", ' '), name) > 0;
    if (is_ours || name.empty() || name.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") != std::string::npos)
      parameters.complain(name,
                          "a parameter's name has only a to z and _, and is none of member, host, members and hosts");
    file.parameters[name] = parameters.verbatim(name);
  }
  for (const std::string& name : actions.keys()) file.actions.push_back(read_action(name, actions.table(name)));
  if (file.actions.empty()) top.complain("", "there is no action; add a table [actions.NAME] with `run`");
  return file;
}

bool uses_variable(const ActionsFile& file, const std::string& name) {
  const std::string plan = file.plan();
  return plan.find("$" + name) != std::string::npos || plan.find("${" + name) != std::string::npos;
}

Result<ActionsFile> with_choices(ActionsFile file, const std::string& path, const std::vector<std::string>& chosen,
                                 const std::vector<std::string>& given) {
  std::vector<std::string> names, missing;
  std::ranges::transform(file.actions, std::back_inserter(names), &ClusterAction::name);
  for (const std::string& name : chosen) {
    if (std::ranges::count(names, name) == 0)
      return Error::bad_input(fmt::format("{} has no action '{}'", path, escape_controls(name)),
                              "it has: " + join(names, ", "));
  }
  const ActionsFile whole = file;
  if (!chosen.empty())
    std::erase_if(file.actions, [&](const ClusterAction& one) { return std::ranges::count(chosen, one.name) == 0; });
  for (const std::string& pair : given) {
    const std::string name = pair.substr(0, pair.find('='));
    if (name == pair || !file.parameters.contains(name))
      return Error::bad_input(
          fmt::format("--with {}: expected NAME=VALUE for one of the [parameters] of {}", escape_controls(name), path));
    file.parameters[name] = pair.substr(name.size() + 1);
  }
  for (const auto& [name, value] : file.parameters) {
    const bool is_of_other_actions = uses_variable(whole, name) && !uses_variable(file, name);
    if (value.empty() && !is_of_other_actions) missing.push_back(name + "=…");
  }
  if (missing.empty()) return file;
  return Error::bad_input(path + " has parameters without a default", "add --with " + join(missing, ","));
}

}  // namespace

std::string ActionsFile::plan(Wording wording) const {
  std::string text;
  const auto add = [&](const std::string& heading, const std::string& command) {
    if (!command.empty()) text += "\n  " + heading + ":";
    for (const std::string& line : split(command, '\n')) text += line.empty() ? "" : "\n      " + line;
  };
  for (const auto& [name, value] : parameters) text += value.empty() ? "" : fmt::format("\n  {}={}", name, value);
  add("first, for each member, to prove that it is of this cluster", identify);
  add("before each action, this must succeed", healthy);
  for (const ClusterAction& action : actions) {
    add(fmt::format("{} (on: {})", action.name, victim_words.at(static_cast<std::size_t>(action.on))), action.run);
    const bool omits_wait = wording == Wording::shown && action.lasts == Duration();
    add(omits_wait ? "and then" : "and after " + to_text(action.lasts), action.undo);
  }
  add("for a member that does not recover", logs);
  return text;
}

Result<ActionsFile> parse_actions_file(const std::string& path, const std::string& text,
                                       const std::vector<std::string>& chosen, const std::vector<std::string>& given) {
  TomlProblems problems;
  auto file = problems.collect(path, [&]() -> Result<ActionsFile> {
    const toml::table top = parse_toml(text, path);
    return read_actions({&top, problems});
  });
  return file ? with_choices(std::move(file).value(), path, chosen, given) : file;
}

}  // namespace faultline::runner
