// A connection to one etcd node, by gRPC or its JSON gateway, as the Gateway's user if there is one. Private to adapters/etcd.
//
// A request that was refused unread, because its user's token is no longer taken, is sent once more with the next one.
// Thread rules: see http::Connection.
#pragma once

#include <faultline/etcd/access.hpp>
#include <faultline/etcd/codec.hpp>

#include "adapters/live/http/grpc.hpp"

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
      : http::Connection(executor, gateway, reply_bytes_max, from),
        gateway_(gateway),
        executor_(std::move(executor)),
        from_(std::move(from)),
        channel_(gateway.is_grpc() ? http::make_grpc_channel(executor_, gateway, reply_bytes_max, from_) : nullptr) {}

  static boost::asio::awaitable<Exchange> ask(std::shared_ptr<Connection> self, const Request& request,
                                              Deadline deadline);
  // A streaming call on a connection of its own, with the token that is valid now. Nothing is sent before it advances.
  [[nodiscard]] std::unique_ptr<http::Stream> open_stream(std::string_view path,
                                                          const std::vector<std::string>& requests) const;
  void abandon() override;
  // Closes an idle gRPC connection, for which a stopping member would wait. The next request opens another.
  void hang_up() {
    if (channel_) channel_->hang_up();
  }
  [[nodiscard]] bool is_grpc() const { return channel_ != nullptr; }
  // Returns false once the node has another address, scheme or protocol.
  [[nodiscard]] bool leads_to(const Gateway& gateway) const {
    return gateway.endpoint == gateway_.endpoint && gateway.tls == gateway_.tls && gateway.is_grpc() == is_grpc();
  }
  // Raises ProtocolChoice's suspicion if the JSON gateway may be why this exchange has failed.
  void note_outcome(const Exchange& exchange) const;

 private:
  static boost::asio::awaitable<Exchange> send(std::shared_ptr<Connection> self, const Request& request,
                                               const std::string& token, Deadline deadline);
  static boost::asio::awaitable<Exchange> ask_as_user(std::shared_ptr<Connection> self, std::shared_ptr<Login> login,
                                                      Request request, Deadline deadline);
  // Gets another token than this one; else says why there is none.
  static boost::asio::awaitable<std::optional<Exchange>> next_token(std::shared_ptr<Connection> self,
                                                                    std::shared_ptr<Login> login, int after,
                                                                    Deadline deadline);

  Gateway gateway_;
  boost::asio::any_io_executor executor_;
  LocalEnd from_;
  std::shared_ptr<http::GrpcChannel> channel_;  // null: JSON
};

// The gateway is a gRPC client of its own server. Returns whether it, or a proxy, says that it cannot reach that server.
bool is_relay_error(const Exchange& exchange);
// Returns whether etcd's API has answered, even if with an error.
bool is_answer_of_etcd(const Exchange& exchange);

// One blocking exchange on a connection of its own, in the gateway's current protocol.
Exchange ask_once(const Gateway& gateway, const Request& request, Connection::Deadline deadline);
// One exchange on a connection of its own, blocking the calling thread for at most `limit`. While the protocol is not
// settled, a request that only reads is tried in both.
Result<Reply> call(const Gateway& gateway, const Request& request, Duration limit);

}  // namespace faultline::etcd
