#include <fmt/format.h>
#include <fmt/ranges.h>

#include <nlohmann/json.hpp>
#include <span>
#include <utility>

#include <faultline/etcd/probe.hpp>
#include <faultline/etcd/target.hpp>
#include <faultline/raft/host.hpp>

#include "peer_framer.hpp"
#include "role_log.hpp"
#include "row.hpp"

namespace faultline::raft {
namespace {

std::uint64_t id_of(const live::NodePlace& place) { return place.index + 1; }

std::string cluster_list(std::span<const live::NodePlace> all, std::size_t founders, const live::NodePlace& self) {
  std::string text;
  for (const live::NodePlace& place : all) {
    // Founders know each other; one that joins must also be told where it is itself.
    if (place.index >= founders && place.index != self.index) continue;
    text += fmt::format("{}{}={}/{}", text.empty() ? "" : ",", id_of(place), place.addresses.peer_advertise.to_string(),
                        place.addresses.client.to_string());
  }
  return text;
}

std::string milliseconds(Duration duration) {
  return fmt::format("{}ms", std::chrono::duration_cast<std::chrono::milliseconds>(duration).count());
}

// One admin call. It may be a repetition, so a change that has already been made is a success.
Result<void> change_members(ChangeMembers::Kind kind, std::string_view verb, const live::NodePlace& contact,
                            const live::NodePlace& member, Duration limit) {
  nlohmann::ordered_json body{{"ID", std::to_string(id_of(member))}};
  if (verb == "add") {
    body["peerURLs"] = {"http://" + member.addresses.peer_advertise.to_string()};
    body["clientURLs"] = {"http://" + member.addresses.client.to_string()};
    body["isLearner"] = true;
  }
  const auto reply =
      etcd::ask(contact.addresses.client,
                {.path = fmt::format("/v3/cluster/member/{}", verb), .body = body.dump(), .writes = true}, limit);
  if (!reply) return reply.error();
  if (reply.value().status == 200) return {};
  const auto refusal = nlohmann::json::parse(reply.value().body, nullptr, /*allow_exceptions=*/false);
  if (refusal.is_object() && says_already_changed(kind, refusal.value("error", ""))) return {};
  return Error::environment(fmt::format("HTTP {} {}", reply.value().status, reply.value().body));
}

live::MembershipControl::Step member_step(ChangeMembers::Kind kind, std::string_view verb) {
  return [kind, verb](const live::NodePlace& contact, const live::NodePlace& member, Duration limit) {
    return change_members(kind, verb, contact, member, limit);
  };
}

live::NodeSpec node_spec(const live::TargetOptions& options, const live::NodePlace& self,
                         std::span<const live::NodePlace> all) {
  live::NodeSpec spec;
  const auto flag = [&spec](std::string_view name, std::string_view value) {
    spec.command.push_back(fmt::format("--{}={}", name, value));
  };
  flag("id", std::to_string(id_of(self)));
  flag("cluster", cluster_list(all, options.nodes, self));
  flag("token", options.run_id);
  flag("listen", self.addresses.client.to_string());
  flag("peer-listen", self.addresses.peer_listen.to_string());
  flag("data", (self.data_directory / "raft").string());
  flag("events", (self.log_file.parent_path() / "events.jsonl").string());
  flag("heartbeat", milliseconds(options.heartbeat_interval));
  flag("election-timeout", milliseconds(options.election_timeout));
  flag("reads", options.reads == "serializable" ? "index" : options.reads);  // clients ask for those
  if (options.reads == "lease") flag("max-clock-drift", fmt::format("{}", options.max_clock_drift));
  flag("fsync", options.fsync);
  flag("prevote", "on");
  flag("snapshot-entries", std::to_string(options.snapshot_entries));
  if (self.joins) spec.command.emplace_back("--join");
  return spec;
}

std::map<std::string, std::string> describe_target(const live::TargetOptions& options, const live::Daemons& daemons) {
  std::map<std::string, std::string> description{
      {"raftd", fmt::format("in-tree, {}", fmt::join(daemons.programs, ", then "))},
      {"reads", options.reads},
      {"fsync", options.fsync},
      {"heartbeat interval", faultline::to_text(options.heartbeat_interval)},
      {"election timeout", faultline::to_text(options.election_timeout)}};
  // The user's flags come last, and are listed by themselves.
  for (const std::string& flag : options.server_flags) {
    if (flag.starts_with("--heartbeat")) description.erase("heartbeat interval");
    if (flag.starts_with("--election-timeout")) description.erase("election timeout");
  }
  return description;
}

}  // namespace

std::unique_ptr<live::Target> make_target(live::TargetOptions options) {
  live::SystemControl system = etcd::gateway_control(options);
  system.node_spec = node_spec;
  system.describe = describe_target;
  system.framer = [] { return std::make_unique<PeerFramer>(); };
  system.roles = [](const live::NodePlace& node) {
    return make_role_log(node.log_file.parent_path() / "events.jsonl");
  };
  system.membership = {.remove = member_step(ChangeMembers::Kind::remove, "remove"),
                       .add = member_step(ChangeMembers::Kind::add_learner, "add"),
                       .promote = member_step(ChangeMembers::Kind::promote, "promote")};
  return live::make_cluster_target(row.facts, std::move(options), std::move(system));
}

}  // namespace faultline::raft
