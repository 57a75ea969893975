#include <chrono>
#include <utility>

#include <faultline/assert.hpp>
#include <faultline/formats.hpp>

#include <faultline/etcd/client.hpp>

#include "codec/reply.hpp"
#include "connection.hpp"
#include "grpc/messages.hpp"
#include "keeper.hpp"
#include "quota.hpp"
#include "watcher.hpp"

namespace faultline::etcd {
namespace {

using boost::asio::awaitable;

// How long a process whose node cannot be reached rests before it says so. Nothing was sent, so the longer operation means
// the same; but without a rest the processes of a dead node, always free again at once, would take most of a run's
// operations from those that can do some.
constexpr Duration unreachable_rest = std::chrono::milliseconds(100);

std::optional<ServerError> server_error_in(const Exchange& exchange) {
  if (exchange.end != Exchange::End::replied || exchange.reply.status == 200) return std::nullopt;
  return error_in(exchange.reply);
}

// A range that wants a stream falls back to Range where RangeStream is not served. Each request finds that out anew,
// because the member's version may change.
awaitable<Exchange> ask_through_gate(std::shared_ptr<Connection> connection,
                                     std::shared_ptr<const ClientOptions> options, Request request,
                                     Connection::Deadline deadline, bool wants_stream) {
  ClientGate& gate = *options->gate;
  const ClientGate::Ticket ticket = gate.ticket();
  if (!ticket) {
    connection->hang_up();
    co_return Exchange{.end = Exchange::End::not_sent, .error = ClientGate::closed_text};
  }
  Exchange exchange;
  bool is_served = false;
  if (wants_stream && connection->is_grpc()) {
    const Request streamed{grpc::range_stream_path, request.body};
    exchange = co_await Connection::ask(connection, streamed, deadline);
    const auto error = server_error_in(exchange);
    is_served = !error || fate_of(*error) != Fate::not_this_api;
  }
  if (!is_served) exchange = co_await Connection::ask(connection, request, deadline);
  connection->note_outcome(exchange);
  // Only a proxy sends a body without a length. If that broke off, the reply is lost and not damaged.
  if (exchange.may_be_cut && exchange.reply.status == 200 && !parse_json(exchange.reply.body))
    exchange = {.end = Exchange::End::lost, .error = "the connection was closed before the end of the reply"};
  if (!gate.is_valid(ticket)) co_return Exchange{.end = Exchange::End::lost, .error = ClientGate::closed_text};
  const auto error = options->stops_when_full ? server_error_in(exchange) : std::nullopt;
  if (error && error->message.ends_with("database space exceeded")) gate.stop(space_alarm());
  co_return exchange;
}

// The completion of an invocation that no request can express, which is a mistake of the harness.
Event unstarted_event(const Event& invocation, const ClientOptions& options, const Error& error) {
  Completion refused{.type = EventType::fail, .value = invocation.value, .error = error.message};
  refused.harness_error = error.to_string();
  return to_event(invocation, options.node, refused);
}

// Takes shares of everything it uses: the client may be gone before it ends.
awaitable<Event> perform_one(std::shared_ptr<Connection> connection, std::shared_ptr<const ClientOptions> options,
                             Event invocation) {
  Result<Conversation> started = Conversation::start(invocation, options->codec);
  if (!started) co_return unstarted_event(invocation, *options, started.error());
  Conversation talk = std::move(started).value();
  const auto deadline = std::chrono::steady_clock::now() + options->operation_timeout;
  const bool wants_stream = invocation.f == "range" && invocation.value.get("stream") == Value(true);
  while (true) {
    const Exchange exchange = co_await ask_through_gate(connection, options, talk.request(), deadline, wants_stream);
    std::optional<Completion> completion;
    if (exchange.end == Exchange::End::replied) {
      completion = talk.receive(exchange.reply);
    } else {
      if (exchange.end == Exchange::End::not_sent) co_await Connection::rest(connection, unreachable_rest);
      completion = talk.broken(exchange.end == Exchange::End::lost, exchange.error);
    }
    if (completion) co_return to_event(invocation, options->node, *completion);
  }
}

// Of a lock that was just got: whoever held it before may have lost it by our own fault, and then nobody can say who holds it.
std::optional<Completion> doubt(Outside& outside, Holdings& holdings, const Event& invocation, Duration asked,
                                Duration now) {
  const Holdings::Lock held = holdings.locks.at(invocation.key);
  if (!outside.diligence.neglects(invocation.key, now)) {
    outside.diligence.acquired(invocation.key, held.token, held.ttl, asked);
    return std::nullopt;
  }
  holdings.locks.erase(invocation.key);
  return Completion{.type = EventType::info,
                    .value = invocation.value,
                    .error = "faultline stalled, and may have ended the previous holder's lease"};
}

// The same for what must remember; a lock that was got is kept alive from then on.
awaitable<Event> hold_one(std::shared_ptr<Connection> connection, std::shared_ptr<const ClientOptions> options,
                          std::shared_ptr<Keeper> keeper, Event invocation) {
  const auto now = [options] { return std::chrono::steady_clock::now() - options->outside->origin; };
  Holdings& holdings = keeper->holdings();
  const Duration asked = now();
  if (const auto held = holdings.locks.find(invocation.key); invocation.f == "release" && held != holdings.locks.end())
    options->outside->diligence.released(invocation.key, held->second.token);
  Result<HoldingTalk> started =
      HoldingTalk::start(invocation, options->codec, holdings, options->outside->fence, now());
  if (!started) co_return unstarted_event(invocation, *options, started.error());
  HoldingTalk talk = std::move(started).value();
  std::optional<Completion> completion = talk.done();
  const auto deadline = std::chrono::steady_clock::now() + options->operation_timeout;
  while (!completion) {
    const Exchange exchange =
        co_await ask_through_gate(connection, options, talk.request(), deadline, /*wants_stream=*/false);
    if (exchange.end == Exchange::End::replied) {
      completion = talk.receive(exchange.reply, now());
      continue;
    }
    if (exchange.end == Exchange::End::not_sent) co_await Connection::rest(connection, unreachable_rest);
    completion = talk.broken(exchange.end == Exchange::End::lost, exchange.error);
  }
  if (invocation.f == "acquire" && completion->type == EventType::ok) {
    if (auto doubted = doubt(*options->outside, holdings, invocation, asked, now())) {
      completion = std::move(doubted);
    } else {
      Keeper::keep(keeper, invocation.key);
    }
  }
  co_return to_event(invocation, options->node, *completion);
}

LocalEnd local_end(const ClientOptions& options) { return {.address = options.from, .ports = options.ports}; }

class GatewayClient final : public live::Client {
 public:
  GatewayClient(boost::asio::any_io_executor executor, ClientOptions options)
      : executor_(executor),
        options_(std::make_shared<ClientOptions>(std::move(options))),
        connection_(std::make_shared<Connection>(executor, options_->endpoint, options_->reply_bytes_max,
                                                 local_end(*options_))),
        keeper_(
            std::make_shared<Keeper>(std::move(executor), options_->endpoint, local_end(*options_), options_->outside)),
        watcher_(std::make_shared<Watcher>(connection_, options_)) {
    FL_ASSERT(options_->outside || !are_held(options_->codec.objects));
  }
  ~GatewayClient() override {
    connection_->abandon();
    keeper_->abandon();
    watcher_->abandon();
  }
  GatewayClient(const GatewayClient&) = delete;
  GatewayClient& operator=(const GatewayClient&) = delete;

  awaitable<Event> perform(Event invocation) override {
    if (options_->route) follow_route();
    if (are_held(options_->codec.objects)) return hold_one(connection_, options_, keeper_, std::move(invocation));
    if (invocation.f == "watch") return Watcher::perform(watcher_, std::move(invocation));
    return perform_one(connection_, options_, std::move(invocation));
  }

 private:
  void follow_route() {
    const auto [node, gateway] = options_->route();
    if (node == options_->node && connection_->leads_to(gateway)) return;
    const auto moved = std::make_shared<ClientOptions>(*options_);
    moved->node = node;
    moved->endpoint = gateway;
    options_ = moved;
    connection_->abandon();
    connection_ = std::make_shared<Connection>(executor_, gateway, options_->reply_bytes_max, local_end(*options_));
    Keeper::move_to(keeper_, gateway);
    watcher_->move_to(connection_, options_);
  }

  boost::asio::any_io_executor executor_;
  std::shared_ptr<const ClientOptions> options_;
  std::shared_ptr<Connection> connection_;
  std::shared_ptr<Keeper> keeper_;
  std::shared_ptr<Watcher> watcher_;
};

}  // namespace

std::unique_ptr<live::Client> make_client(boost::asio::any_io_executor executor, ClientOptions options) {
  return std::make_unique<GatewayClient>(std::move(executor), std::move(options));
}

}  // namespace faultline::etcd
