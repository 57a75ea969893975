// Administrative requests to etcd: compaction, defragmentation, leader transfer, and changes of members. Private to
// adapters/etcd.
//
// Thread rules: the functions block; any thread that has entered the client network.
#pragma once

#include <mutex>
#include <set>

#include <faultline/etcd/access.hpp>
#include <faultline/live/local_cluster.hpp>

namespace faultline::etcd {

using GatewayAt = std::function<Gateway(const live::Endpoint& node)>;

// `prefix`: of keys that the client may read.
std::map<std::string, live::PrepareAction> gateway_actions(const GatewayAt& at, const std::string& prefix);

// The peer URLs of the members when each node was last added. A new member must be started with exactly those.
class Roster {
 public:
  explicit Roster(bool has_peer_tls) : scheme_(has_peer_tls ? "https://" : "http://") {}

  [[nodiscard]] std::string url_of(const live::Endpoint& peer) const { return scheme_ + peer.to_string(); }
  void set(const NodeName& node, std::set<std::string> peers);
  [[nodiscard]] std::set<std::string> get(const NodeName& node) const;
  // The ids of the members that have left, which no list of members may have again.
  void note_removed(std::uint64_t id);
  [[nodiscard]] std::set<std::uint64_t> removed() const;

 private:
  const std::string scheme_;
  mutable std::mutex mutex_;
  std::map<NodeName, std::set<std::string>> peers_;
  std::set<std::uint64_t> removed_;
};

// New members join as learners.
live::MembershipControl membership_control(const GatewayAt& at, const std::string& prefix,
                                           const std::shared_ptr<Roster>& roster);

}  // namespace faultline::etcd
