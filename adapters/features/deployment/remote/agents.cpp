#include "agents.hpp"

#include <fmt/format.h>

#include <faultline/text.hpp>

#include "history/base/phrases.hpp"

namespace faultline::live::remote {
namespace {

Result<Swept> ask_to_undo(RemoteNode& node, const char* request) {
  const auto reply = node.link.ask({{"do", request}}, std::chrono::minutes(5));
  return reply ? Result<Swept>(swept_from(reply.value())) : reply.error();
}

std::string how_it_was_left(const RemoteNode& node, const RemoteOptions& options) {
  const std::string when =
      options.are_members ? "at their time" : to_text(options.inventory.time_to_live) + " after the last contact";
  return fmt::format(
      "node {} ({}) was left with its daemon {}{}{}{}. Its agent undoes the faults {}, which "
      "could not be verified; `faultline doctor --heal` makes sure",
      node.link.node().name, node.link.node().ssh.to_string(),
      std::array{"down", "running", "paused"}[static_cast<std::size_t>(node.state)], node.is_cut ? ", cut off" : "",
      node.is_shaped ? ", its packets held or changed" : "", node.bent ? ", its clock wrong" : "", when);
}

}  // namespace

Result<void> check_nothing_remains(const RemoteNode& node, const Result<Swept>& undone) {
  if (!undone) return undone.error();
  if (undone.value().remaining.empty()) return {};
  const InventoryNode& entry = node.link.node();
  return Error::environment(
      masked(fmt::format("node {}: {}", entry.name, join(undone.value().remaining, "; ")), entry.secrets),
      "fix that, then run `faultline doctor --heal`");
}

Result<void> Agents::connect() {
  const Sweeps sweeps = connect_and_sweep(nodes_);
  std::vector<std::string> problems;
  std::string remedy = "fix that, and run again";
  for (const auto& [name, runs] : sweeps) {
    for (const Swept& run : runs ? runs.value() : std::vector<Swept>()) {
      if (run.live) {
        problems.push_back(fmt::format("node {} is in use by run {}, whose harness was last seen {} ms ago", name,
                                       run.run_id, run.age_ms));
        remedy = "wait until that run has ended; if its harness is dead, its faults end with their time to live";
      }
      for (const std::string& line : run.done) {
        if (options_.note)
          options_.note(
              fmt::format("left behind by a dead run: node {}: {} (run {})", name, escape_controls(line), run.run_id));
      }
      for (const std::string& line : run.remaining)
        problems.push_back(
            fmt::format("node {}: run {} left changes that could not be undone: {}", name, run.run_id, line));
    }
  }
  if (!problems.empty()) return Error::environment(join(problems, "\n"), remedy);
  return on_each(nodes_, [&](RemoteNode& node) { return without_value(sweeps.at(node.link.node().name)); });
}

Result<void> Agents::intend(const Json& connection, std::vector<NodeName> names) {
  const auto id = journal_->intend_node(connection.dump(), join(names, ", "));
  if (!id) return id.error();
  intents_.push_back({id.value(), std::move(names)});
  return {};
}

Result<void> Agents::start(Leftovers& journal) {
  journal_ = &journal;
  // An agent in a sidecar undoes its faults when its input ends, and nothing could reach it later.
  if (has_sidecars()) return on_each(nodes_, &RemoteNode::start_keeper);
  Json connections;
  std::vector<NodeName> names;
  for (const auto& node : nodes_)
    connections[names.emplace_back(node->link.node().name)] = connection_of(node->link, options_.inventory.state);
  if (target_of(options_).takes_over) {
    if (auto intended = intend({{"nodes", connections}}, names); !intended) return intended;
  } else {
    for (const NodeName& name : names) {
      if (auto intended = intend(connections[name], {name}); !intended) return intended;
    }
  }
  return on_each(nodes_, &RemoteNode::start_keeper);
}

Undone Agents::leave() {
  return from_each<Swept>(nodes_,
                          [](RemoteNode& node) { return node.hello.is_null() ? Swept() : ask_to_undo(node, "leave"); });
}

Result<void> Agents::fetch_logs(RemoteNode& node, const std::filesystem::path& logs) const {
  if (node.hello.is_null() || logs.empty()) return {};
  std::vector<std::string> files;
  for (const std::string& file : target_of(options_).log_files) files.push_back(node.link.path(file));
  return node.link.fetch(node.link.folder() + "/logs", files, logs / node.link.node().name);
}

Result<void> Agents::end(const Undone& undone, const std::filesystem::path& logs) {
  Leftovers* const journal = std::exchange(journal_, nullptr);
  if (journal == nullptr) return {};
  auto fetched = on_each(nodes_, [&](RemoteNode& node) { return fetch_logs(node, logs); });
  const Undone ended = from_each<Swept>(nodes_, [this](RemoteNode& node) {
    if (has_sidecars()) return node.hello.is_null() ? Swept() : ask_to_undo(node, "end");
    // Without its first answer, it is not known how far the agent came.
    const bool is_unknown = node.hello.is_null() && !node.link.is_lost();
    // A member's host may still let us log in, although its agent is gone.
    const bool may_be_reached = options_.are_members && !node.hello.is_null() && node.link.is_lost();
    return is_unknown || may_be_reached ? node.link.heal(node.link.folder()) : ask_to_undo(node, "end");
  });
  const auto is_clean = [&](const NodeName& name) {
    const Result<Swept>& run = ended.at(name);
    return run && run.value().remaining.empty() && run.value().data == agent::DataState::original;
  };
  for (const Intent& intent : std::exchange(intents_, {})) {
    if (std::ranges::all_of(intent.nodes, is_clean)) journal->healed(intent.id);
  }
  for (const auto& node : nodes_) {
    const bool is_left = node->link.is_lost() && !node->hello.is_null() && !is_clean(node->link.node().name);
    if (is_left && !has_sidecars() && options_.note) options_.note(how_it_was_left(*node, options_));
  }
  auto cleaned = on_each(nodes_, [&](RemoteNode& node) {
    const NodeName& name = node.link.node().name;
    const auto left = check_nothing_remains(node, undone.at(name));
    return left && !node.hello.is_null() ? check_nothing_remains(node, ended.at(name)) : left;
  });
  return cleaned ? fetched : cleaned;
}

}  // namespace faultline::live::remote
