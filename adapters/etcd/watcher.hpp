// Watcher: performs the `watch` operations of one process, on a connection of its own. Private to adapters/etcd.
//
// It reads only during an operation. Thread rules: one operation at a time, on the executor's one thread.
#pragma once

#include <faultline/etcd/client.hpp>
#include <faultline/etcd/watch.hpp>

#include "connection.hpp"

namespace faultline::etcd {

class Watcher {
 public:
  // `connection` is the process's own, for logging in.
  Watcher(std::shared_ptr<Connection> connection, std::shared_ptr<const ClientOptions> options)
      : connection_(std::move(connection)), options_(std::move(options)), watches_(options_->codec.key_prefix) {}

  static boost::asio::awaitable<Event> perform(std::shared_ptr<Watcher> self, Event invocation);
  // Breaks the stream, so that the workload opens the next one on the other node. REQUIRES: no operation is in flight.
  void move_to(std::shared_ptr<Connection> connection, std::shared_ptr<const ClientOptions> options);
  void abandon();

 private:
  void end(const Exchange& ended);

  std::shared_ptr<Connection> connection_;
  std::shared_ptr<const ClientOptions> options_;
  std::unique_ptr<http::Stream> stream_;
  WatchStream watches_;
  ClientGate::Ticket ticket_;  // taken when the stream was opened
};

}  // namespace faultline::etcd
