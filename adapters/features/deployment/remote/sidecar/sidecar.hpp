// Sidecar: the transport to an agent beside a member's container, where NodeLink otherwise has ssh.
//
// Such an agent cannot see the member's log or its exit status, and it dies with a member that is PID 1. The runtime knows
// both, so this answers those requests in the agent's place. There is one stream for the whole run: if it breaks, the agent
// undoes its faults and ends. One thread, which must outlive stop().
#pragma once

#include <nlohmann/json.hpp>

#include "member_container.hpp"

namespace faultline::live::remote {

class Sidecar {
 public:
  // `log`: the file for the member's log; may be empty. The journal outlives stop().
  Sidecar(std::unique_ptr<MemberContainer> container, std::filesystem::path log, Leftovers& journal)
      : container_(std::move(container)), log_(std::move(log)), journal_(journal) {}

  // Any thread.
  [[nodiscard]] const MemberContainer::Facts& facts() const { return container_->facts(); }
  // Whether the runtime gives the member's log. Any thread, after start().
  [[nodiscard]] bool has_log() const { return has_log_; }

  Result<void> start(const std::string& name, const std::filesystem::path& agent, std::vector<std::string> arguments);
  // See NodeService for the requests.
  Result<nlohmann::json> exchange(const nlohmann::json& request, Duration limit);
  // It may be called again, and without start().
  void stop();

 private:
  void follow_log();
  Result<nlohmann::json> ask_agent(const nlohmann::json& request, Duration limit);
  void await_exit();

  std::unique_ptr<MemberContainer> container_;
  std::filesystem::path log_;
  Leftovers& journal_;
  std::optional<CommandStream> stream_, log_follower_;
  bool has_log_ = false, has_awaited_exit_ = false;
  std::optional<agent::DaemonExit> exit_;
};

}  // namespace faultline::live::remote
