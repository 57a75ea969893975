// ClientGate lets a target hold all of its clients for a while, or stop them for good. Any thread may use it.
//
// A client takes a ticket before it sends, and accepts a reply only if that ticket is still valid. So from the moment
// at which the gate closes, the history learns nothing new about the store.
#pragma once

#include <cstdint>
#include <mutex>
#include <optional>

#include <faultline/result.hpp>

namespace faultline::etcd {

class ClientGate {
 public:
  using Ticket = std::optional<std::uint64_t>;
  static constexpr const char* closed_text = "faultline holds its clients";

  void hold(bool are_held) {
    const std::lock_guard lock(mutex_);
    are_held_ = are_held;
    ++changes_;
  }
  // The first reason is kept.
  void stop(Error reason) {
    const std::lock_guard lock(mutex_);
    if (!stop_reason_) stop_reason_ = std::move(reason);
  }
  [[nodiscard]] std::optional<Error> stop_reason() const {
    const std::lock_guard lock(mutex_);
    return stop_reason_;
  }

  // Returns nothing while the gate is closed.
  [[nodiscard]] Ticket ticket() const {
    const std::lock_guard lock(mutex_);
    return are_held_ || stop_reason_ ? Ticket() : changes_;
  }
  [[nodiscard]] bool is_valid(Ticket taken) const { return taken && taken == ticket(); }

 private:
  mutable std::mutex mutex_;
  bool are_held_ = false;
  std::uint64_t changes_ = 0;
  std::optional<Error> stop_reason_;
};

}  // namespace faultline::etcd
