// ClusterView: the members of a running etcd and the endpoints that lead to them, followed by their ids while operators
// restart, replace, add and remove them. Private to adapters/etcd.
//
// It contacts only the user's endpoints, and with --cluster the client URLs of the member list. A value for one thread;
// connect() and refresh() block.
#pragma once

#include "endpoint.hpp"

namespace faultline::etcd {

class ClusterView {
 public:
  ClusterView(EndpointFactory factory, std::vector<ClusterEndpoint> named, bool follows_members)
      : factory_(std::move(factory)), endpoints_(std::move(named)), follows_members_(follows_members) {}

  // Each endpoint has to serve; with --cluster, one of them.
  Result<void> connect(Duration limit);
  // Asks each endpoint who it is, and one of them for the members.
  void refresh();

  // After connect(), an endpoint keeps its place in the list, also when its member moves to another URL.
  [[nodiscard]] const std::vector<ClusterEndpoint>& endpoints() const { return endpoints_; }
  // One for each member that has not left.
  [[nodiscard]] std::vector<ClusterEndpoint> distinct_members() const;
  // A `diverged` event, once two endpoints have been seen in different clusters.
  [[nodiscard]] const std::optional<SystemEvent>& split() const { return split_; }
  // "m3 was removed; m4 has joined"; empty if the cluster and its members have the ids that they had at first.
  [[nodiscard]] std::string changes() const;
  [[nodiscard]] std::vector<live::Unexamined> unexamined() const;
  // As of the last refresh: all members are reached and serve.
  [[nodiscard]] Result<std::vector<live::RunningMember>> healthy_members() const;
  [[nodiscard]] live::ClusterState state() const;

 private:
  [[nodiscard]] bool is_served(const Member& member) const;
  [[nodiscard]] bool is_forwarded(const ClusterEndpoint& endpoint) const;
  [[nodiscard]] std::string obstacle_at(const ClusterEndpoint& silent) const;
  void ask_again(ClusterEndpoint& endpoint);
  std::optional<ClusterEndpoint> serving_seed();
  [[nodiscard]] const Member* member_with(std::uint64_t id) const;
  [[nodiscard]] bool is_reached(const Member& member) const;
  [[nodiscard]] bool has_successor(const Member& former) const;
  void list_members(const ClusterEndpoint& serving);
  void name_after_member(ClusterEndpoint& endpoint);
  Result<ClusterEndpoint> find_endpoint_of(const Member& member, const ClusterEndpoint& serving);
  void add_listed_endpoints(const ClusterEndpoint& serving);
  void compare_cluster_ids(ClusterEndpoint first, const ClusterEndpoint& second);

  EndpointFactory factory_;
  std::vector<ClusterEndpoint> endpoints_;
  std::vector<ClusterEndpoint> seeds_;  // with --cluster: the URLs that the user has named
  bool follows_members_;
  std::vector<Member> members_, first_members_;
  std::map<std::uint64_t, Member> ever_listed_;
  std::uint64_t cluster_id_ = 0, first_cluster_id_ = 0;
  std::map<std::uint64_t, std::string> why_unreached_;  // by member
  std::string why_no_list_;
  std::optional<SystemEvent> split_;
};

}  // namespace faultline::etcd
