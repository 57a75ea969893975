// ProbeClients: client programs that keep running for probes, which come from many short-lived threads.
//
// A program dies with the thread that started it, so these live in a thread of their own. That thread is started by the
// first request and inherits its network. ask() may be called from any thread in the client network, by several at once.
#pragma once

#include <boost/asio/executor_work_guard.hpp>

#include <mutex>
#include <thread>

#include "clients.hpp"

namespace faultline::systems {

class ProbeClients {
 public:
  // `clients` outlives it.
  explicit ProbeClients(const Clients& clients) : clients_(clients) {}
  ~ProbeClients() { stop(); }
  ProbeClients(const ProbeClients&) = delete;
  ProbeClients& operator=(const ProbeClients&) = delete;

  Answer ask(const Site& site, Question question, Duration limit);
  // Ends the programs; later requests get no answer. REQUIRES: the run is stopping, or no request is in flight.
  void stop();

 private:
  asio::awaitable<Answer> ask_in_loop(Site site, Question question, Duration limit);

  const Clients& clients_;
  asio::io_context loop_{1};
  asio::executor_work_guard<asio::io_context::executor_type> work_{loop_.get_executor()};
  std::multimap<std::string, std::shared_ptr<Channel>> idle_;  // by address; used by the loop alone
  std::mutex mutex_;                                           // guards the next two
  bool is_stopped_ = false;
  std::jthread thread_;
};

}  // namespace faultline::systems
