// Channel: one client of a described system, a program or a connection for HTTP requests or lines, for one node.
//
// It lives on one executor and must not outlive the thread that runs it, whose end kills the program. One question at a time, whose asker
// keeps the channel; every wait has the deadline; nothing is tried twice.
#pragma once

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/as_tuple.hpp>
#include <boost/asio/awaitable.hpp>
#include <boost/asio/use_awaitable.hpp>

#include "adapters/live/http/server.hpp"

#include "protocol.hpp"

namespace faultline::systems {

namespace asio = boost::asio;
using Deadline = std::chrono::steady_clock::time_point;
inline constexpr auto awaited = asio::as_tuple(asio::use_awaitable);

// A node as one worker reaches it.
struct Site {
  Texts values;  // of the placeholders
  live::ClientRoute route;
  std::string host;                      // as its URL names it; empty: by its address
  std::shared_ptr<const http::Tls> tls;  // null: none
  std::string node = {};                 // its name; only FindSite sets it
  Texts environment = {};                // further variables of a client program
};
// The node that an HTTP redirection names ("host:port"), if it is one of the cluster.
using FindSite = std::function<std::optional<Site>(std::string_view authority)>;

struct Channel {
  virtual ~Channel() = default;
  virtual asio::awaitable<Answer> ask(Question question, Deadline deadline) = 0;
};

// The description outlives both. A program is started by the first question, and by the next one after it has ended.
std::shared_ptr<Channel> program_channel(asio::any_io_executor executor, const Description& system, Site site,
                                         std::filesystem::path log);
std::shared_ptr<Channel> http_channel(asio::any_io_executor executor, const Description& system, Site site,
                                      FindSite find);
std::shared_ptr<Channel> lines_channel(asio::any_io_executor executor, const Description& system, Site site);

}  // namespace faultline::systems
