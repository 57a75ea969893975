// EpisodeClients: the reads and writes that episodes send to chosen nodes, as addressed operations. Pure; one thread.
//
// They are of the workload's kind, on keys of their own, and no value is written twice unless a request asks for that.
// That works for values and sets.
// Under any other workload nothing is sent, and a write of the workload's own clients stands in for each awaited one.
#pragma once

#include <faultline/grudge.hpp>
#include <faultline/workload.hpp>
#include <list>
#include <map>
#include <memory>
#include <set>

namespace faultline::composed {

// What has become of some requests. Those that were sent and have none of the other counts are indeterminate.
struct Receipt {
  int sent = 0, waiting = 0, acknowledged = 0;
  int refused = 0;      // by the system
  int undelivered = 0;  // The node could not be reached.
  int timed_out = 0;
  std::map<std::uint64_t, Value> values = {};  // by key, of the reads that succeeded
  std::int64_t written = 0;                    // the number in the value of the last write that was acknowledged

  [[nodiscard]] int arrived() const { return sent - undelivered; }
  [[nodiscard]] int taken() const { return arrived() - refused; }
};

struct ClientRequest {
  // A `swap` expects the value of the last write that was acknowledged, for any key. It is a `put` if the workload has no
  // compare-and-set.
  enum class Kind : std::uint8_t { read, put, append, remove, swap };
  enum class Effort : std::uint8_t {
    if_free,   // it is dropped unless its node has a client to spare, and nothing waits for it
    backlog,   // the same, and counted by unanswered_backlog()
    once,      // it is awaited, whatever its answer
    until_ok,  // it is sent again after any other answer, or after none
  };
  Kind kind = Kind::read;
  std::uint64_t key = 0;
  NodeName node = {};  // empty: the leader, and after failures also the others
  Effort effort = Effort::until_ok;
  std::size_t attempts = 0;
  Instant due = {};
  std::int64_t value_size = 0;  // zero: that of the run
  std::shared_ptr<Receipt> receipt = {};
  bool stays = false;  // see stays_field
  // The answers that the history records as they are. A test of the suite leaves out those that belong to another rule.
  enum class Counts : std::uint8_t {
    any_answer,
    timely_answer,    // After hang_up(), the write is recorded as indeterminate.
    acknowledgement,  // The same, and so is a write that is refused.
    no_answer,        // The write is recorded as indeterminate.
    value,            // A read that finds no value is recorded as failed, and is repeated.
  } counts = Counts::any_answer;
  std::optional<std::size_t> client = {};  // Only this one may send it.
  Duration loses_reply_within = {};        // Not zero: see loses_reply_field.
  bool prompts_resend = false;             // see prompts_resend_field
  std::int64_t repeats = 0;                // Not zero: a `put` writes this Receipt::written again.
};

class EpisodeClients {
 public:
  // `nodes` includes the spare ones. A node has only two clients that are programs, unless start_programs() adds more.
  EpisodeClients(const WorkloadInfo& workload, bool deletes, Nodes nodes, bool are_programs);

  // A key that no recent episode has used.
  std::uint64_t fresh_key();
  void send(ClientRequest request);
  // Nothing that was requested so far is awaited or sent any more.
  void give_up();
  // The writes in flight stay indeterminate whatever their answer is, unless they were sent for any answer.
  void hang_up();
  // The client whose reply was lost sends its write again, to this node.
  void prompt_resend(const NodeName& node);

  // Starts programs by a read each, until so many requests that nothing awaits can wait at the node. Call it again until
  // it returns true: each has then answered, or has been given up. Those beyond the usual two run until stop_programs().
  bool start_programs(const NodeName& node, std::size_t requests);
  void stop_programs();

  // The invocations that are due. A request that has had no answer for `patience` counts as failed.
  // REQUIRES: `reachable` is not empty.
  std::vector<Event> take(Instant now, const NodeName& leader, const Nodes& reachable, Duration patience);
  // The completion as the history is to record it; see ClientRequest::Counts. It never claims more than the answer did.
  [[nodiscard]] Event as_recorded(Event completion);
  // Takes the completions of the workload too.
  void complete(const Event& completion);

  [[nodiscard]] bool is_done() const { return awaited_ == 0; }
  [[nodiscard]] bool has_sent_all() const { return waiting_.empty(); }
  [[nodiscard]] bool needs_workload() const { return !has_operations_ && awaited_ > 0; }
  [[nodiscard]] bool has_operations() const { return has_operations_; }
  [[nodiscard]] bool has_appends() const { return has_strings_ || has_sets_; }
  [[nodiscard]] bool has_swaps() const { return swaps_; }
  [[nodiscard]] bool can_delete() const { return deletes_ && !has_sets_; }
  [[nodiscard]] bool are_programs() const { return are_programs_; }
  // How many more requests that nothing awaits the node can be sent now.
  [[nodiscard]] std::size_t free_clients(const NodeName& node) const;
  [[nodiscard]] std::size_t in_flight(const NodeName& node, ClientRequest::Kind kind) const;
  // The one of the awaited requests with the lowest key, which stays the same until it succeeds.
  [[nodiscard]] std::optional<ClientRequest> lowest_awaited() const;
  // The node of each awaited request; an empty name for one that any node may serve.
  [[nodiscard]] Nodes awaited_nodes() const;
  // Of the last request that has failed and is sent again.
  [[nodiscard]] const std::string& last_error() const { return last_error_; }
  // Whether the node has left an awaited read without any answer, and has served none since.
  [[nodiscard]] bool ignores_reads(const NodeName& node) const { return ignoring_reads_.contains(node); }
  [[nodiscard]] std::uint64_t acknowledged_writes() const { return acknowledged_writes_; }
  // The key of the last small write that was acknowledged.
  [[nodiscard]] std::uint64_t last_written_key() const { return last_written_key_; }
  // The writes of its own that have ended and may have taken effect.
  [[nodiscard]] std::uint64_t ended_writes() const { return ended_writes_; }
  // How many requests of the backlogs so far were sent, and neither acknowledged nor refused.
  [[nodiscard]] std::int64_t unanswered_backlog() const { return unanswered_backlog_; }

 private:
  struct Flight {
    ClientRequest request;
    NodeName node;
    Instant sent;
    std::int64_t value = 0;  // that a write has written
  };

  [[nodiscard]] std::size_t nth_client(const NodeName& node, std::size_t nth) const;
  [[nodiscard]] std::size_t client_count(const NodeName& node) const;
  [[nodiscard]] std::optional<std::size_t> free_client(const NodeName& node, const ClientRequest& request) const;
  [[nodiscard]] std::vector<ClientRequest> awaited() const;
  Event invocation_of(const ClientRequest& request);
  void note_program(std::size_t client, const Flight& flight, const Event& completion);
  void conclude(ClientRequest request, bool is_over, Instant now);

  const bool has_operations_, has_sets_, has_strings_, swaps_, deletes_, are_programs_;
  const Nodes nodes_;
  const std::size_t most_per_node_;
  std::list<ClientRequest> waiting_;
  std::map<std::size_t, Flight> flights_;       // by client, whose number modulo the nodes says where it sends
  std::map<std::size_t, Process> retirements_;  // by client
  std::set<std::size_t> running_;               // the clients whose programs have answered their last request
  bool keeps_further_programs_ = false;
  std::set<NodeName> ignoring_reads_;
  std::string last_error_;
  std::size_t awaited_ = 0;
  std::uint64_t keys_ = 0, acknowledged_writes_ = 0, ended_writes_ = 0, last_written_key_ = 0;
  std::int64_t last_value_ = 0, last_written_value_ = 0, unanswered_backlog_ = 0;
};

}  // namespace faultline::composed
