// Daemons and clocks of remote nodes.
#include <fmt/format.h>

#include <algorithm>
#include <thread>

#include "adapters/features/deployment/agent/wire/clock_json.hpp"
#include "adapters/live/local/spawn.hpp"
#include "history/base/hex.hpp"
#include "machines.hpp"

namespace faultline::live::remote {

RemoteNode& node_named(const RemoteNodes& nodes, const NodeName& name) {
  const auto found = std::ranges::find_if(nodes, [&](const auto& node) { return node->link.node().name == name; });
  FL_ASSERT(found != nodes.end());
  return **found;
}

std::optional<Error> first_loss(const RemoteNodes& nodes) {
  for (const auto& node : nodes) {
    if (auto loss = node->link.loss()) return loss;
  }
  return std::nullopt;
}

Result<void> on_each(const RemoteNodes& nodes, const std::function<Result<void>(RemoteNode&)>& work) {
  std::vector<Result<void>> outcomes(nodes.size());
  {
    std::vector<std::jthread> threads;
    for (std::size_t i = 0; i < nodes.size(); ++i) threads.emplace_back([&, i] { outcomes[i] = work(*nodes[i]); });
  }
  std::string message, remedy;
  for (const auto& outcome : outcomes) {
    if (outcome) continue;
    message += (message.empty() ? "" : "\n") + outcome.error().message;
    if (remedy.empty()) remedy = outcome.error().remedy;
  }
  if (message.empty()) return {};
  return Error::environment(std::move(message), std::move(remedy));
}

Result<void> RemoteNode::start_keeper() {
  auto answer = link.start_keeper();
  if (!answer) return answer.error();
  hello = std::move(answer).value();
  note_limits_of_ipv6();
  return {};
}

void RemoteNode::note_limits_of_ipv6() {
  const auto is_of_ipv6 = [](const std::string& one) { return one.find(':') != std::string::npos; };
  const bool uses_ipv6 = is_ipv6() || (!cut_ports.empty() && std::ranges::any_of(peer_addresses, is_of_ipv6));
  if (uses_ipv6) hello["queue_error"] = "packets can only be delayed or changed between IPv4 addresses";
  if (uses_ipv6 && hello.value("filter", "") == "iptables")
    hello.erase("filter"), hello["filter_error"] = "IPv6 needs nft: apt install nftables";
}

void RemoteNode::note(const Json& reply) {
  const std::lock_guard lock(mutex);
  if (reply.contains("state")) {
    state = static_cast<NodeDaemon::State>(reply["state"].get<int>());
    identity = {reply["pid"].get<pid_t>(), reply["start_time"].get<std::uint64_t>(),
                reply["boot_id"].get<std::string>()};
    end = reply["end"].get<std::string>();
    unasked = reply["unasked"].get<bool>();
  }
  bent = reply.value("bent", bent);
  follows_programs = reply.value("follows_programs", follows_programs);
  unadjusted_waits = reply.value("unadjusted_waits", unadjusted_waits);
  settles = Duration(reply.value("settles_ns", std::int64_t(0)));
}

std::vector<std::string> with_uploads(std::vector<std::string> command,
                                      const std::map<std::string, std::string>& uploads) {
  for (std::string& word : command) {
    for (const auto& [here, there] : uploads) {
      if (word == here || word.ends_with("=" + here)) word.replace(word.size() - here.size(), here.size(), there);
    }
  }
  return command;
}

RemoteDaemon::RemoteDaemon(RemoteNode& node, InventoryTarget target, std::string program,
                           std::map<std::string, std::string> uploads, DaemonSpec spec)
    : node_(node),
      target_(std::move(target)),
      program_(std::move(program)),
      uploads_(std::move(uploads)),
      spec_(std::move(spec)) {}

Result<void> RemoteDaemon::change(Json request) const {
  if (!node_.declared) return {};  // it was never started
  auto reply = node_.link.ask(std::move(request));
  if (!reply) return reply.error();
  node_.note(reply.value());
  return {};
}

Result<void> RemoteDaemon::start(const Launch& launch) {
  const auto release = [this] { return request_start(); };
  return launch ? launch(0, release) : release();
}

Result<void> RemoteDaemon::request_start() {
  node_.declared = true;
  if (auto let_in = spec_.user.empty() ? Result<void>() : change({{"do", "let_in"}}); !let_in) return let_in;
  std::vector<std::string> command = with_uploads(spec_.command, uploads_);
  if (!program_.empty() && !uploads_.contains(spec_.command.front())) command.front() = program_;
  command =
      target_.start.empty() ? as_user(spec_.user, command) : std::vector<std::string>{"/bin/sh", "-c", target_.start};
  auto environment = spec_.environment;
  for (const auto& [name, value] : node_.environment) environment[name] = value;
  Json changes = Json::array();
  for (const ClockChange& change : std::exchange(node_.changes, {})) changes.push_back(agent::to_json(change));
  Json ports = Json::array();
  const bool own_command = target_.start.empty();  // a deployment may bind other addresses
  if (own_command) {
    for (const Endpoint& port : spec_.ports) ports.push_back({{"host", port.host}, {"port", port.port}});
  }
  return change({{"do", "start"},
                 {"command", command},
                 {"environment", environment},
                 {"log", spec_.log_file.string()},
                 {"ports", ports},
                 {"changes", changes}});
}

// Asked anew each time, unless the node is lost: then what it was is what it is.
NodeDaemon::State RemoteDaemon::state() const {
  (void)change({{"do", "state"}}).ok();
  const std::lock_guard lock(node_.mutex);
  return node_.state;
}

ProcessIdentity RemoteDaemon::identity() const {
  const std::lock_guard lock(node_.mutex);
  return node_.identity;
}

std::string RemoteDaemon::end() const {
  const std::lock_guard lock(node_.mutex);
  return node_.end;
}

bool RemoteDaemon::ended_unasked() const {
  (void)change({{"do", "state"}}).ok();
  const std::lock_guard lock(node_.mutex);
  return node_.unasked;
}

std::string RemoteDaemon::log_tail(std::size_t lines) const {
  if (!node_.declared) return {};
  const auto reply = node_.link.ask({{"do", "log_tail"}, {"lines", lines}});
  return reply ? masked(reply.value().value("text", ""), node_.link.node().secrets) : std::string();
}

LogChunk RemoteDaemon::read_log(std::uint64_t offset, bool to_end) const {
  if (!node_.declared) return {.text = {}, .end = offset};
  const auto reply = node_.link.ask({{"do", "read_log"}, {"offset", offset}, {"to_end", to_end}});
  auto text = reply ? from_hex(reply.value().value("hex", "")) : std::nullopt;
  if (!text) return {.text = {}, .end = offset};
  return {.text = masked(std::move(*text), node_.link.node().secrets),
          .end = reply.value().value("end", offset),
          .has_more = reply.value().value("more", false),
          .log_size = reply.value().value("size", UINT64_MAX)};
}

Result<Json> RemoteClock::ask(Json request) const {
  auto reply = node_.link.ask(std::move(request));
  if (reply) node_.note(reply.value());
  return reply;
}

Result<void> RemoteClock::change(pid_t, const ClockChange& change) {
  return without_value(ask({{"do", "change"}, {"change", agent::to_json(change)}}));
}

Result<void> RemoteClock::launch(pid_t, const std::function<Result<void>()>& release,
                                 const std::vector<ClockChange>& changes) {
  node_.changes = changes;
  return release();
}

bool RemoteClock::bends(pid_t pid) const {
  const std::lock_guard lock(node_.mutex);
  return node_.bent && node_.identity.pid == pid;
}

Result<ClockSkew> RemoteClock::read_back() {
  auto reply = ask({{"do", "read_back"}});
  if (!reply) return reply.error();
  return ClockSkew{.wall = Duration(reply.value().value("wall_ns", std::int64_t(0))),
                   .mono = Duration(reply.value().value("mono_ns", std::int64_t(0)))};
}

std::uint64_t RemoteClock::reads(ClockGroup group) const {
  const auto reply = ask({{"do", "reads"}});
  if (!reply) return 0;
  const auto of = [&](const char* name) { return reply.value().value(name, std::uint64_t(0)); };
  return (group == ClockGroup::mono ? 0 : of("wall")) + (group == ClockGroup::wall ? 0 : of("mono"));
}

Duration RemoteClock::settles_in() const {
  {
    const std::lock_guard lock(node_.mutex);
    if (!node_.bent) return {};
  }
  (void)ask({{"do", "reads"}}).ok();
  const std::lock_guard lock(node_.mutex);
  return node_.settles;
}

bool RemoteClock::follows_programs() const {
  const std::lock_guard lock(node_.mutex);
  return node_.follows_programs;
}

std::string RemoteClock::unadjusted_waits() const {
  const std::lock_guard lock(node_.mutex);
  return node_.unadjusted_waits;
}

Result<void> RemoteClock::reset() { return without_value(ask({{"do", "reset"}})); }

Result<void> RemoteClock::restore() {
  {
    const std::lock_guard lock(node_.mutex);
    if (!node_.bent) return {};
  }
  return without_value(ask({{"do", "restore"}}));
}

// The keeper forgets by itself when the daemon starts anew.
void RemoteClock::forget() {
  const std::lock_guard lock(node_.mutex);
  node_.bent = false;
}

}  // namespace faultline::live::remote
