// StatusWatch: samples the status of each node, in a thread per node and from its log, and passes on the samples that matter:
// a new role or term, the same one again once it has settled, and a commit index that fell, with the sample before it.
//
// Thread rules: any thread; a lock inside, which is never held while a node is asked. Times are those of steady_now().
#pragma once

#include <condition_variable>
#include <mutex>
#include <set>
#include <thread>

#include <faultline/live/local_cluster.hpp>

namespace faultline::live {

class StatusWatch {
 public:
  using Record = std::function<void(SystemEvent)>;
  // What request() needs. Both are called in the threads of the nodes, without the lock.
  struct OnRequest {
    std::function<void(std::size_t node)> read_log;  // passes all that is in the log by now to read_line()
    std::function<void()> attempted;
  };

  StatusWatch(StatusProbe probe, std::vector<NodePlace> places, Record record);
  ~StatusWatch() { end(); }

  // Nothing is recorded before: a container's log may begin with earlier starts. `enter` takes a thread into the client network.
  void begin(const std::function<bool()>& enter, Duration attempt_limit, OnRequest on_request = {});
  // Waits for the attempts in flight, and makes no more.
  void end();
  // Has the node sampled at once, or right after the attempt in flight. Never waits. REQUIRES: begin() got `on_request`.
  void request(std::size_t node);
  // From now on, what the node says is said by a new daemon. REQUIRES: the old one is down, and its log has been read.
  void restart(std::size_t node, bool is_wiped);
  // Only a node that runs is asked: the address of one that is down may be another's.
  void set_running(std::size_t node, bool is_running);
  // See NodeView::is_joining.
  void set_joining(std::size_t node, bool is_joining);
  // Until its next start, its disk need not keep what it is given.
  void excuse(std::size_t node, std::string why);
  void read_line(std::size_t node, std::string_view line);

  [[nodiscard]] bool leads(std::size_t node) const;
  // The running nodes whose last sample says that they lead, the latest claim first.
  [[nodiscard]] std::vector<NodeName> leaders() const;
  // Without their disks.
  [[nodiscard]] std::vector<NodeView> views() const;
  // Whether each running node leads, as far as its last sample names a role.
  [[nodiscard]] std::map<NodeName, bool> roles() const;
  // The commit or else the applied index of its last sample.
  [[nodiscard]] std::optional<std::int64_t> progress(std::size_t node) const;
  // The nodes that name such an index, and have not raised it in their present role and term.
  [[nodiscard]] std::set<NodeName> idle_nodes() const;
  // Makes those nodes idle too that have raised it already, until they raise it again.
  void count_progress_from_now();
  // Whether `ask` has ever named a leader.
  [[nodiscard]] bool has_seen_leader() const;
  // Whether any node has given a status yet.
  [[nodiscard]] bool has_samples() const;

 private:
  struct Node {
    NodePlace place;
    std::int64_t start = 0, wipes = 0;
    bool is_running = false, is_joining = false;
    std::string excuse = {};
    std::optional<NodeStatus> logged = {};  // the last in its log, since its start
    std::optional<SystemEvent> last = {};   // sample, since its start
    bool is_last_recorded = false, has_settled = false;
    Instant same_since = {};
    std::optional<NodeStatus> answer = {};            // the last that `ask` returned, since its start
    Instant asked = {};                               // for that answer
    std::optional<std::int64_t> first_progress = {};  // in its present role and term
    bool has_advanced = false;                        // beyond that
    std::uint64_t requests = 0;
    Instant log_read = {};  // all that it had logged by then has been read
  };

  // Repeats `sample` after the pause that it returns, and at each request.
  void poll(const std::stop_token& stop, std::size_t node, const std::function<Duration()>& sample);
  void poll_log(const std::stop_token& stop, std::size_t node);
  void poll_probe(const std::stop_token& stop, std::size_t node, Duration attempt_limit);
  [[nodiscard]] bool reads_logs() const { return probe_.in_log && on_request_.read_log; }
  [[nodiscard]] NodeView view_of(const Node& node) const;
  // Whether the node has given an answer since its start.
  bool ask_once(std::size_t node, Duration attempt_limit);
  void take(Node& node, NodeStatus status);

  const StatusProbe probe_;
  const Record record_;
  OnRequest on_request_;
  std::vector<std::condition_variable_any> requested_;  // by node
  mutable std::mutex mutex_;                            // guards the next three
  std::vector<Node> nodes_;
  bool has_begun_ = false, has_samples_ = false, has_seen_leader_ = false;
  std::vector<std::jthread> threads_;
};

}  // namespace faultline::live
