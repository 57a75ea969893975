// Router carries the messages of Maelstrom's protocol between nodes, services and clients, in a thread of its own.
//
// A line of a node passes the gate if that is engaged, then its link, and then reaches the stdin of its destination. Messages
// from and to clients take no time, since a delay there would hide anomalies. The router greets each daemon that starts with
// `init`, and then `topology` if there is one. Thread rules: any thread may call it.
#pragma once

#include <faultline/run_remarks.hpp>

#include <mutex>
#include <thread>

#include "adapters/live/gate/gate.hpp"
#include "adapters/live/message_log.hpp"
#include "envelope.hpp"
#include "links.hpp"
#include "pipes.hpp"
#include "services.hpp"

namespace faultline::maelstrom {

struct RouterOptions {
  Nodes nodes;
  std::filesystem::path run_directory;
  std::uint64_t seed = 0;
  Latency latency = {};
  Value topology = {};  // null: nodes are not told one
  std::shared_ptr<live::MessageReader> reader = {};
};

class Router {
 public:
  // It is called with the router's lock held, and must return at once.
  using OnReply = std::function<void(std::string line)>;
  struct Request {
    NodeName node;
    std::size_t worker = SIZE_MAX;
    std::int64_t message_id = 1;
    OnReply on_reply;
  };

  explicit Router(RouterOptions options);
  ~Router() { stop(); }

  // These serve the Network.
  Result<void> start();
  void stop();
  Result<live::DaemonStreams> open_streams(const NodeName& node);
  void daemon_started(const NodeName& node);
  void with_links(const std::function<void(Links&)>& use);
  [[nodiscard]] live::NetworkCounters counters() const;
  live::Gate& gate() { return gate_; }

  // These serve the clients. A request replaces the client's last one. ask() returns false if the node is down or starting.
  std::string new_client();
  bool ask(const std::string& client, const Value& body, Request request);
  void forget_request(const std::string& client);
  void count_operation() { ++operations_; }
  void report(Error problem);
  void warn(std::string warning);

  // These serve the Target.
  [[nodiscard]] Result<void> readiness(std::size_t node) const;
  // Returns the first way in which a node broke the protocol, or exceeded a limit.
  [[nodiscard]] std::optional<Error> problem() const;
  [[nodiscard]] RunRemarks remarks() const;

 private:
  // In a storm of messages the router's thread would take a plain mutex again before any waiting thread had woken up.
  class FairMutex {
   public:
    void lock() {
      const std::lock_guard is_next(queue_);
      held_.lock();
    }
    void unlock() { held_.unlock(); }

   private:
    std::mutex queue_, held_;
  };
  struct Node {
    std::string awaited = "init";  // the greeting that it has to answer; empty once it is ready
    std::int64_t lines = 0;
    // Programs rely on having handled their greetings before a peer's first message, so those wait until the node is ready,
    // or itself turns to a peer.
    bool hears_peers = false;
    std::vector<Message> early = {};
  };
  // Since when some node's output has filled its pipe in every round, and how many messages were routed before that.
  struct Backlog {
    Instant since;
    std::int64_t earlier_messages = 0;
  };
  struct Gated {
    Message message;
    bool is_reply = false;
  };

  void run(const std::stop_token& stop);
  void submit(Gated gated);
  // The caller of these holds the lock.
  Result<void> route(std::size_t node, std::string& line, Instant now);
  void reject(std::size_t node, const std::string& line, const Error& why);
  void check_backlog(const std::vector<std::size_t>& writers, Instant now);
  void answer_client(Message message, std::int64_t in_reply_to);
  void serve(const Message& message, Instant now);
  void deliver(Message message, Instant now);
  Message make_message(const std::string& from, const std::string& to, const Value& body, Value::Entry id);
  std::string greeting(std::size_t node, const Value& body);
  void greeted(std::size_t node, const std::string& reply);
  void admit_peers(std::size_t node);
  void record(const Message& message, Instant ended);

  const RouterOptions options_;
  std::map<NodeName, std::size_t> indices_;
  live::Gate gate_;
  std::atomic<std::int64_t> operations_ = 0, clients_ = 0;
  mutable FairMutex mutex_;  // guards the rest
  std::vector<Node> nodes_;
  Pipes pipes_;
  Links links_;
  Services services_;
  EnvelopeReader reader_;
  live::MessageLog log_;
  std::map<std::string, Request> requests_;  // by client
  std::vector<Gated> gated_;                 // to be submitted once the lock is released
  std::int64_t last_id_ = 0, client_messages_ = 0, server_messages_ = 0, overflows_ = 0;
  bool have_peers_talked_ = false;
  std::int64_t independent_replies_ = 0;  // that were given during a partition, before that
  std::optional<Backlog> backlog_;
  std::optional<Error> problem_;
  std::string warning_;
  std::jthread thread_;
};

}  // namespace faultline::maelstrom
