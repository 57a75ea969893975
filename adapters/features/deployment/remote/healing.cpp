#include "healing.hpp"

#include <fmt/format.h>

#include "history/base/phrases.hpp"

namespace faultline::live::remote {
namespace {

namespace fs = std::filesystem;
using agent::DataState;

LinkOptions link_from(const Json& where, const NodeName& node, const std::string& run_id, const AgentProgram& agent) {
  LinkOptions options{.node = {.name = node, .sudo = where.value("sudo", false)},
                      .state = where.value("state", ""),
                      .run_id = run_id,
                      .time_to_live = std::chrono::seconds(15),
                      .agent = agent,
                      .attempts = 2};
  options.node.ssh = {.host = where.value("host", ""),
                      .port = where.value("port", std::uint16_t(22)),
                      .user = where.value("user", ""),
                      .key = where.value("key", ""),
                      .known_hosts = where.value("known_hosts", ""),
                      .check_host_key = where.value("check", true),
                      .identities = where.value("identities", std::vector<std::string>()),
                      .proxy_command = where.value("proxy", ""),
                      .certificates = where.value("certificates", std::vector<std::string>()),
                      .agent = where.value("agent", ""),
                      .identities_only = where.value("identities_only", false),
                      .proxy_name = where.value("proxy_name", ""),
                      .host_key_alias = where.value("host_key_alias", "")};
  if (const Duration timeout(where.value("connect_timeout_ns", std::int64_t(0))); timeout > Duration::zero())
    options.node.ssh.connect_timeout = timeout;
  for (const Json& known : where.value("host_keys", Json::array()))
    options.node.ssh.host_keys.push_back({known.at(0), known.at(1), known.at(2)});
  return options;
}

Result<Swept> undo_run(NodeLink& link, const std::string& folder) {
  // Connecting sweeps: if its lease has lapsed, that has found the run.
  const auto swept = link.connect();
  if (!swept) return swept.error();
  const auto found = std::ranges::find(swept.value(), link.run_id(), &Swept::run_id);
  return found == swept.value().end() || found->live ? link.heal(folder) : Result<Swept>(*found);
}

void restore_data(NodeLink& link, Swept& run) {
  if (run.data != DataState::blocked) return;
  const auto restored = link.restore(link.folder_of(run.run_id));
  if (!restored) return run.remaining.push_back(restored.error().message);
  std::ranges::copy(restored.value().done, std::back_inserter(run.done));
  std::ranges::copy(restored.value().remaining, std::back_inserter(run.remaining));
  run.data = restored.value().data;
}

void note_unrestored_data(Swept& run) {
  if (run.live || run.data == DataState::original) return;
  run.remaining.push_back(fmt::format(
      "the original data stays in {} until all {} nodes are known to have no copy; `faultline doctor --inventory FILE` "
      "asks them",
      run.original, run.nodes));
}

Result<std::vector<std::string>> heal_together(const RemoteNodes& nodes, const Json& connections) {
  Undone undone = from_each<Swept>(nodes, [&](RemoteNode& node) {
    return undo_run(node.link, connections[node.link.node().name].value("folder", ""));
  });
  if (auto safe = check_no_copy_is_left(undone); !safe) return safe.error();
  // All at once, because a start command may wait for a quorum.
  const auto restored = on_each(nodes, [&](RemoteNode& node) -> Result<void> {
    Swept& run = undone.at(node.link.node().name).value();
    restore_data(node.link, run);
    if (run.remaining.empty()) return {};
    return Error::environment(node.link.node().name + ": " + join(run.remaining, "; "));
  });
  if (!restored) return restored.error();
  std::vector<std::string> lines;
  for (const auto& [name, run] : undone) {
    for (const std::string& line : run.value().done) lines.push_back(fmt::format("on {}, {}", name, line));
  }
  return lines;
}

}  // namespace

Json connection_of(const NodeLink& link, const std::string& state) {
  const InventoryNode& node = link.node();
  Json host_keys = Json::array();
  for (const auto& [type, key, is_revoked] : node.ssh.host_keys)
    host_keys.push_back(Json::array({type, key, is_revoked}));
  return Json{{"host", node.ssh.host},
              {"host_keys", host_keys},
              {"certificates", node.ssh.certificates},
              {"agent", node.ssh.agent},
              {"port", node.ssh.port},
              {"user", node.ssh.user},
              {"key", node.ssh.key.empty() ? "" : fs::absolute(node.ssh.key).string()},
              {"known_hosts", node.ssh.known_hosts.empty() ? "" : fs::absolute(node.ssh.known_hosts).string()},
              {"check", node.ssh.check_host_key},
              {"identities", node.ssh.identities},
              {"proxy", node.ssh.proxy_command},
              {"proxy_name", node.ssh.proxy_name},
              {"identities_only", node.ssh.identities_only},
              {"host_key_alias", node.ssh.host_key_alias},
              {"connect_timeout_ns", node.ssh.connect_timeout.value_or(Duration::zero()).count()},
              {"sudo", node.sudo},
              {"state", fill_in(state, node)},
              {"folder", link.folder()}};
}

Result<void> check_no_copy_is_left(const Undone& undone) {
  std::vector<std::string> stopped, doubtful, reasons;
  std::string original = "DIRECTORY.before-faultline";
  for (const auto& [name, run] : undone) {
    if (run && !run.value().original.empty()) original = run.value().original;
    if (run && run.value().data == DataState::blocked) stopped.push_back(name);
    if (run && run.value().data != DataState::copy) continue;
    doubtful.push_back(name);
    reasons.push_back(run ? name + ": " + join(run.value().remaining, "; ") : run.error().message);
  }
  if (doubtful.empty()) return {};
  const std::string consequence =
      stopped.empty() ? "THE ORIGINAL DATA MAY NOT BE BACK" : "THE SERVICE STAYS STOPPED on " + join(stopped, " and ");
  return Error::environment(
      fmt::format("{}, because {} may still run on a copy of the data ({}). The original data is in {}", consequence,
                  join(doubtful, " and "), join(reasons, "; "), original),
      fmt::format(
          "once {} can be reached, run `faultline doctor --heal`, which puts the data back on all nodes or says "
          "where to stop the service first",
          join(doubtful, " and ")));
}

Sweeps connect_and_sweep(const RemoteNodes& nodes) {
  Sweeps sweeps = from_each<std::vector<Swept>>(nodes, [](RemoteNode& node) { return node.link.connect(); });
  std::multiset<std::string> blocked;  // a run's id for each of its nodes
  for (const auto& [name, runs] : sweeps) {
    for (const Swept& run : runs ? runs.value() : std::vector<Swept>()) {
      if (!run.live && run.data == DataState::blocked) blocked.insert(run.run_id);
    }
  }
  (void)on_each(nodes, [&](RemoteNode& node) {
    auto& runs = sweeps.at(node.link.node().name);
    for (Swept& run : runs ? std::span(runs.value()) : std::span<Swept>()) {
      if (blocked.count(run.run_id) == run.nodes) restore_data(node.link, run);
      note_unrestored_data(run);
    }
    return Result<void>();
  }).ok();
  return sweeps;
}

Result<std::vector<std::string>> heal_node(const std::string& run_id, const std::string& node,
                                           const std::string& connection) {
  const Json where = Json::parse(connection, nullptr, false);
  const auto agent = find_agent();
  if (!agent) return agent.error();
  if (!where.is_object()) return Error::environment("its entry in the journal cannot be read");
  if (where.contains("nodes")) {
    RemoteNodes nodes;
    for (const auto& [name, its] : where["nodes"].items())
      nodes.push_back(std::make_unique<RemoteNode>(link_from(its, name, run_id, agent.value())));
    return heal_together(nodes, where["nodes"]);
  }
  NodeLink link(link_from(where, node, run_id, agent.value()));
  auto undone = undo_run(link, where.value("folder", ""));
  if (!undone) return undone.error();
  note_unrestored_data(undone.value());
  if (!undone.value().remaining.empty()) return Error::environment(join(undone.value().remaining, "; "));
  return undone.value().done;
}

}  // namespace faultline::live::remote
