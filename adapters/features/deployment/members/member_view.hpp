// MemberView: the members of a running cluster and the endpoints that lead to them, followed by their ids while operators
// restart, move, replace, add and remove them.
//
// If the servers show no id, the endpoints stand for the members, and the list only says how many there are. It contacts
// the user's endpoints, and with --cluster the listed addresses. A value for one thread; connect() and refresh() block.
#pragma once

#include "member_source.hpp"

namespace faultline::members {

struct MemberEndpoint {
  http::Url url;
  NodeName name;             // its member's, once that is known
  std::string member = {};   // the id; empty until it has answered as a server of this cluster
  bool is_named = true;      // by the user
  bool is_followed = false;  // The list has it for that member.
  bool answers = false, has_answered = false;
  MemberReport report = {};                        // the last one
  std::string silence = {};                        // why it does not serve; empty if it does
  std::string remedy = {};                         // not empty: that is no sign that the member is down
  std::string obstacle = {};                       // see ClusterState::obstacles
  std::vector<std::string> listed_addresses = {};  // of its member, when it last answered
  Instant behind_since = no_time;
  bool is_foreign = false;    // Its last answer came from another cluster.
  bool is_forwarded = false;  // It is a port of this machine that its member does not advertise.
  bool has_left = false;      // Its member is no longer listed.
};

class MemberView {
 public:
  // `source` outlives it. The endpoints have a URL, and the name that they keep if nothing gives them a better one.
  MemberView(MemberSource& source, std::vector<MemberEndpoint> named, bool follows_members)
      : source_(&source), follows_members_(follows_members), endpoints_(std::move(named)) {}

  // The first refresh. The error is that of the first endpoint if none answers. Afterwards nodes() may be empty.
  Result<void> connect(Instant now);
  void refresh(Instant now);

  // The voters that get clients, as of connect().
  [[nodiscard]] const std::vector<NodeName>& nodes() const { return nodes_; }
  // Where the clients of that node go: to its own member, or to another voter once that was removed.
  [[nodiscard]] const MemberEndpoint& route_of(const NodeName& node) const { return endpoints_[routes_.at(node).now]; }
  [[nodiscard]] const std::vector<MemberEndpoint>& endpoints() const { return endpoints_; }
  // One for each present member that has any.
  [[nodiscard]] std::vector<MemberEndpoint> member_endpoints() const;
  [[nodiscard]] const std::vector<ListedMember>& listed_members() const { return newest_.members; }
  [[nodiscard]] bool is_voter(const MemberEndpoint& endpoint) const;
  [[nodiscard]] bool follows_members() const { return follows_members_; }
  [[nodiscard]] const NodeName& leader() const { return leader_; }  // empty if none is known
  // A `diverged` event, once two servers have been seen in different clusters.
  [[nodiscard]] const std::optional<SystemEvent>& split() const { return split_; }

  [[nodiscard]] live::ClusterState state() const;
  [[nodiscard]] std::vector<live::Unexamined> unexamined() const;
  // The voters, if all members are reached and serve.
  [[nodiscard]] Result<std::vector<live::RunningMember>> healthy_members() const;
  // "member m3 was removed, member m4 was added"; empty if the cluster and its members have the ids that they had at first.
  [[nodiscard]] std::string changes() const;

 private:
  struct Route {
    std::size_t home = 0, now = 0;  // indexes of endpoints
  };
  struct Absence {
    std::string reason;
    bool may_be_down = false;
    std::vector<std::string> addresses = {};  // that were tried
  };
  using Answers = std::map<std::string, Result<MemberReport>>;  // of one refresh, by URL

  // A follower learns of a commit, and a cluster of its new id, within this time.
  static constexpr Duration time_to_agree = std::chrono::seconds(2);

  // member_view.cpp
  Answers ask_endpoints();
  void read_list(Instant now);
  void identify(MemberEndpoint& endpoint) const;
  void find_stuck_members(Instant now);
  void find_departures();
  void compare_cluster_ids(Instant now);
  void route_clients();
  [[nodiscard]] std::optional<std::size_t> endpoint_of(const std::string& member) const;
  [[nodiscard]] bool is_answering(const std::string& member) const;
  [[nodiscard]] const ListedMember* listed(const std::string& member) const;
  [[nodiscard]] const ListedMember* successor_of(const std::string& former) const;
  [[nodiscard]] bool is_other_cluster(const MemberReport& report) const;
  [[nodiscard]] std::optional<std::size_t> home_of(const NodeName& node) const;

  // member_addresses.cpp
  void follow_addresses(Answers& answers);
  std::optional<Absence> follow(const ListedMember& member, const std::string& address, Answers& answers);
  [[nodiscard]] Result<http::Url> url_to_follow(const std::string& address) const;
  [[nodiscard]] bool is_forwarded(const http::Url& url, const ListedMember& member) const;
  [[nodiscard]] bool has_tunnel() const;
  [[nodiscard]] std::string obstacle_at(const MemberEndpoint& endpoint) const;
  [[nodiscard]] Absence absence_of(const ListedMember& member) const;

  // member_state.cpp
  [[nodiscard]] bool is_new(const ListedMember& member) const;
  [[nodiscard]] bool is_idle_learner(const ListedMember& member) const;
  [[nodiscard]] std::vector<ListedMember> unreached() const;
  [[nodiscard]] std::size_t removals() const;
  [[nodiscard]] std::map<std::string, std::string> obstacles() const;
  [[nodiscard]] live::ClusterLacks lacks() const { return source_->lacks(newest_, has_ids_); }

  MemberSource* source_;
  bool follows_members_;
  std::vector<MemberEndpoint> endpoints_;  // Each keeps its index.
  std::vector<MemberEndpoint> strangers_;  // listed addresses at which another cluster has just answered
  std::vector<NodeName> nodes_;
  std::map<NodeName, Route> routes_;
  bool is_connected_ = false, has_ids_ = false;
  MemberReport newest_, first_;                      // of the member whose list counts; each of its members has a name
  std::map<std::string, ListedMember> ever_listed_;  // by id
  std::map<std::string, Absence> not_followed_;      // by id
  NodeName leader_;
  bool has_seen_leader_ = false;
  Instant now_ = no_time, last_progress_ = no_time, differs_since_ = no_time;
  std::optional<SystemEvent> split_;
};

}  // namespace faultline::members
