#include "client.hpp"

#include <faultline/formats.hpp>

#include <algorithm>

#include "wire.hpp"

namespace faultline::raft::sim {
namespace {

constexpr Duration unreachable_rest = std::chrono::milliseconds(100);

}  // namespace

void RaftClient::perform(const Event& invocation) {
  invocation_ = invocation;
  deadline_ = surroundings_.now() + options_.operation_timeout;
  if (invocation.f == "watch") {
    waits_ = Waits::poll;
    return surroundings_.wake_at(surroundings_.now() + etcd::wait_of(invocation));
  }
  auto started = etcd::Conversation::start(invocation, options_.codec);
  if (!started) {
    etcd::Completion refused{.type = EventType::fail, .value = invocation.value, .error = started.error().message};
    refused.harness_error = started.error().to_string();
    return end(refused);
  }
  talk_.emplace(std::move(started).value());
  sendings_ = 0;
  send();
}

void RaftClient::send() {
  const bool counted = repeats() && talk_->request().writes;
  if (counted && session_.empty()) {
    waits_ = Waits::session;
    surroundings_.send(encode(WireRequest{.path = "/v3/session/open", .session = {}, .sequence = {}, .body = "{}"}));
    return set_alarm();
  }
  waits_ = Waits::reply;
  if (counted && sendings_ == 0) ++sequence_;
  ++sendings_;
  const std::string sequence = counted ? std::to_string(sequence_) : std::string();
  surroundings_.send(encode(WireRequest{.path = talk_->request().path,
                                        .session = counted ? std::string_view(session_) : std::string_view(),
                                        .sequence = sequence,
                                        .body = talk_->request().body}));
  set_alarm();
}

void RaftClient::send_poll() {
  const bool opens = etcd::opens_stream(invocation_);
  if (opens) watches_ = etcd::WatchStream(options_.codec.key_prefix);
  std::string body;
  for (const std::string& request : watches_.requests(invocation_)) body += request + '\n';
  waits_ = Waits::events;
  surroundings_.send(encode(
      WireRequest{.path = opens ? open_watch_path : etcd::watch_path, .session = {}, .sequence = {}, .body = body}));
  surroundings_.wake_at(surroundings_.now() + options_.operation_timeout);
}

void RaftClient::end_poll(std::string closed) {
  if (!closed.empty()) watches_.close(std::move(closed));
  end(watches_.complete(invocation_));
}

void RaftClient::set_alarm() {
  Instant at = deadline_;
  if (repeats() && talk_->request().writes) at = std::min(at, surroundings_.now() + *options_.repeat_after);
  surroundings_.wake_at(at);
}

void RaftClient::end(const etcd::Completion& completion) {
  waits_ = Waits::nothing;
  talk_.reset();
  surroundings_.wake_at(Instant::max());
  surroundings_.complete(etcd::to_event(invocation_, surroundings_.node_name(), completion));
}

void RaftClient::end_unanswered(bool sent, std::string why) {
  if (waits_ == Waits::events) return end_poll(std::move(why));
  // An earlier sending of the same request may have arrived.
  const bool maybe = waits_ == Waits::session ? false : sent || sendings_ > 1;
  end(talk_->broken(maybe, std::move(why)));
}

void RaftClient::receive(std::string bytes) {
  if (waits_ != Waits::session && waits_ != Waits::reply && waits_ != Waits::events) return;
  const auto wire = decode_reply(bytes);
  if (!wire) return broken();
  const etcd::Reply reply{.status = static_cast<unsigned>(wire->status),
                          .content_type = std::string(wire->content_type),
                          .body = std::string(wire->body)};
  if (waits_ == Waits::session) return receive_session(reply);
  if (waits_ == Waits::events) {
    if (reply.status == 200) watches_.receive(reply.body);
    return end_poll(reply.status == 200 ? "" : reply.body);
  }
  const bool repeated = sendings_ > 1;
  const auto completion = talk_->receive(reply);
  if (!completion) {
    sendings_ = 0;
    return send();
  }
  // A refusal of the repetition says nothing of what came before.
  if (repeated && reply.status != 200 && completion->type == EventType::fail) {
    return end_unanswered(true, completion->error);
  }
  end(*completion);
}

void RaftClient::receive_session(const etcd::Reply& reply) {
  const auto json = parse_json(reply.body);
  if (reply.status != 200 || !json || !json.value().get("ID").is_string())
    return end_unanswered(false, "no session: " + reply.body);
  session_ = json.value().get("ID").as_text();
  send();
}

void RaftClient::refused() {
  if (waits_ == Waits::nothing || waits_ == Waits::rest || waits_ == Waits::poll) return;
  if (waits_ == Waits::events) return end_poll("connecting: refused");
  if (repeats() && sendings_ > 1) return set_alarm();  // again a little later, as long as there is time
  why_ = "connecting: refused";
  sendings_ = 0;
  waits_ = Waits::rest;
  surroundings_.wake_at(std::min(deadline_, surroundings_.now() + unreachable_rest));
}

void RaftClient::broken() {
  if (waits_ == Waits::nothing || waits_ == Waits::rest || waits_ == Waits::poll) return;
  surroundings_.hang_up();
  if (repeats() && waits_ == Waits::reply && talk_->request().writes) return set_alarm();
  end_unanswered(true, "the connection broke while waiting for the reply");
}

void RaftClient::wake() {
  if (waits_ == Waits::nothing) return;
  if (waits_ == Waits::rest) return end(talk_->broken(false, why_));
  if (waits_ == Waits::poll) return send_poll();
  if (waits_ != Waits::events && surroundings_.now() < deadline_) {
    surroundings_.hang_up();
    return send();
  }
  surroundings_.hang_up();
  end_unanswered(true, "timeout while waiting for the reply");
}

}  // namespace faultline::raft::sim
