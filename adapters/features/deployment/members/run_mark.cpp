#include "run_mark.hpp"

#include <sys/socket.h>
#include <sys/un.h>

#include "adapters/live/repeating.hpp"

namespace faultline::live {
namespace {

// The name of an abstract socket is free again when its process ends, however that happens. Invalid if it is taken.
Descriptor take_socket_name(const std::string& folder) {
  Descriptor socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un name{.sun_family = AF_UNIX};
  folder.copy(name.sun_path + 1, sizeof name.sun_path - 1);
  const bool is_bound = ::bind(socket.get(), reinterpret_cast<const sockaddr*>(&name), sizeof name) == 0;
  return is_bound ? std::move(socket) : Descriptor();
}

}  // namespace

bool is_run_alive_here(const std::string& folder) { return !take_socket_name(folder); }

void RunMark::start(std::optional<Duration> interval, bool has_commands) {
  has_commands_ = has_commands;
  sign_of_life_ = take_socket_name(folder_);
  poll();
  if (interval) watch_ = repeat_every(*interval, [this] { poll(); });
}

void RunMark::poll() {
  const std::lock_guard lock(polling_);
  if (is_deleted_) return;
  const auto began = std::chrono::steady_clock::now();
  const Result<State> state = seen_ ? requests_.read() : State::lost;
  if (!state) return;
  const bool is_by_command = state.value() == State::deleted && has_commands_ && began - *seen_ < heal_pause;
  switch (is_by_command ? State::lost : state.value()) {
    case State::present: seen_ = began; break;
    case State::deleted: is_deleted_ = true; break;
    case State::lost: seen_ = requests_.write() ? std::optional(began) : std::nullopt; break;
  }
}

std::optional<Error> RunMark::deletion() const {
  if (!is_deleted_) return std::nullopt;
  return Error::environment("another client deleted the keys of this run under " + folder_ +
                                ", so its later operations say nothing about the cluster",
                            "run it again, and leave those keys alone meanwhile");
}

std::optional<Duration> RunMark::time_since_deletion() {
  poll();
  const std::lock_guard lock(polling_);
  if (!is_deleted_) return std::nullopt;
  return std::chrono::steady_clock::now() - *seen_;
}

}  // namespace faultline::live
