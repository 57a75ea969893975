#include "connection.hpp"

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
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

#include <cerrno>
#include <optional>
#include <utility>

#include <faultline/text.hpp>

#include "look_up.hpp"
#include "tls.hpp"

namespace faultline::http {
namespace {

namespace asio = boost::asio;
namespace beast = boost::beast;
using asio::ip::tcp;
constexpr auto as_tuple = asio::as_tuple(asio::use_awaitable);
constexpr std::uint32_t header_bytes_max = 64U << 10U;

const std::string& host_of(const Server& server) { return server.host.empty() ? server.endpoint.host : server.host; }

// HTTP/2 begins with a frame of settings, whoever asks.
bool is_http2(std::string_view bytes) {
  return bytes.size() >= 9 && bytes.substr(0, 2) == std::string_view("\0\0", 2) && bytes[3] == 4 && bytes[4] == 0;
}

std::string explain(boost::system::error_code error, const char* phase, std::size_t reply_bytes_max) {
  if (error == beast::error::timeout) return fmt::format("timeout while {}", phase);
  if (error == beast::http::error::end_of_stream || error == asio::error::eof ||
      error == asio::ssl::error::stream_truncated)
    return "the server closed the connection before its reply";
  if (error == beast::http::error::partial_message)
    return "the server closed the connection in the middle of its reply";
  if (error == beast::http::error::body_limit) return fmt::format("reply larger than {} bytes", reply_bytes_max);
  return fmt::format("{}: {}", phase, error.message());
}

std::string text_of(beast::string_view view) { return {view.data(), view.size()}; }

// A probe every second; the peer counts as lost after a minute without an answer, or at once if it has forgotten the connection.
void probe_when_idle(tcp::socket& socket) {
  const int one = 1, probes = 60;
  ::setsockopt(socket.native_handle(), SOL_SOCKET, SO_KEEPALIVE, &one, sizeof one);
  for (const int option : {TCP_KEEPIDLE, TCP_KEEPINTVL})
    ::setsockopt(socket.native_handle(), IPPROTO_TCP, option, &one, sizeof one);
  ::setsockopt(socket.native_handle(), IPPROTO_TCP, TCP_KEEPCNT, &probes, sizeof probes);
}

}  // namespace

Connection::Connection(asio::any_io_executor executor, Server server, std::size_t reply_bytes_max, LocalEnd from)
    : server_(std::move(server)),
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

bool Connection::is_closed_by_peer() {
  pollfd state{.fd = stream_.socket().native_handle(), .events = POLLRDHUP, .revents = 0};
  return !open_ || ::poll(&state, 1, 0) != 0;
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
  if (!about_tls.message.empty()) {
    return {.end = end,
            .error = about_tls.message,
            .remedy = about_tls.remedy,
            .is_about_certificates = tls_->is_about_certificates(error)};
  }
  if (speaks_grpc)
    return {.end = end, .error = "this port speaks only gRPC", .remedy = std::string(server_.grpc_remedy)};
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
  if (tls_) return beast::http::async_read(tls_->stream(), buffer_, parser, as_tuple);
  return beast::http::async_read(stream_, buffer_, parser, as_tuple);
}

Connection::Step Connection::connect(std::shared_ptr<Connection> self, std::chrono::steady_clock::time_point deadline) {
  using End = Exchange::End;
  if (self->abandoned_) co_return self->failed(End::not_sent, "connecting", {});
  const auto address = co_await look_up(self->server_.endpoint, deadline);
  if (!address)
    co_return Exchange{.end = End::not_sent, .error = address.error().message, .remedy = address.error().remedy};
  self->tls_.reset();
  self->stream_.expires_at(deadline);
  if ((!self->from_.address.empty() || self->from_.ports) && !bind_to(self->stream_.socket(), self->from_))
    co_return self->failed(End::not_sent, "binding", asio::error::address_in_use);
  const auto [error] = co_await self->stream_.async_connect(address.value(), as_tuple);
  if (error) co_return self->failed(End::not_sent, "connecting", error);
  if (self->abandoned_) co_return self->failed(End::not_sent, "connecting", {});
  boost::system::error_code ignored;  // Only slower without it.
  self->stream_.socket().set_option(tcp::no_delay(true), ignored);
  if (self->server_.probes_idle_connections) probe_when_idle(self->stream_.socket());
  if (self->server_.tls) {
    self->tls_ = std::make_unique<TlsStream>(self->stream_, *self->server_.tls, host_of(self->server_),
                                             self->server_.speaks_http2);
    const auto [refused] = co_await self->tls_->stream().async_handshake(asio::ssl::stream_base::client, as_tuple);
    if (refused || self->abandoned_) co_return self->failed(End::not_sent, "agreeing on TLS", refused);
  }
  self->open_ = true;
  co_return std::nullopt;
}

Connection::Step Connection::write(std::shared_ptr<Connection> self, std::string bytes,
                                   std::chrono::steady_clock::time_point deadline) {
  self->stream_.expires_at(deadline);
  const auto [error, written] = co_await self->send(bytes);
  if (!error) co_return std::nullopt;
  // Of what TLS counts as not written a part may have left, and over HTTP/2 the request may have gone before.
  const bool is_unsent = written == 0 && !self->tls_ && !self->server_.speaks_http2;
  co_return self->failed(is_unsent ? Exchange::End::not_sent : Exchange::End::lost, "sending", error);
}

Connection::Step Connection::read_some(std::shared_ptr<Connection> self, std::string& bytes,
                                       std::chrono::steady_clock::time_point until) {
  if (!self->abandoned_ && !std::exchange(self->is_reading_, true)) {
    self->piece_.resize(std::size_t{64} << 10U);
    self->stream_.expires_never();
    const auto arrived = [self](boost::system::error_code error, std::size_t size) {
      self->piece_read_.emplace(error, size);
      self->timer_.cancel();
    };
    self->tls_ ? self->tls_->stream().async_read_some(asio::buffer(self->piece_), arrived)
               : self->stream_.async_read_some(asio::buffer(self->piece_), arrived);
  }
  if (!self->piece_read_) co_await rest(self, until - std::chrono::steady_clock::now());
  if (self->abandoned_) co_return self->failed(Exchange::End::lost, "waiting for the reply", {});
  const auto read = std::exchange(self->piece_read_, std::nullopt);
  if (!read) co_return std::nullopt;
  self->is_reading_ = false;
  if (read->first) co_return self->failed(Exchange::End::lost, "waiting for the reply", read->first);
  bytes.append(self->piece_, 0, read->second);
  co_return std::nullopt;
}

asio::awaitable<Exchange> Connection::exchange(std::shared_ptr<Connection> self, std::string message,
                                               std::chrono::steady_clock::time_point deadline) {
  using End = Exchange::End;
  if (self->abandoned_) co_return self->failed(End::not_sent, "connecting", {});
  if (self->open_ && self->is_spoilt()) self->close();
  if (!self->open_) {
    if (auto failure = co_await connect(self, deadline)) co_return std::move(*failure);
  }
  const bool is_head = message.starts_with("HEAD ");
  if (auto failure = co_await write(self, std::move(message), deadline)) co_return std::move(*failure);

  std::optional<Parser> parser;
  // Replies 1xx come before the real one; the deadline bounds their number.
  do {
    parser.emplace().body_limit(self->reply_bytes_max_);
    parser->header_limit(header_bytes_max);
    parser->skip(is_head);
    self->stream_.expires_at(deadline);
    const auto [read_error, read] = co_await self->receive(*parser);
    if (read_error) co_return self->failed(End::lost, "waiting for the reply", read_error);
  } while (parser->get().result_int() / 100 == 1);
  self->stream_.expires_never();
  const bool reusable = parser->keep_alive(), may_be_cut = parser->need_eof();
  auto response = parser->release();
  Exchange done = self->replied(
      {response.result_int(), text_of(response[beast::http::field::content_type]), std::move(response.body())},
      reusable);
  done.location = text_of(response[beast::http::field::location]);
  done.may_be_cut = may_be_cut;
  co_return done;
}

std::string host_header(const Server& server) {
  const std::string& host = host_of(server);
  const bool is_v6 = host.find(':') != std::string::npos;
  return fmt::format("{}{}{}:{}", is_v6 ? "[" : "", host, is_v6 ? "]" : "", server.endpoint.port);
}

std::string get(std::string_view path, const Server& server) {
  return fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\n\r\n", path, host_header(server));
}

Exchange run_blocking(const std::function<asio::awaitable<Exchange>(asio::any_io_executor)>& start) {
  asio::io_context loop(1);
  std::optional<Exchange> exchange;
  asio::co_spawn(loop, start(loop.get_executor()),
                 [&exchange](const std::exception_ptr&, Exchange done) { exchange = std::move(done); });
  loop.run();
  FL_ASSERT(exchange.has_value());
  return std::move(*exchange);
}

Exchange exchange_once(const Server& server, std::string message, Duration limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  return run_blocking([&](asio::any_io_executor executor) {
    return Connection::exchange(std::make_shared<Connection>(std::move(executor), server, longest_single_reply),
                                std::move(message), deadline);
  });
}

Result<Reply> reply_of(const Server& server, Exchange exchange) {
  if (exchange.end == Exchange::End::replied) return std::move(exchange.reply);
  return Error::environment(fmt::format("{}: {}", server.endpoint.to_string(), exchange.error), exchange.remedy);
}

Result<Reply> call(const Server& server, std::string message, Duration limit) {
  return reply_of(server, exchange_once(server, std::move(message), limit));
}

}  // namespace faultline::http
