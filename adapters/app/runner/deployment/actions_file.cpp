#include "actions_file.hpp"

#include <fmt/format.h>
#include <toml++/toml.h>

#include <algorithm>

#include <faultline/text.hpp>

#include "adapters/platform/toml_text.hpp"
#include "history/base/phrases.hpp"

namespace faultline::runner {
namespace {

constexpr std::array<std::string_view, 4> victim_words{"any", "leader", "follower", "cluster"};

class ActionsReader {
 public:
  explicit ActionsReader(std::string path) : path_(std::move(path)) {}

  Result<ActionsFile> read(const toml::table& top) {
    allow_keys(top, {"identify", "healthy", "logs", "parameters", "actions"});
    ActionsFile file{
        .healthy = text(top.get("healthy")), .logs = text(top.get("logs")), .identify = text(top.get("identify"))};
    for (const auto& [name, value] : table(top.get("parameters"))) {
      const bool is_ours = std::ranges::count(split("member host members hosts", ' '), name.str()) > 0;
      if (is_ours || name.empty() || name.str().find_first_not_of("abcdefghijklmnopqrstuvwxyz_") != std::string::npos)
        complain(value, "a parameter's name has only a to z and _, and is none of member, host, members and hosts");
      file.parameters[std::string(name.str())] = text(&value);
    }
    for (const auto& [name, keys] : table(top.get("actions")))
      file.actions.push_back(action(std::string(name.str()), keys));
    if (file.actions.empty()) complain(top, "there is no action; add a table [actions.NAME] with `run`");
    if (!problems_.empty()) return Error::bad_input(join(problems_, "\n"));
    return file;
  }

 private:
  void complain(const toml::node& node, const std::string& problem) {
    problems_.push_back(fmt::format("{}:{}: error: {}", path_, node.source().begin.line, problem));
  }

  void allow_keys(const toml::table& keys, const std::vector<std::string>& known) {
    for (const auto& [key, node] : keys) {
      if (std::ranges::count(known, key.str()) == 0)
        complain(node, fmt::format("unknown key '{}'; the keys are {}", escape_controls(key.str()), join(known, ", ")));
    }
  }

  const toml::table& table(const toml::node* node) {
    static const toml::table nothing;
    if (node != nullptr && !node->is_table()) complain(*node, "expected a table");
    return node != nullptr && node->is_table() ? *node->as_table() : nothing;
  }

  std::string text(const toml::node* node) {
    if (node != nullptr && !node->is_string()) complain(*node, "expected a string");
    return node == nullptr ? "" : node->value_or("");
  }

  Duration duration(const toml::node* node, Duration usual) {
    if (node == nullptr) return usual;
    const auto parsed = parse_duration(node->value_or(""));
    if (!parsed) complain(*node, R"(expected a duration, such as "10s")");
    return parsed ? parsed.value() : usual;
  }

  ClusterAction action(std::string name, const toml::node& node) {
    const toml::table& keys = table(&node);
    allow_keys(keys, {"on", "run", "for", "undo", "timeout"});
    ClusterAction read{.name = std::move(name), .run = text(keys.get("run")), .undo = text(keys.get("undo"))};
    read.lasts = duration(keys.get("for"), read.lasts);
    read.limit = duration(keys.get("timeout"), read.limit);
    if (read.run.empty()) complain(node, "this action needs `run`");
    const auto* const on = std::ranges::find(victim_words, keys.contains("on") ? text(keys.get("on")) : "any");
    if (on == victim_words.end()) complain(*keys.get("on"), "expected any, leader, follower or cluster");
    read.on = static_cast<ClusterAction::On>(on - victim_words.begin());
    return read;
  }

  const std::string path_;
  std::vector<std::string> problems_;
};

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
                                       const std::vector<std::string>& chosen,
                                       const std::vector<std::string>& given) try {
  auto file = ActionsReader(path).read(parse_toml(text, path));
  return file ? with_choices(std::move(file).value(), path, chosen, given) : file;
} catch (const toml::parse_error& error) {
  return Error::bad_input(
      fmt::format("{}:{}: error: {}", path, error.source().begin.line, escape_controls(error.description())));
}

}  // namespace faultline::runner
