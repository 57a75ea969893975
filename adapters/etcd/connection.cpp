#include "connection.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "codec/reply.hpp"
#include "grpc/call.hpp"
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

bool is_for_administrators(const Request& request) {
  const std::string& path = request.path;
  return path.starts_with("/v3/maintenance/") || path.starts_with("/v3/cluster/") || path.starts_with("/v3/auth/") ||
         path == "/v3/kv/compaction";
}

}  // namespace

Exchange ask_once(const Gateway& gateway, const Request& request, Connection::Deadline deadline) {
  return http::run_blocking([&](asio::any_io_executor executor) {
    return Connection::ask(std::make_shared<Connection>(std::move(executor), gateway, http::longest_single_reply),
                           request, deadline);
  });
}

bool is_relay_error(const Exchange& exchange) {
  constexpr std::int64_t unavailable = 14;
  const auto error = exchange.end == Exchange::End::replied ? error_in(exchange.reply) : std::nullopt;
  return error && error->code == unavailable && !error->message.starts_with("etcdserver: ");
}

bool is_answer_of_etcd(const Exchange& exchange) {
  if (is_relay_error(exchange)) return false;
  const auto object = exchange.end == Exchange::End::replied ? parse_object(exchange.reply.body) : std::nullopt;
  const auto error = object ? parse_error(object->root()) : std::nullopt;
  return error ? fate_of(*error) != Fate::not_this_api : object && exchange.reply.status == 200;
}

void Connection::note_outcome(const Exchange& exchange) const {
  const bool has_succeeded = exchange.end == Exchange::End::replied && exchange.reply.status == 200;
  if (has_succeeded || is_grpc() || !gateway_.protocol) return;
  if (!is_answer_of_etcd(exchange)) gateway_.protocol->suspect_gateway();
}

void Connection::abandon() {
  http::Connection::abandon();
  if (channel_) channel_->abandon();
}

asio::awaitable<Exchange> Connection::send(std::shared_ptr<Connection> self, const Request& request,
                                           const std::string& token, Deadline deadline) {
  if (self->channel_) return grpc::ask(self->channel_, request, token, deadline);
  std::string message = post(request, self->gateway_, token);
  return exchange(std::move(self), std::move(message), deadline);
}

std::unique_ptr<http::Stream> Connection::open_stream(std::string_view path,
                                                      const std::vector<std::string>& requests) const {
  constexpr std::size_t longest_message = std::size_t{48} << 20U;
  const std::string token = gateway_.login ? gateway_.login->token().text : "";
  http::Server server = gateway_;
  server.probes_idle_connections = true;
  if (!channel_) {
    const Request request{std::string(path), fmt::format("{}", fmt::join(requests, "\n"))};
    return http::make_chunked_stream(std::make_shared<http::Connection>(executor_, server, longest_message, from_),
                                     post(request, gateway_, token));
  }
  auto stream = grpc::open_stream(http::make_grpc_channel(executor_, server, longest_message, from_), path, token);
  for (const std::string& request : requests) stream->send(request);
  return stream;
}

asio::awaitable<Exchange> Connection::ask(std::shared_ptr<Connection> self, const Request& request, Deadline deadline) {
  const Gateway& gateway = self->gateway_;
  auto login = gateway.administrator && is_for_administrators(request) ? gateway.administrator : gateway.login;
  if (login) return ask_as_user(std::move(self), std::move(login), request, deadline);
  return send(std::move(self), request, {}, deadline);
}

asio::awaitable<std::optional<Exchange>> Connection::next_token(std::shared_ptr<Connection> self,
                                                                std::shared_ptr<Login> login, int after,
                                                                Deadline deadline) {
  using End = Exchange::End;
  while (login->token().number == after) {
    auto turn = login->turn();
    if (!turn) {
      if (self->is_abandoned() || std::chrono::steady_clock::now() > deadline)
        co_return Exchange{.end = End::not_sent, .reply = {}, .error = "timeout while logging in"};
      co_await rest(self, token_pause);
      continue;
    }
    if (login->token().number != after) break;
    if (const auto rejection = login->rejection())
      co_return Exchange{.end = End::not_sent, .error = rejection->message, .remedy = rejection->remedy};
    const Request request = login->request();
    const std::string no_token;
    Exchange exchange = co_await send(self, request, no_token, deadline);
    if (exchange.end != End::replied) {
      exchange.end = End::not_sent;  // nothing of what it is for
      co_return exchange;
    }
    auto token = parse_token(exchange.reply);
    if (!token && rejects_password(exchange.reply)) {
      login->note_rejection(token.error());
      continue;  // The password file may have a new one.
    }
    if (!token) {
      login->doubt_token();  // A learner logs nobody in, but takes the token that the next request gets from a voter.
      co_return Exchange{
          .end = End::not_sent, .reply = {}, .error = token.error().message, .remedy = token.error().remedy};
    }
    turn->got(std::move(token).value());
  }
  co_return std::nullopt;
}

asio::awaitable<Exchange> Connection::ask_as_user(std::shared_ptr<Connection> self, std::shared_ptr<Login> login,
                                                  Request request, Deadline deadline) {
  const auto began = std::chrono::steady_clock::now();
  if (login->token().number == 0) {
    if (auto refused = co_await next_token(self, login, 0, deadline)) co_return std::move(*refused);
  } else if (login->take_doubt()) {
    // If that fails, the old token may still be good.
    co_await next_token(self, login, login->token().number, began + (deadline - began) / 2);
  }
  const Login::Token token = login->token();
  Exchange exchange = co_await send(self, request, token.text, deadline);
  const bool has_replied = exchange.end == Exchange::End::replied;
  if (has_replied && exchange.reply.status == 200 && request.path.starts_with("/v3/kv/")) login->note_acceptance();
  if (exchange.end == Exchange::End::lost && std::chrono::steady_clock::now() >= deadline) login->note_timeout(began);
  // Once authentication is on, a client with a certificate and no token counts as a user without rights.
  const bool lacks_token = has_replied && token.text.empty() && denies_permission(exchange.reply);
  if (!has_replied || !(lacks_token || wants_token(exchange.reply))) co_return exchange;
  if (auto refused = co_await next_token(self, login, token.number, deadline)) co_return std::move(*refused);
  const Login::Token renewed = login->token();
  co_return co_await send(self, request, renewed.text, deadline);
}

Result<Reply> call(const Gateway& gateway, const Request& request, Duration limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  if (!gateway.protocol || gateway.protocol->is_settled() || request.writes)
    return http::reply_of(gateway, ask_once(gateway, request, deadline));
  const bool prefers_grpc = gateway.is_grpc();
  Exchange preferred = ask_once(gateway.speaking(prefers_grpc), request, deadline);
  if (!is_answer_of_etcd(preferred)) {
    Exchange other = ask_once(gateway.speaking(!prefers_grpc), request, deadline);
    // If the port speaks only gRPC, the second error is the useful one.
    if (!is_answer_of_etcd(other))
      return http::reply_of(gateway, std::move(preferred.remedy == gateway.grpc_remedy ? other : preferred));
    // The server may have started between the two requests.
    preferred = ask_once(gateway.speaking(prefers_grpc), request, deadline);
    if (!is_answer_of_etcd(preferred)) {
      gateway.protocol->settle(!prefers_grpc);
      if (!prefers_grpc) gateway.protocol->suspect_gateway();
      return std::move(other.reply);
    }
  }
  gateway.protocol->settle(prefers_grpc);
  return std::move(preferred.reply);
}

}  // namespace faultline::etcd
