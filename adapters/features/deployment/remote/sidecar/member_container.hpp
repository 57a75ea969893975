// MemberContainer: the container of one member, as its runtime shows it: Docker, Podman or Kubernetes.
//
// The member's container is never changed. The agent runs in a sidecar, which shares its network and PID namespaces.
// One thread at a time. The thread that calls start_agent() must outlive the call of remove_sidecar().
#pragma once

#include <faultline/live/member_hosts.hpp>

#include "adapters/features/deployment/agent/wire/daemon_exit.hpp"
#include "command_stream.hpp"

namespace faultline::live::remote {

// Where the agent is in a sidecar, and its state directory there.
inline constexpr const char* agent_in_sidecar = "/faultline-agent";
inline constexpr const char* state_in_sidecar = "/faultline-state";

inline constexpr const char* seccomp_remedy =
    "leave out clock-skew, or log in to the member's host as root over SSH, without --via";

// The agent counts seccomp filters, and would take the member's profile for its own.
inline Error own_seccomp_profile(const std::string& container) {
  return Error::environment("the fault 'clock' is not available in " + container +
                                ": its own seccomp profile may kill it when its clocks are patched",
                            seccomp_remedy);
}

struct AgentLaunch {
  std::string name;  // of the sidecar
  std::vector<std::string> arguments;
  std::filesystem::path program;  // built for this machine; see agent_for()
  Leftovers& journal;
};

class MemberContainer {
 public:
  struct Facts {
    std::string name;                 // "container etcd1", "pod etcd-0"
    Endpoint client;                  // inside; the host is empty unless it is known
    std::set<std::string> addresses;  // empty on the host's network
    Duration liveness_limit{};        // Kubernetes restarts it if its probe fails for so long; zero without a probe
    bool keeps_sidecars = false;      // One that has ended cannot be removed.
    bool outlives_container = false;  // The sidecar does, because the PID namespace is the pod's or the host's.
  };

  virtual ~MemberContainer() = default;

  [[nodiscard]] const Facts& facts() const { return facts_; }
  // Returns the stream of the agent's requests and replies.
  virtual Result<CommandStream> start_agent(const AgentLaunch& launch) = 0;
  // REQUIRES: that stream has been closed, if there was one.
  virtual void remove_sidecar() = 0;
  // It prints no earlier lines.
  [[nodiscard]] virtual std::vector<std::string> log_command(bool follows) const = 0;
  // How the member has ended since start_agent(), if it has. It may have been started again.
  virtual std::optional<agent::DaemonExit> exit() = 0;

 protected:
  Facts facts_;
};

// These find a container for each member, in their order, and make sure that it may get a sidecar. They change nothing.
using MemberContainers = std::vector<std::unique_ptr<MemberContainer>>;
Result<MemberContainers> find_containers(const MemberHostsOptions& options);
Result<MemberContainers> find_pods(const MemberHostsOptions& options);

}  // namespace faultline::live::remote
