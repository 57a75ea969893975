// Container: one of them as the daemon of a node. See NodeDaemon.
//
// Thread rules: calls that change it come one at a time; those that ask may come from any thread meanwhile.
#pragma once

#include <mutex>

#include "runtime.hpp"

namespace faultline::live::containers {

// Its first process. The error: it does not run, or not on this machine, where its pid would be somebody else's.
Result<ProcessIdentity> first_process(const Inspected& container);

class Container final : public NodeDaemon {
 public:
  // `since`: the second from which on its log is that of the run.
  Container(Runtime runtime, std::string id, std::int64_t since, DaemonSpec spec)
      : runtime_(std::move(runtime)), id_(std::move(id)), since_(since), spec_(std::move(spec)) {}

  // Of one that runs already it only takes note.
  Result<void> start(const Launch& launch) override;
  Result<void> kill() override { return end_by({"kill", id_}); }
  Result<void> pause() override;
  Result<void> resume() override;
  bool nudge(int signal) override { return state() == State::running && signal_all(signal); }
  Result<void> stop(Duration grace) override;
  [[nodiscard]] State state() const override;
  [[nodiscard]] ProcessIdentity identity() const override;
  [[nodiscard]] std::string end() const override;
  [[nodiscard]] bool ended_unasked() const override { return !is_asked_to_end_ && state() == State::down; }
  [[nodiscard]] const DaemonSpec& spec() const override { return spec_; }
  void set_spec(DaemonSpec spec) override { spec_ = std::move(spec); }
  [[nodiscard]] std::string log_tail(std::size_t lines) const override;
  [[nodiscard]] LogChunk read_log(std::uint64_t offset, bool to_end) const override;

 private:
  Result<void> end_by(std::vector<std::string> words);
  bool signal_all(int signal) const;

  const Runtime runtime_;
  const std::string id_;
  const std::int64_t since_;
  DaemonSpec spec_;
  const std::filesystem::path log_file_ = spec_.log_file;
  mutable std::mutex log_mutex_;  // guards that file, which each look at the log writes anew
  std::atomic<bool> is_paused_{false}, is_asked_to_end_{true};
  mutable std::mutex mutex_;  // guards process_
  ProcessIdentity process_;
};

}  // namespace faultline::live::containers
