// MemberWatch: keeps the MemberView of a running cluster up to date in a thread of its own, and has the results of the
// comparisons. It is the part of a RunningTarget that is the same for all systems. Any thread, except for start() and stop().
#pragma once

#include <mutex>
#include <thread>

#include "link_check.hpp"
#include "member_view.hpp"
#include "peer_check.hpp"

namespace faultline::members {

struct ComparedMembers {
  std::string summary;
  std::optional<SystemEvent> failure = {};
  std::vector<live::Unexamined> gaps = {};
};

class MemberWatch {
 public:
  using View = std::shared_ptr<const MemberView>;
  using Compare = std::function<ComparedMembers(const MemberView&)>;

  // `source` outlives it. While `is_paused` holds, no server is asked.
  MemberWatch(MemberSource& source, std::function<bool()> is_paused)
      : source_(source), is_paused_(std::move(is_paused)) {}

  // The errors are those of MemberView::connect().
  Result<MemberView> connect(std::vector<MemberEndpoint> named, bool follows_members);
  void start(MemberView connected, Duration interval);
  void stop() { thread_ = {}; }

  // Null before start(). The functions below it require that it is not.
  [[nodiscard]] View view() const;
  View refresh();
  // Returns whether the members agree. Once they have differed, they are not compared again. It also checks their
  // peer addresses and connections; `is_stopping` ends the wait for a connection.
  bool compare(const Compare& compare_data, const std::function<bool()>& is_stopping = {});
  // Stops the thread first.
  void compare_finally(const Compare& compare_data, const std::function<bool()>& is_stopping = {});
  // See the functions of RunningTarget.
  [[nodiscard]] live::ClusterState state() const;
  [[nodiscard]] std::vector<live::Unexamined> unexamined() const;
  [[nodiscard]] std::vector<NodeName> departed() const;
  [[nodiscard]] std::string final_summary() const;

  std::vector<SystemEvent> take_events(Instant now);

 private:
  MemberSource& source_;
  const std::function<bool()> is_paused_;
  std::mutex refreshing_;
  std::mutex comparing_;  // guards the next two
  PeerCheck peers_;
  bool have_members_differed_ = false;
  mutable std::mutex mutex_;  // guards the next six
  View view_;
  ComparedMembers comparison_;
  std::vector<PeerDoubt> peer_doubts_;
  std::vector<MissingLinks> missing_links_;
  std::string final_summary_ = "not reached";
  bool has_reported_split_ = false;
  std::jthread thread_;
};

}  // namespace faultline::members
