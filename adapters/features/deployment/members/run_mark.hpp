// RunMark: the key by which a run claims its folder in a running cluster. `doctor --heal` removes only folders that have one.
//
// The mark also tells the run that a client has deleted its data, after which the cluster's answers prove nothing. A mark
// that the cluster itself has lost, as in the restore of an old backup, is written again, and the checks report the loss.
// Thread rules: start() and stop() are for the run's thread, and the others for any.
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <thread>

#include <faultline/result.hpp>
#include <faultline/time.hpp>

#include "history/base/descriptor.hpp"

namespace faultline::live {

// In Redis a folder is deleted in the order of its keys, and this one comes first.
inline std::string mark_key(const std::string& folder) { return folder + ".mark"; }
inline std::string mark_value(const std::string& folder) { return "a run of faultline owns " + folder; }

// `doctor --heal` leaves a folder alone that changes within this time.
inline constexpr Duration heal_pause = std::chrono::seconds(10);

// Whether the run of this folder is a process on this machine, even a suspended one.
bool is_run_alive_here(const std::string& folder);

class RunMark {
 public:
  enum class State { present, deleted, lost };
  // An error means that the cluster has not answered.
  struct Requests {
    std::function<Result<void>()> write;
    std::function<Result<State>()> read;
  };

  RunMark(std::string folder, Requests requests) : folder_(std::move(folder)), requests_(std::move(requests)) {}

  // Writes the mark, and then reads it at this interval, if one is given. A write that fails is repeated there.
  // In a run that `has_commands` of the user's, a deletion is their doing and counts as a loss, unless `doctor --heal`
  // had the time for it.
  void start(std::optional<Duration> interval, bool has_commands);
  void stop() { watch_ = {}; }

  // Why the run cannot go on, once the deletion has been seen. Never waits.
  [[nodiscard]] std::optional<Error> deletion() const;
  // Reads the mark once more. If a client has deleted it, returns how long ago it was last seen.
  std::optional<Duration> time_since_deletion();

 private:
  void poll();

  const std::string folder_;
  const Requests requests_;
  bool has_commands_ = false;
  Descriptor sign_of_life_;
  std::mutex polling_;
  std::optional<std::chrono::steady_clock::time_point> seen_;  // when the last request that found or wrote it began
  std::atomic<bool> is_deleted_ = false;
  std::jthread watch_;
};

}  // namespace faultline::live
