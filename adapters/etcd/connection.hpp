// An HTTP connection to etcd's JSON gateway, as the gateway's user if there is one. Private to adapters/etcd.
//
// A request that was refused unread, because its user's token is no longer taken, is sent once more with the next one.
// Thread rules: see http::Connection.
#pragma once

#include <faultline/etcd/access.hpp>
#include <faultline/etcd/codec.hpp>

#include "adapters/http/connection.hpp"

namespace faultline::etcd {

using http::call;
using http::Exchange;
using http::get;
using http::LocalEnd;

class Connection : public http::Connection {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  Connection(boost::asio::any_io_executor executor, const Gateway& gateway, std::size_t reply_bytes_max,
             LocalEnd from = {})
      : http::Connection(std::move(executor), gateway, reply_bytes_max, std::move(from)), gateway_(gateway) {}

  static boost::asio::awaitable<Exchange> ask(std::shared_ptr<Connection> self, const Request& request,
                                              Deadline deadline);

 private:
  static boost::asio::awaitable<Exchange> ask_as_user(std::shared_ptr<Connection> self, Request request,
                                                      Deadline deadline);
  // Gets another token than this one; else says why there is none.
  static boost::asio::awaitable<std::optional<Exchange>> next_token(std::shared_ptr<Connection> self, int after,
                                                                    Deadline deadline);

  Gateway gateway_;
};

// One exchange on a connection of its own, blocking the calling thread for at most `limit`.
Result<Reply> call(const Gateway& gateway, const Request& request, Duration limit);

}  // namespace faultline::etcd
