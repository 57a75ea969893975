// Member: the daemon of a cluster that stays in service during the run. It is the process that listens on the client port.
//
// It is never stopped, and started only after kill(). Its unit is not stopped even then, because the units that require
// it would stop too. One owner.
#pragma once

#include "deployment.hpp"
#include "history/base/descriptor.hpp"
#include "wire/member_survey.hpp"

namespace faultline::live::agent {

class Member final : public Deployment {
 public:
  struct Options {
    Endpoint client;    // as the harness reaches it
    std::string start;  // the inventory's; empty if it has none
    DaemonSpec spec;
    std::filesystem::path folder;  // of the run
  };
  // Changes nothing. The journal outlives it.
  static Result<std::unique_ptr<Member>> locate(Options options, Leftovers& journal);

  [[nodiscard]] MemberSurvey survey() const;
  // The remote ports of all connections to its client port.
  [[nodiscard]] std::set<std::uint16_t> caller_ports() const;
  // Sends the bytes to its client port, and returns those that arrive within a moment. The error: the connection has ended.
  Result<std::string> relay(const std::string& bytes, bool is_new_connection);

  Result<void> start(const Launch& launch) override;
  Result<void> kill() override;
  // Leaves it running: this undoes pause() and kill().
  Result<void> stop(Duration grace) override;
  void hold_down() override;
  [[nodiscard]] bool ended_unasked() const override { return Deployment::ended_unasked() && !was_stopped_by_others(); }

 private:
  Member(Options options, Leftovers& journal);

  const Options options_;
  bool is_kept_down_ = false;
  Descriptor relayed_;
};

// Starts the member that the run of this folder has killed, unless it is back. Returns whether it did.
Result<bool> revive_member(const std::filesystem::path& folder);

}  // namespace faultline::live::agent
