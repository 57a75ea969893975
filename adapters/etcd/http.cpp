#include "http.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ssl/error.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/http/read.hpp>

#include <fmt/format.h>

#include <netinet/in.h>
#include <sys/socket.h>

#include <cerrno>
#include <optional>
#include <utility>

#include <faultline/text.hpp>

#include "login.hpp"
#include "tls.hpp"

namespace faultline::etcd {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
namespace http = boost::beast::http;
using asio::ip::tcp;
constexpr auto as_tuple = asio::as_tuple(asio::use_awaitable);
constexpr std::uint32_t header_bytes_max = 64U << 10U;
// How often a process looks whether another one's question for a token was answered.
constexpr Duration token_pause = std::chrono::milliseconds(10);

const std::string& host_of(const Gateway& gateway) {
  return gateway.host.empty() ? gateway.endpoint.host : gateway.host;
}

// HTTP/2 begins with a frame of settings, whoever asks.
bool is_http2(std::string_view bytes) {
  return bytes.size() >= 9 && bytes.substr(0, 2) == std::string_view("\0\0", 2) && bytes[3] == 4 && bytes[4] == 0;
}

std::string explain(boost::system::error_code error, const char* phase, std::size_t reply_bytes_max) {
  if (error == beast::error::timeout) return fmt::format("timeout while {}", phase);
  if (error == http::error::end_of_stream || error == asio::ssl::error::stream_truncated)
    return "the server closed the connection before its reply";
  if (error == http::error::partial_message) return "the server closed the connection within its reply";
  if (error == http::error::body_limit) return fmt::format("reply larger than {} bytes", reply_bytes_max);
  return fmt::format("{}: {}", phase, error.message());
}

std::string text_of(beast::string_view view) { return {view.data(), view.size()}; }

}  // namespace

Connection::Connection(asio::any_io_executor executor, Gateway gateway, std::size_t reply_bytes_max, LocalEnd from)
    : gateway_(std::move(gateway)),
      reply_bytes_max_(reply_bytes_max),
      from_(std::move(from)),
      stream_(executor),
      timer_(std::move(executor)) {}

Connection::~Connection() = default;

bool Connection::is_spoilt() {
  if (tls_ && tls_->holds_bytes()) return true;
  char byte = 0;
  const auto n = ::recv(stream_.socket().native_handle(), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  return n >= 0 || errno != EAGAIN;
}

bool bind_to(tcp::socket& socket, const LocalEnd& end) {
  boost::system::error_code error;
  socket.close(error);
  const auto local = asio::ip::make_address(end.address.empty() ? "0.0.0.0" : end.address, error);
  if (!error) socket.open(tcp::v4(), error);
  if (!error && end.ports) {
    for (std::size_t i = 0; i < end.ports->size(); ++i) {
      socket.bind(tcp::endpoint(local, end.ports->next()), error);
      if (error != asio::error::address_in_use) break;
    }
    return !error;
  }
  // Which port is left to connect(), where only the pair of both ends must be free.
  const int on = 1;
  if (!error) ::setsockopt(socket.native_handle(), IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, &on, sizeof on);
  if (!error) socket.bind(tcp::endpoint(local, 0), error);
  return !error;
}

void Connection::close() {
  stream_.close();
  buffer_.clear();
  open_ = false;
}

void Connection::abandon() {
  abandoned_ = true;
  close();
  timer_.cancel();
}

Exchange Connection::failed(Exchange::End end, const char* phase, boost::system::error_code error) {
  const bool speaks_grpc =
      is_http2({static_cast<const char*>(buffer_.data().data()), std::min(buffer_.size(), std::size_t{9})});
  const Error about_tls = tls_ ? tls_->explain(error) : Error{};
  close();
  if (abandoned_) return {.end = end, .error = "abandoned"};
  if (!about_tls.message.empty()) return {.end = end, .error = about_tls.message, .remedy = about_tls.remedy};
  if (speaks_grpc)
    return {.end = end,
            .error = "this port speaks only gRPC",
            .remedy = "name the URLs of etcd's --listen-client-http-urls in --endpoints: there is its JSON gateway"};
  return {.end = end, .error = explain(error, phase, reply_bytes_max_)};
}

Exchange Connection::replied(Reply reply, bool reusable) {
  if (!reusable || buffer_.size() != 0) close();
  return {.end = Exchange::End::replied, .reply = std::move(reply)};
}

asio::awaitable<void> Connection::rest(std::shared_ptr<Connection> self, Duration pause) {
  if (self->abandoned_) co_return;
  self->timer_.expires_after(pause);
  (void)co_await self->timer_.async_wait(as_tuple);
}

// No coroutine of their own: they only choose.
Connection::Transfer Connection::send(const std::string& message) {
  if (tls_) return asio::async_write(tls_->stream(), asio::buffer(message), as_tuple);
  return asio::async_write(stream_, asio::buffer(message), as_tuple);
}

Connection::Transfer Connection::receive(Parser& parser) {
  if (tls_) return http::async_read(tls_->stream(), buffer_, parser, as_tuple);
  return http::async_read(stream_, buffer_, parser, as_tuple);
}

asio::awaitable<Exchange> Connection::exchange(std::shared_ptr<Connection> self, std::string message,
                                               std::chrono::steady_clock::time_point deadline) {
  using End = Exchange::End;
  if (self->abandoned_) co_return self->failed(End::not_sent, "connecting", {});
  if (self->open_ && self->is_spoilt()) self->close();
  if (!self->open_) {
    boost::system::error_code bad_address;
    const auto address = asio::ip::make_address(self->gateway_.endpoint.host, bad_address);
    if (bad_address) co_return self->failed(End::not_sent, "connecting", bad_address);
    self->tls_.reset();
    self->stream_.expires_at(deadline);
    if ((!self->from_.address.empty() || self->from_.ports) && !bind_to(self->stream_.socket(), self->from_))
      co_return self->failed(End::not_sent, "binding", asio::error::address_in_use);
    const auto [error] =
        co_await self->stream_.async_connect(tcp::endpoint(address, self->gateway_.endpoint.port), as_tuple);
    if (error) co_return self->failed(End::not_sent, "connecting", error);
    if (self->abandoned_) co_return self->failed(End::not_sent, "connecting", {});
    boost::system::error_code ignored;  // Only slower without it.
    self->stream_.socket().set_option(tcp::no_delay(true), ignored);
    if (self->gateway_.tls) {
      self->tls_ = std::make_unique<TlsStream>(self->stream_, *self->gateway_.tls, host_of(self->gateway_));
      const auto [refused] = co_await self->tls_->stream().async_handshake(asio::ssl::stream_base::client, as_tuple);
      if (refused || self->abandoned_) co_return self->failed(End::not_sent, "agreeing on TLS", refused);
    }
    self->open_ = true;
  }

  self->stream_.expires_at(deadline);
  const auto [write_error, written] = co_await self->send(message);
  // Of what TLS counts as not written a part may have left.
  const bool is_unsent = written == 0 && !self->tls_;
  if (write_error) co_return self->failed(is_unsent ? End::not_sent : End::lost, "sending", write_error);

  Parser parser;
  parser.body_limit(self->reply_bytes_max_);
  parser.header_limit(header_bytes_max);
  self->stream_.expires_at(deadline);
  const auto [read_error, read] = co_await self->receive(parser);
  if (read_error) co_return self->failed(End::lost, "waiting for the reply", read_error);
  self->stream_.expires_never();
  const bool reusable = parser.keep_alive();
  auto response = parser.release();
  Exchange done = self->replied(
      {response.result_int(), text_of(response[http::field::content_type]), std::move(response.body())}, reusable);
  done.location = text_of(response[http::field::location]);
  co_return done;
}

asio::awaitable<Exchange> Connection::ask(std::shared_ptr<Connection> self, const Request& request, Deadline deadline) {
  if (self->gateway_.login) return ask_as_user(std::move(self), request, deadline);
  std::string message = post(request, self->gateway_);
  return exchange(std::move(self), std::move(message), deadline);
}

asio::awaitable<std::optional<Exchange>> Connection::next_token(std::shared_ptr<Connection> self, int after,
                                                                Deadline deadline) {
  using End = Exchange::End;
  Login& login = *self->gateway_.login;
  while (login.token().number == after) {
    auto turn = login.turn();
    if (!turn) {
      if (self->abandoned_ || std::chrono::steady_clock::now() > deadline)
        co_return Exchange{.end = End::not_sent, .reply = {}, .error = "timeout while logging in"};
      co_await rest(self, token_pause);
      continue;
    }
    if (login.token().number != after) break;
    Exchange exchange = co_await Connection::exchange(self, post(login.request(), self->gateway_), deadline);
    if (exchange.end != End::replied) {
      exchange.end = End::not_sent;  // nothing of what it is for
      co_return exchange;
    }
    auto token = parse_token(exchange.reply);
    if (!token)
      co_return Exchange{
          .end = End::not_sent, .reply = {}, .error = token.error().message, .remedy = token.error().remedy};
    turn->got(std::move(token).value());
  }
  co_return std::nullopt;
}

asio::awaitable<Exchange> Connection::ask_as_user(std::shared_ptr<Connection> self, Request request,
                                                  Deadline deadline) {
  Login& login = *self->gateway_.login;
  if (login.token().number == 0) {
    if (auto refused = co_await next_token(self, 0, deadline)) co_return std::move(*refused);
  }
  const Login::Token token = login.token();
  Exchange exchange = co_await Connection::exchange(self, post(request, self->gateway_, token.text), deadline);
  if (exchange.end != Exchange::End::replied || !wants_token(exchange.reply)) co_return exchange;
  if (auto refused = co_await next_token(self, token.number, deadline)) co_return std::move(*refused);
  co_return co_await Connection::exchange(self, post(request, self->gateway_, login.token().text), deadline);
}

std::string host_header(const Gateway& gateway) {
  const std::string& host = host_of(gateway);
  const bool is_v6 = host.find(':') != std::string::npos;
  return fmt::format("{}{}{}:{}", is_v6 ? "[" : "", host, is_v6 ? "]" : "", gateway.endpoint.port);
}

std::string post(const Request& request, const Gateway& gateway, std::string_view token) {
  // Who names nothing to accept passes for whom the server's own certificate names (etcd 3.4, auth/store.go: AuthInfoFromTLS).
  return fmt::format(
      "POST {} HTTP/1.1\r\nHost: {}\r\nContent-Type: application/json\r\n{}{}{}{}Content-Length: {}\r\n\r\n{}",
      request.path, host_header(gateway), gateway.tls ? "Accept: */*\r\n" : "",
      token.empty() ? "" : "Authorization: ", token, token.empty() ? "" : "\r\n", request.body.size(), request.body);
}

std::string get(std::string_view path, const Gateway& gateway) {
  return fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\n\r\n", path, host_header(gateway));
}

namespace {

// `start`: the exchange on this connection.
template <class Start>
Result<Reply> run_alone(const Gateway& gateway, const Start& start) {
  asio::io_context loop(1);
  const auto connection = std::make_shared<Connection>(loop.get_executor(), gateway, std::size_t{8} << 20U);
  std::optional<Exchange> exchange;
  asio::co_spawn(loop, start(connection),
                 [&exchange](const std::exception_ptr&, Exchange done) { exchange = std::move(done); });
  loop.run();
  FL_ASSERT(exchange.has_value());
  if (exchange->end == Exchange::End::replied) return std::move(exchange->reply);
  return Error::environment(fmt::format("{}: {}", gateway.endpoint.to_string(), exchange->error), exchange->remedy);
}

}  // namespace

Result<Reply> call(const Gateway& gateway, const Request& request, Duration limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  return run_alone(gateway, [&](const auto& connection) { return Connection::ask(connection, request, deadline); });
}

Result<Reply> call(const Gateway& gateway, std::string message, Duration limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  return run_alone(
      gateway, [&](const auto& connection) { return Connection::exchange(connection, std::move(message), deadline); });
}

}  // namespace faultline::etcd
