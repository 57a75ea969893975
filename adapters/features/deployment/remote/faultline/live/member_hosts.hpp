// MemberHosts: faults on the members of a cluster that stays in service, through the node agents on their hosts or
// beside their containers.
//
// Thread rules: one owner, except that take_events() may be called from any thread.
#pragma once

#include <faultline/live/log_patterns.hpp>
#include <faultline/live/remote.hpp>

#include "adapters/features/deployment/members/running_target.hpp"

namespace faultline::live::remote {

struct MemberHostsOptions {
  RemoteOptions remote;  // Its inventory only overrides what the member list and the ssh configuration say.
  std::vector<RunningMember> members;
  std::set<std::string> kinds;  // of the faults that every host has to support
  // See RunningTarget::is_member_at().
  std::function<Result<bool>(const RunningMember&, const Endpoint&)> is_member_at;
  LogPatterns log_patterns;
  std::filesystem::path logs;  // Each member's log goes to a directory below it. Empty: no log is fetched.
  bool proves_by_key = false;  // is_member_at() recognises a member behind a tunnel.
  bool is_survey = false;      // No fault will follow, so no pod gets a sidecar, and its process stays unknown.
};

struct MemberHost {
  NodeName member;
  std::string login;  // "ssh admin@10.0.0.1:22", "container etcd1" or "pod etcd-0"
  bool uses_sudo = false;
  int pid = 0;
  std::string program, unit;
  std::set<std::string> peer_addresses;
  std::set<std::uint16_t> peer_ports;
  bool has_control_plane = false;  // A Kubernetes API server runs on it.
  bool has_log = false;
  Duration liveness_limit{};  // Kubernetes restarts it if its probe fails for so long; zero without a probe.
};

class MemberHosts {
 public:
  virtual ~MemberHosts() = default;  // closes

  [[nodiscard]] virtual const std::vector<MemberHost>& hosts() const = 0;
  // Prepares the hosts for faults, and begins to watch the members. The functions below require that it has succeeded.
  virtual Result<void> begin() = 0;
  // It knows no leaders, so a fault has to name its nodes.
  virtual FaultPort& faults() = 0;

  // Each host ends its faults by itself after this time, unless this is called again before. It must be called before a
  // fault begins. Returns the members whose hosts have done so since the last call.
  virtual std::vector<NodeName> allow_faults_for(Duration time) = 0;

  // From now on, all hosts lift their faults at once if a host is lost or one of these members fails.
  virtual void rely_on(const std::vector<NodeName>& members) = 0;
  // Why that has happened since rely_on(), if it has.
  [[nodiscard]] virtual std::optional<std::string> why_lifted() const = 0;
  // Whether that was a host's silence, which still lasts. If its reply shows that the member has failed, why_lifted()
  // says that instead.
  [[nodiscard]] virtual bool awaits_reply() const { return false; }
  // Names a member that is down or frozen. REQUIRES: no fault is in force.
  virtual Result<void> check_members() = 0;
  // The members' crashes and fatal log lines; see Target::take_events().
  virtual std::vector<SystemEvent> take_events(Instant now) = 0;
  [[nodiscard]] virtual std::optional<Error> lost() const = 0;

  // Undoes everything. It succeeds only if every host has confirmed that.
  virtual Result<void> close() = 0;
};

// Logs in to the hosts, and proves for each member that the process there is the one behind its endpoint. No process and
// no firewall is touched yet.
Result<std::unique_ptr<MemberHosts>> reach_member_hosts(const MemberHostsOptions& options);

}  // namespace faultline::live::remote
