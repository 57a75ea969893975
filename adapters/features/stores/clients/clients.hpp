// Clients: all clients of one run against a described system, whoever has started its nodes.
//
// Owned by the target. open() and what it returns belong to the world's thread; what waits has a loop of its own, and may be called from
// any thread that is in the client network.
#pragma once

#include <boost/asio/io_context.hpp>

#include <atomic>
#include <mutex>

#include <faultline/etcd/holding.hpp>
#include <faultline/live/client.hpp>

#include "channel.hpp"
#include "route.hpp"

namespace faultline::systems {

using Steady = std::chrono::steady_clock;
// Without it a client whose node is down would be started again and again, and take most operations from those that can do some.
inline constexpr auto rest_after_trouble = std::chrono::milliseconds(100);

// Says why a cluster that has just started does not serve, if its nodes show a reason. Before the wait has timed out, it
// returns only a reason for which waiting is of no use.
using StartFailure = std::function<std::optional<Error>(bool has_timed_out)>;

struct ClientsOptions {
  std::vector<NodeName> nodes;
  std::function<Site(const NodeName& node, std::size_t worker)> site;  // as it is now
  std::function<bool()> is_stopping;
  std::filesystem::path folder;  // for logs and builds
  std::string key_prefix;
  WorkloadInfo workload;
  std::size_t concurrency = 1;
  Duration timeout{};
  bool are_cut_off = false;  // by some fault of this run
  // The `route.to` of a site, cheap enough for each operation. Empty: addresses never change.
  std::function<live::Endpoint(const NodeName& node, std::size_t worker)> address;
  // The nodes that claim to lead, the latest claim first; as cheap. Empty: that is not known.
  std::function<std::vector<NodeName>()> leaders;
  // The cluster is somebody else's, so a refused login ends the run. In a cluster under faults it may be a finding.
  bool stops_at_refusal = false;
  // Called before a key is first used that will have to be deleted.
  std::function<void(const std::string& key)> on_new_key = {};
  // The member that the clients of a node reach, as cheap as `address`. Empty: it is always that node.
  std::function<NodeName(const NodeName& node)> member_of = {};
};

// For requests that are still due after an interrupt.
ClientsOptions uninterrupted(ClientsOptions options);

// A loop for whoever waits for answers. It outlives the channels on it.
class Desk {
 public:
  using Pending = std::shared_ptr<std::optional<Answer>>;

  explicit Desk(const ClientsOptions& options) : options_(options) {}
  asio::any_io_executor executor() { return loop_.get_executor(); }
  // `limit`: instead of the timeout of operations.
  Pending begin(std::shared_ptr<Channel> channel, Question question, std::optional<Duration> limit = {});
  // Also ends when the run does.
  void run_until(const std::function<bool()>& is_so);
  Answer finish(const Pending& pending);
  Answer ask(std::shared_ptr<Channel> channel, Question question) {
    return finish(begin(std::move(channel), std::move(question)));
  }

 private:
  const ClientsOptions& options_;
  asio::io_context loop_{1};
};

class Clients {
 public:
  Clients(const Description& system, ClientsOptions options) : system_(system), options_(std::move(options)) {}
  ~Clients();
  Clients(const Clients&) = delete;
  Clients& operator=(const Clients&) = delete;

  [[nodiscard]] const Description& system() const { return system_; }
  [[nodiscard]] const ClientsOptions& options() const { return options_; }
  // For nodes that are known only once the cluster has answered. REQUIRES: no client has been opened.
  void replace_options(ClientsOptions options);

  Result<void> build();
  // The request `setup`, if the client knows it, until some node takes it within the limit of readiness. Then asks
  // each node for its settings.
  Result<void> set_up(const StartFailure& start_failure = {});
  // "server settings", once they are known, and a note if faults were aimed at an inferred leader.
  [[nodiscard]] Texts facts() const;
  // One that succeeds on any system that works, about a new key.
  [[nodiscard]] Question first_question() const;
  // A write of a new key, unless the workload has no simple one.
  [[nodiscard]] std::optional<Question> first_write() const;
  [[nodiscard]] Question proposed_question(const std::string& f, Value value, std::string key) const;
  // Whether reads began to work only after such a write.
  [[nodiscard]] bool has_needed_write() const { return has_needed_write_; }
  // The only node that serves writes, as far as the workers have seen. Any thread.
  std::vector<NodeName> inferred_leaders();
  // The first node through which an operation succeeds, within the limit of readiness.
  Result<NodeName> wait_until_served(const StartFailure& start_failure = {}) const;
  // The same for a write, if the workload has a simple one. Many stores serve reads before their first election.
  Result<NodeName> wait_until_writable() const;
  std::unique_ptr<live::Client> open(asio::any_io_executor executor, Process process, const NodeName& node);
  // See Target::open_extra_client().
  std::unique_ptr<live::Client> open_extra(asio::any_io_executor executor, Process process, const NodeName& node);
  [[nodiscard]] std::shared_ptr<Channel> channel(asio::any_io_executor executor, Site site, std::size_t worker) const;
  // For requests that are no operations, which wait for `limit`. `log` names the file of its standard error.
  [[nodiscard]] std::shared_ptr<Channel> probe_channel(asio::any_io_executor executor, Site site,
                                                       const std::string& log, Duration limit) const;
  // The first one that a client has made: the run cannot go on.
  [[nodiscard]] const std::optional<Error>& mistake() const { return mistake_; }
  // With the prefix; it is remembered.
  std::string key(std::string_view name);
  // By `teardown` if the client has `setup`, else by `delete` if it knows that.
  Result<void> remove_keys();
  // Whether remove_keys() has found that the client does not know `delete`.
  [[nodiscard]] bool lacks_delete() const { return lacks_delete_; }
  [[nodiscard]] bool is_refusal(const Answer& answer) const {
    return options_.stops_at_refusal && answer.is_fatal && !answer.is_ok();
  }

 private:
  class Worker;
  // The clients of one worker, the last used at the end. There are several once one was replaced while it hung.
  using Pool = std::vector<std::shared_ptr<Worker>>;
  [[nodiscard]] Site completed(Site site, std::size_t worker, Duration limit) const;
  struct Inquiry {
    std::function<Question()> next;
    std::string what;  // the request, in words
    std::function<void(const Answer&)> on_answer = {};
    StartFailure start_failure = {};
    bool tries_writes = false;
  };
  // What the nodes have answered to an inquiry so far.
  struct Unserved {
    Question question;
    Answer last;
    std::string write;  // the `f` of the writes that were tried
    std::map<NodeName, Answer> answers, write_answers;
    bool has_written = false;
  };
  // Asks the nodes in turn until one answers `ok`.
  Result<NodeName> ask_until_served(const Inquiry& inquiry) const;
  [[nodiscard]] Error why_unserved(const Inquiry& inquiry, const Unserved& unserved) const;
  [[nodiscard]] std::shared_ptr<Channel> unnumbered_channel(asio::any_io_executor executor, Site site,
                                                            std::size_t worker) const;
  Result<void> greet_nodes();
  Result<void> tear_down();
  // By its name, its {index}, or an address or URL that only it has.
  std::optional<NodeName> node_named(const std::string& text);
  [[nodiscard]] std::filesystem::path log_of(std::size_t worker) const;
  [[nodiscard]] std::optional<Error> mistake_in(const Answer& answer, const Question& question,
                                                std::size_t worker) const;
  [[nodiscard]] Error failure(const std::string& what, std::size_t worker, std::string remedy) const;

  const Description& system_;
  ClientsOptions options_;
  const Deadline origin_ = std::chrono::steady_clock::now();
  std::map<std::size_t, std::weak_ptr<Pool>> pools_;
  Deadline last_start_;                         // when a program last began or finished starting, before the run
  std::map<std::size_t, WorkerRoutes> routes_;  // by worker; they outlast its programs
  std::map<NodeName, std::pair<live::Endpoint, std::set<std::string>>> aliases_;  // each while its route leads there
  VisitingWrites visits_{options_.concurrency};
  std::map<Process, std::int64_t> sequences_;  // the last number of each
  std::vector<NodeName> resend_prompts_;       // see prompts_resend_field
  // Requests that no worker has numbered get a process of their own, far above those of the workers.
  mutable std::atomic<Process> last_own_process_{1'000'000'000};
  mutable std::atomic<bool> has_needed_write_{false};
  std::atomic<bool> has_inferred_leader_{false};
  std::mutex servers_mutex_;
  WriteServers servers_{options_.nodes.size()};
  std::optional<Error> mistake_;
  std::set<std::string> keys_;
  // Of first questions to a running cluster, which are asked from one thread. Even a read may write a marker.
  mutable std::set<std::string> unused_keys_;
  std::string settings_;
  bool has_built_ = false, lacks_delete_ = false;
  bool needs_teardown_ = false;  // `setup` was sent, and no login was refused before it could take effect
  bool may_be_set_up_ = false;   // one of its answers was not `fail`
  bool is_refused_ = false;      // during the run; no operation is sent any more
  etcd::Fence fence_;
  Value lease_ttl_;  // as it was last granted
};

// Of the targets of this room.
struct HasClients {
  virtual ~HasClients() = default;
  virtual Clients& clients() = 0;
  // Whether this node has ended with a fatal line in its log.
  virtual bool has_crashed(const NodeName&) { return false; }
};

// A command of the description on this machine, in its folder and the network of the calling thread. Its output.
Result<std::string> run_beside(const Description& system, const Command& command, Duration limit,
                               const std::function<bool()>& is_stopping);

}  // namespace faultline::systems
