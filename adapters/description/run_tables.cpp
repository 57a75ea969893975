#include "run_tables.hpp"

#include <fmt/format.h>

#include "history/base/phrases.hpp"
#include "history/notes/raft/raft_rules.hpp"
#include "pattern.hpp"

namespace faultline::systems {

std::vector<Need> read_needs(Section section) {
  std::vector<Need> needs;
  for (const std::string& name : section.keys()) {
    Section table = section.section(name);
    Need need{.name = name,
              .package = table.text("package"),
              .programs = table.list("programs"),
              .files = table.list("files"),
              .directories = table.list("directories"),
              .modules = table.list("modules")};
    if (need.programs.empty() && need.files.empty()) need.programs = {need.modules.empty() ? name : "python3"};
    if (!need.programs.empty() && !need.files.empty())
      table.complain("files", "give either `programs` or `files`, not both");
    if (table && need.package.empty())
      table.complain("package", fmt::format(R"({} needs the package that has it: package = "…")", name));
    needs.push_back(std::move(need));
  }
  return needs;
}

std::vector<std::size_t> read_sizes(Section& top) {
  constexpr unsigned most_nodes = 100;
  const std::set<unsigned> all = top.numbers("nodes", 1, most_nodes);
  std::vector<std::size_t> sizes(all.begin(), all.end());
  if (const toml::node* node = top.find("nodes"); node != nullptr && node->is_array() && !sizes.empty()) {
    const auto first = node->as_array()->front().value_or(std::size_t{0});
    std::ranges::stable_partition(sizes, [first](std::size_t size) { return size == first; });
  }
  return sizes;
}

std::vector<OptionDefault> read_defaults(Section& section, std::string_view workload, const std::string& file) {
  Allowed options{"nemesis", "concurrency", "keys", "rate", "ttl", "time-limit", "operation-timeout", "cold-keys"};
  options.emplace_back(workload.empty() ? "workload" : "consistency");
  std::vector<OptionDefault> defaults;
  for (const std::string& option : options) {
    const toml::node* node = section.find(option);
    if (node == nullptr) continue;
    defaults.push_back(
        {.option = option,
         .text = join(section.list(option), ","),
         .workload = std::string(workload),
         .place = fmt::format("{}:{}:{}", file, node->source().begin.line, node->source().begin.column)});
  }
  return defaults;
}

std::vector<Action> read_actions(Section section, const ProbeScope& scope, bool knows_leader) {
  const auto is_node = [](const std::string& name) { return node_in(name).first > 0 && node_in(name).second.empty(); };
  std::vector<Action> actions;
  for (const std::string& name : section.keys()) {
    Action& action = actions.emplace_back(Action{.name = name});
    if (!is_plain_name(name)) section.complain(name, "the name of an action must be a lowercase word");
    if (!section.find(name)->is_table()) {
      action.run = read_steps(section, name, scope);
      continue;
    }
    Section table = section.section(name);
    action.on = table.text("on", {}, action.on);
    action.stops = table.text("stops");
    action.exits = table.flag("exits");
    action.run = read_steps(table, "run", scope);
    action.undo = read_steps(table, "undo", scope);
    action.limit = table.duration("within", action.limit);
    const bool is_by_role = action.on == "leader" || action.on == "follower";
    if (table.find("run") == nullptr)
      table.complain("run", R"(an action needs run = ["./ctl", "snapshot", "{client}"])");
    if (!is_by_role && action.on != "any" && !is_node(action.on))
      table.complain("on", R"(on is "any", "leader", "follower" or a node, as "n2")");
    if (is_by_role && !knows_leader)
      table.complain("on", "an action by role needs [node] status with a role, or leader");
    if (!action.stops.empty() && (!is_node(action.stops) || action.stops == action.on))
      table.complain("stops", R"(stops is another node, as "n1")");
  }
  return actions;
}

wire::MessageSettings read_messages(Section section, const std::filesystem::path& directory) {
  wire::MessageSettings settings{.protos = section.list("proto"),
                                 .decoder = section.words("decoder"),
                                 .skipped_rules = section.list("skip"),
                                 .is_read = section.flag("read", true)};
  for (const std::string_view key : wire::name_keys) {
    const std::vector<std::string> names = section.list(key);
    if (std::ranges::count(names, "") > 0) section.complain(key, "give a name, or a list of names");
    if (!names.empty()) settings.names.emplace(key, names);
  }
  for (const std::string& proto : settings.protos) {
    if (std::error_code ignored; !std::filesystem::is_regular_file(directory / proto, ignored))
      section.complain("proto", fmt::format("there is no file {}; give a path relative to the description", proto));
  }
  std::vector<std::string> rules;
  for (const RaftRuleInfo& rule : raft_rules()) rules.emplace_back(rule.id);
  for (const std::string& id : settings.skipped_rules) {
    if (find_raft_rule(id) == nullptr)
      section.complain("skip", fmt::format("there is no rule '{}'; {}", id, instead_of(id, rules)));
  }
  return settings;
}

}  // namespace faultline::systems
