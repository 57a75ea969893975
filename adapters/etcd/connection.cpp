#include "connection.hpp"

#include <fmt/format.h>

#include "login.hpp"

namespace faultline::etcd {
namespace {

namespace asio = boost::asio;

// How often a process looks whether another one's request for a token was answered.
constexpr Duration token_pause = std::chrono::milliseconds(10);

std::string post(const Request& request, const Gateway& gateway, std::string_view token = {}) {
  // Who names nothing to accept passes for whom the server's own certificate names (etcd 3.4, auth/store.go: AuthInfoFromTLS).
  return fmt::format(
      "POST {} HTTP/1.1\r\nHost: {}\r\nContent-Type: application/json\r\n{}{}{}{}Content-Length: {}\r\n\r\n{}",
      request.path, http::host_header(gateway), gateway.tls ? "Accept: */*\r\n" : "",
      token.empty() ? "" : "Authorization: ", token, token.empty() ? "" : "\r\n", request.body.size(), request.body);
}

}  // namespace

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
      if (self->is_abandoned() || std::chrono::steady_clock::now() > deadline)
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

Result<Reply> call(const Gateway& gateway, const Request& request, Duration limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  return http::reply_of(gateway, http::run_blocking([&](asio::any_io_executor executor) {
                          return Connection::ask(
                              std::make_shared<Connection>(std::move(executor), gateway, http::longest_single_reply),
                              request, deadline);
                        }));
}

}  // namespace faultline::etcd
