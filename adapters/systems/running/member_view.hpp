// MemberView: the members of a described cluster and the endpoints that lead to them, as its status probe shows them.
//
// With `id`, each endpoint says which member it is. Without it the endpoints stand for the members, and the list only says
// how many there are. It contacts the user's endpoints, and with --cluster the listed addresses. A value for one thread.
#pragma once

#include <faultline/live/running_target.hpp>

#include "clients/status.hpp"

namespace faultline::systems {

struct MemberEndpoint {
  live::Endpoint address;
  NodeName name;             // its member's, or without `id` n1, n2 and so on
  bool is_followed = false;  // its address is from the list
  bool has_answered = false, answers = false;
  MemberReport report = {};  // the last one
  std::string silence = {};  // why it does not serve; empty if it does
  std::string obstacle = {};
  std::string listed_address = {};  // of its member, when it last answered
  Instant behind_since = no_time;
  bool has_left = false;
};

class MemberView {
 public:
  // Sends the status probe to each address; see MemberProbe::reports_of().
  using Ask = std::function<std::vector<Result<MemberReport>>(const std::vector<live::Endpoint>&)>;

  // `fields` outlives it.
  MemberView(const StatusDescription& fields, const std::vector<live::Endpoint>& named, bool follows_members, Ask ask);

  // The first refresh. The error says why the probe is of no use.
  Result<void> connect(Instant now);
  void refresh(Instant now);

  // The members that get clients, as of connect().
  [[nodiscard]] const std::vector<NodeName>& nodes() const { return nodes_; }
  // Where the clients of that node go: to its own member, or to another voter once that was removed.
  [[nodiscard]] const MemberEndpoint& route_of(const NodeName& node) const { return endpoints_[routes_.at(node)]; }
  // One for each present member that has any.
  [[nodiscard]] std::vector<MemberEndpoint> member_endpoints() const;
  [[nodiscard]] const NodeName& leader() const { return leader_; }  // empty if none is known
  [[nodiscard]] const std::optional<SystemEvent>& split() const { return split_; }
  [[nodiscard]] live::ClusterState state() const;
  [[nodiscard]] std::vector<live::Unexamined> unexamined() const;
  // The voters, if all members are reached and serve.
  [[nodiscard]] Result<std::vector<live::RunningMember>> healthy_members() const;

 private:
  void take(MemberEndpoint& endpoint, const Result<MemberReport>& answer) const;
  void read_list(Instant now);
  void follow_addresses();
  void find_stuck_members(Instant now);
  void find_departures();
  void compare_cluster_ids(Instant now);
  void route_clients();
  [[nodiscard]] std::optional<std::size_t> endpoint_of(const NodeName& member) const;
  [[nodiscard]] const ListedMember* listed(const NodeName& member) const;
  [[nodiscard]] bool is_voter(const MemberEndpoint& endpoint) const;
  [[nodiscard]] bool is_new(const ListedMember& member) const;
  [[nodiscard]] std::vector<ListedMember> unreached() const;
  [[nodiscard]] std::size_t removals() const;
  [[nodiscard]] std::string why_unreached(const ListedMember& member) const;
  [[nodiscard]] std::map<std::string, std::string> obstacles() const;

  const StatusDescription* fields_;
  bool follows_members_;
  Ask ask_;
  std::vector<MemberEndpoint> endpoints_;
  std::vector<NodeName> nodes_;
  std::map<NodeName, std::size_t> routes_;
  bool has_ids_ = false;
  MemberReport newest_;  // of the member whose list counts
  std::vector<ListedMember> first_members_;
  std::map<NodeName, std::string> why_not_followed_;
  NodeName leader_;
  bool has_seen_leader_ = false;
  Instant now_ = no_time, last_progress_ = no_time, differs_since_ = no_time;
  std::optional<SystemEvent> split_;
};

}  // namespace faultline::systems
