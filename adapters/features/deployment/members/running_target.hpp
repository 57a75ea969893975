// RunningTarget: a cluster that somebody else runs. Nothing is started, stopped or broken; a run keeps to a folder of keys of its own,
// faultline/<run id>/, which tear_down() removes.
//
// Thread rules: see Target.
#pragma once

#include <algorithm>
#include <array>
#include <set>

#include <faultline/live/access.hpp>
#include <faultline/live/target.hpp>
#include <faultline/workload.hpp>

namespace faultline::live {

struct LeftKeys {
  std::vector<std::string> removed;   // "faultline/k3j2x9ab/: 12 keys"
  std::vector<std::string> in_use;    // folders whose run is alive on this machine, or that changed meanwhile
  std::vector<std::string> unmarked;  // folders that no run has marked as its own
};

struct KeyPlan {
  std::string prefix;         // of the keys that are written once; the target removes them in the end
  std::size_t most_kept = 0;  // as many of those as can be read back in a moment
  std::string lock;           // the key that all runs share; empty if they cannot see each other's keys
};

// The value of each key that is written once.
inline constexpr std::int64_t write_once_value = 1;

// Reads and writes the keys that a run keeps beside those of its workload. Each request blocks for a few seconds at most.
// A client stays in the thread that opened it.
struct KeyClient {
  using Names = std::set<std::string>;

  virtual ~KeyClient() = default;
  // Returns the revision of the write, or zero if the system has none. REQUIRES: the value is positive.
  virtual Result<std::int64_t> put(const std::string& key, std::int64_t value) = 0;
  // Returns zero for a missing key.
  virtual Result<std::int64_t> get(const std::string& key) = 0;
  virtual Result<void> remove(const std::string& key) = 0;

  // These two concern the keys under KeyPlan::prefix. The first returns at least those of `wanted` that are there.
  virtual Result<Names> find(const Names& wanted, const std::function<bool()>& is_stopping) = 0;
  virtual Result<void> remove_before(const std::string& key, const std::function<bool()>& is_stopping) = 0;
};

struct RunningMember {
  NodeName name;
  std::string host;
  bool leads = false;
  std::uint16_t port = 0;
  std::vector<Endpoint> peers = {};  // where the other members connect to it, if the member list says so
};

struct MemberState {
  enum class Contact : std::uint8_t { no_endpoint, silent, serves };

  std::uint64_t id = 0;  // zero if the name identifies it
  std::string name, urls = {};
  bool is_learner = false;
  bool has_started = true;  // a member is listed from the moment at which it is added
  Contact contact = Contact::no_endpoint;
  // These are known only through an endpoint.
  bool leads = false;
  std::string release = {};
  std::int64_t database_bytes = 0;
  std::int64_t term = 0;         // zero if the answers to the clients have it, or nothing has
  std::string silence = {};      // why it does not serve
  std::string peer_doubt = {};   // why the other members may be unable to connect to it
  bool lacks_peer_link = false;  // The doubt comes from the members' own view of their connections.

  [[nodiscard]] std::string doubted_part() const {
    return (lacks_peer_link ? "a peer connection of " : "the peer address of ") + name;
  }
  [[nodiscard]] std::string identity() const { return id == 0 ? name : std::to_string(id); }
  [[nodiscard]] bool votes() const { return has_started && !is_learner; }
};

// What a description does not show of its cluster, each with the remedy. An empty text means that it is shown.
struct ClusterLacks {
  std::string roles = {};
  std::string members = {};  // the endpoints then stand for the members
  std::string voters = {};   // every member then counts as a voter
  std::string releases = {}, identity = {}, comparison = {}, positions = {};
};

struct ClusterState {
  std::uint64_t id = 0;
  std::vector<MemberState> members = {};
  // By node: what keeps Faultline from a member that may well be serving, such as a refused certificate, with the remedy.
  std::map<std::string, std::string> obstacles = {};
  bool is_split = false;               // the endpoints lead to two clusters
  std::size_t most_voters = SIZE_MAX;  // as the list has it, if that cannot be matched with the endpoints
  ClusterLacks lacks = {};
  bool follows_members = false;  // --cluster

  [[nodiscard]] bool is_listed() const { return !members.empty() && lacks.members.empty(); }
  // The quorum is a majority of these, whether they have started or not.
  [[nodiscard]] std::size_t voters() const {
    return std::min<std::size_t>(std::ranges::count(members, false, &MemberState::is_learner), most_voters);
  }
  [[nodiscard]] std::size_t started_voters() const {
    return std::min<std::size_t>(std::ranges::count_if(members, &MemberState::votes), most_voters);
  }
};

// A member, or a comparison of members, that a run has not covered.
struct Unexamined {
  std::string name, reason;
  bool is_required = false;
  bool hides_data = true;         // the members could differ there
  bool is_damage = false;         // of the cluster, which a command could repair; otherwise a limit of Faultline's view
  std::string sentence = {};      // for the result, if "not tested" would say too little
  bool is_of_comparison = false;  // the comparison of the members left out this member or this part
};

// The finding that two nodes have different cluster ids.
SystemEvent split_event(const std::array<NodeName, 2>& nodes, const std::array<std::string, 2>& ids);

// The key in Target::describe() of what has changed in the identity of the cluster or its members, if anything has.
inline constexpr const char* identity_change_key = "identity";

class RunningTarget : public Target, public FaultPort {
 public:
  // Deletes what runs that were killed left in the cluster. It watches for `pause` which folders still change. Instead of set_up().
  Result<LeftKeys> remove_left_keys(Duration pause);
  // Claims the run's folder, before the run writes to it; see RunMark. REQUIRES: set_up() has succeeded.
  virtual void mark_data(bool /*has_commands*/) {}

  // The members to strike, or why the cluster could not bear that now. Any thread; it may wait for the nodes.
  [[nodiscard]] virtual Result<std::vector<RunningMember>> healthy_members();
  // Those of nodes() that were properly removed from the cluster, and whose clients have no other. Any thread; never waits.
  [[nodiscard]] virtual std::vector<NodeName> departed() const { return {}; }
  // As of the last comparison of the members. Any thread.
  [[nodiscard]] virtual std::vector<Unexamined> unexamined() const { return {}; }
  // As it was last seen; without members if the system does not list them. Any thread; never waits.
  [[nodiscard]] virtual ClusterState state() const { return {}; }
  // Whether the server at this address is that very member. The error: it gave no answer. Any thread; it may wait.
  [[nodiscard]] virtual Result<bool> is_member_at(const RunningMember& member, const Endpoint& address);
  // Compares the members' data while the clients work. If it differs, this returns false, and take_events() has a
  // sentence that begins with `moment`. Any thread; it may wait.
  virtual bool compare_data(const std::string& /*moment*/, const std::function<bool()>& /*is_stopping*/) {
    return true;
  }
  // Where the run may keep keys beside those of its workload. The error says why it cannot. It may wait.
  virtual Result<KeyPlan> plan_keys() { return Error::environment("this target has no client for further keys"); }
  // Any thread. REQUIRES: plan_keys() has succeeded.
  virtual std::unique_ptr<KeyClient> open_keys(const NodeName& /*node*/) { return nullptr; }

  [[nodiscard]] std::vector<NodeName> nodes() const override = 0;
  Result<void> enter_client_network() final { return {}; }
  FaultPort& faults() final { return *this; }
  [[nodiscard]] std::map<std::string, std::string> unavailable_faults() const final;
  [[nodiscard]] Result<void> supports(const Fault& fault) const final;
  Result<Value> apply(const Fault& fault) final { return supports(fault).error(); }
  Result<Value> heal(const Fault&) final { return Value::map({}); }
  Result<Value> heal_all() override { return Value::map({}); }

 protected:
  explicit RunningTarget(EndpointsOptions options);

  // The folders below the prefix, each with a number that changes when its keys do: {"faultline/k3j2x9ab/": 4711}.
  virtual Result<std::map<std::string, std::int64_t>> folders(const std::string& prefix) = 0;
  virtual Result<bool> is_marked(const std::string& /*folder*/) { return false; }
  // How many keys it had.
  virtual Result<std::int64_t> remove_folder(const std::string& folder) = 0;

  const EndpointsOptions options_;
  const std::string folder_;
  // The keys of the workload have a folder of their own in it, because `mvcc` reads and watches all of that.
  const std::string key_prefix_ = folder_ + "keys/";
};

}  // namespace faultline::live
