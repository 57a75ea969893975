// Restarts: counts how often each member stops while nothing strikes it, to tell a crash loop from a rollout. Pure.
#pragma once

#include <map>
#include <optional>

#include <faultline/system_event.hpp>

namespace faultline::runner {

class Restarts {
 public:
  // The member served, or was found down.
  void see(const std::string& member, bool is_up, Instant time);
  void forget(const std::string& member) { members_.erase(member); }
  // The finding, once a member has stopped too often.
  [[nodiscard]] std::optional<SystemEvent> crash_loop() const;

 private:
  struct Member {
    bool is_up = false;
    std::vector<Instant> stops;
  };

  std::map<std::string, Member> members_;
};

}  // namespace faultline::runner
