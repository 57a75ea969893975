#include "watcher.hpp"

#include "codec/reply.hpp"

namespace faultline::etcd {

boost::asio::awaitable<Event> Watcher::perform(std::shared_ptr<Watcher> self, Event invocation) {
  using Clock = std::chrono::steady_clock;
  const auto deadline = Clock::now() + self->options_->operation_timeout;
  WatchStream& watches = self->watches_;
  const ClientGate& gate = *self->options_->gate;
  if (opens_stream(invocation)) {
    self->stream_.reset();
    watches = WatchStream(self->options_->codec.key_prefix, WatchStream::Ids::sequential);
    self->ticket_ = gate.ticket();
    // A stream is refused for an expired token only after it has begun, so a read renews the token first.
    if (self->options_->endpoint.login) {
      const Request read = Conversation::start({.f = "begin"}, self->options_->codec).value().request();
      (void)co_await Connection::ask(self->connection_, read, deadline);
    }
    self->stream_ = self->connection_->open_stream(watch_path, watches.requests(invocation));
    if (self->connection_->is_abandoned()) self->abandon();
  } else if (self->stream_) {
    for (const std::string& request : watches.requests(invocation)) {
      if (!self->stream_->send(request)) watches.leave_unsent();
    }
  } else {
    watches.close("no stream is open");
  }
  if (!gate.is_valid(self->ticket_)) watches.close(ClientGate::closed_text);
  for (const auto until = Clock::now() + wait_of(invocation); !watches.is_closed();) {
    const std::optional<Exchange> ended = co_await self->stream_->advance(until, deadline);
    if (!gate.is_valid(self->ticket_)) watches.close(ClientGate::closed_text);
    for (const std::string& bytes : self->stream_->take()) watches.receive(bytes);
    if (ended) self->end(*ended);
    if (Clock::now() >= until) break;
  }
  if (watches.is_closed()) self->stream_.reset();
  co_return to_event(invocation, self->options_->node, watches.complete(invocation));
}

void Watcher::end(const Exchange& ended) {
  if (ended.end != Exchange::End::replied) return watches_.close(ended.error);
  watches_.close(ended.reply.status == 200 ? "the server ended the stream" : describe(ended.reply));
}

void Watcher::move_to(std::shared_ptr<Connection> connection, std::shared_ptr<const ClientOptions> options) {
  stream_.reset();
  connection_ = std::move(connection);
  options_ = std::move(options);
}

void Watcher::abandon() {
  if (stream_) stream_->abandon();
}

}  // namespace faultline::etcd
