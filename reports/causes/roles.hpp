// Roles: what the samples of the status probe say about each node at a given time. Queries take logarithmic time.
//
// For a system that reports no terms, each new claim to lead counts as the next term.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include <faultline/system_event.hpp>

namespace faultline::reports {

// A change of role is sampled up to this much later than it happened.
inline constexpr Duration status_delay = std::chrono::milliseconds(150);

// The time of an event, limited so that a few seconds can be added or subtracted whatever a file says.
Instant bounded_time(const History& history, EventIndex event);

class Roles {
 public:
  struct State {
    Instant time = no_time;
    bool leads = false, follows = false;
    std::int64_t term = 0, start = 1;
    Instant restarted = no_time;  // the first sample of this start, unless it is the first start
    std::string role = {};        // as it was recorded
  };
  struct Election {
    Instant time = no_time;
    std::int64_t highest_term = 0;  // of this election and all before it
  };
  struct ForgottenTerm {
    Instant time = no_time;
    std::string node;
    std::int64_t term = 0;
    std::int64_t highest_term = 0;  // that any node had forgotten by then
  };

  explicit Roles(const History& history);

  // False without a status probe, and if it never saw a leader.
  [[nodiscard]] bool are_known() const { return !elections_.empty(); }
  [[nodiscard]] std::set<std::string> nodes() const;
  [[nodiscard]] State state(const std::string& node, Instant time) const;
  // The node that claimed to lead in this term at this time; empty if none did.
  [[nodiscard]] std::string leader(std::int64_t term, Instant time) const;
  // Whether the node is, or follows, a leader that still claims to lead beside one of a higher term.
  [[nodiscard]] bool serves_deposed_leader(const std::string& node, Instant time) const;
  // The last of its kind until then. Its time is no_time if there was none.
  [[nodiscard]] Election last_election(Instant time) const;
  [[nodiscard]] ForgottenTerm last_forgotten_term(Instant time) const;

 private:
  void add(const SystemEvent& sample, const SystemEvent* previous);

  bool has_terms_ = false;
  std::map<std::string, std::vector<State>> states_;
  std::map<std::int64_t, std::set<std::string>> leaders_;
  std::vector<Election> elections_;
  std::vector<Election> commits_;  // when a leader was seen to have committed in its term
  std::vector<ForgottenTerm> forgotten_;
};

}  // namespace faultline::reports
