// Expectation: who must do what, since when, and within which limit. judge() decides every one of them. Pure.
//
// "n2 must serve a read of r7, which it was first asked for at 12.5 s, within 30 s" is one. Time alone does not break it:
// each node that could have served must have failed a request that was sent after the limit, or have said then that it
// does not lead.
#pragma once

#include <faultline/system_event.hpp>

#include <map>
#include <memory>
#include <set>

namespace faultline::service {

using NodeNames = std::vector<std::string>;

// What the system owes while the faults stay as they are.
struct Duty {
  enum class Kind : std::uint8_t {
    excused,   // nothing
    failover,  // a majority is on its own, and must serve writes
    recovery,  // no fault is in force
    outage,    // some node must serve writes, whatever happens
  };
  Kind kind = Kind::excused;
  NodeNames nodes = {};  // that owe it
  Duration limit = {};
  Instant grace_until =
      {};  // the limit does not count before this, since nodes may be recovering from an earlier fault
  bool is_promised = false;        // otherwise a late answer is only reported
  std::string excuse = {};         // why it is not promised
  bool is_limit_assumed = false;   // It follows from the measured elections, and not from the user's word.
  Duration drift = {};             // by which a clock that runs slightly off may delay the nodes within the limit
  bool has_stepped_clock = false;  // A wall clock has stepped, which excuses nothing.
};

enum class Need : std::uint8_t {
  writes,
  reads,
  progress,  // a follower's position advances while the leader's does
  step,      // whatever a step of the run waits for
  state,     // the nodes report a state when they are polled: they are ready, or their replicas agree
};

// What one poll of the nodes has shown of a state that they must reach.
enum class Poll : std::uint8_t {
  unknown,      // their answers say nothing about it
  not_reached,  // more time may help
  stuck,        // they keep answering without progress, which a lack of CPU time cannot explain
  refuted,      // more time cannot help
  reached,
};

struct Subject {
  Need need = Need::writes;
  std::string node = {};  // empty: any node
  Value key = {};         // null: any key

  [[nodiscard]] bool is_whole_cluster() const { return node.empty() && key.is_null(); }
  friend bool operator<(const Subject& a, const Subject& b) {
    return std::tie(a.need, a.node, a.key) < std::tie(b.need, b.node, b.key);
  }
};

struct Expectation {
  // The requests that one node has failed, or has left without an answer.
  struct Failures {
    std::size_t count = 0;
    Instant last_sent = Instant::min();  // of those for which the node is certainly to blame
    std::string last_answer = {};
  };

  Subject subject;
  std::shared_ptr<const Duty> duty;
  Instant since = {};
  Instant ended = Instant::max();  // when it was served, the faults changed, or the requests ceased
  bool was_served = false;
  Duration lost = {};  // the time in which Faultline itself, or a daemon that it polls, did not run
  std::size_t requests_in_flight = 0;
  Instant last_answer = {};
  std::map<std::string, Failures> failures = {};  // by node
  std::set<Value> failed_keys = {};               // the first few
  // Of a failover: until then, none of the majority was seen to lead, although each has answered the status probe.
  Instant leaderless_until = Instant::min();
  Poll last_poll = Poll::unknown;  // of a state
  Instant last_poll_began = {};

  [[nodiscard]] bool has_ended() const { return ended != Instant::max(); }
  // How much of the limit had been used at that time.
  [[nodiscard]] Duration waited(Instant time) const;
  // The nodes of which one has to serve.
  [[nodiscard]] NodeNames candidates() const;
  [[nodiscard]] std::size_t failure_count() const;
  [[nodiscard]] bool has_each_candidate_failed(std::size_t times) const;
};

// After the limit, so much time is left for the requests that prove a breach to fail or to time out.
inline constexpr Duration time_for_proof = std::chrono::seconds(15);

WaitResult judge(const Expectation& expectation, Instant now);

}  // namespace faultline::service
