#include "gateway_watch.hpp"

#include <faultline/text.hpp>

#include "adapters/etcd/codec/reply.hpp"
#include "adapters/etcd/connection.hpp"
#include "adapters/live/repeating.hpp"
#include "adapters/live/secrets/secrets.hpp"

namespace faultline::etcd {
namespace {

std::string gateway_error_in(const Exchange& exchange) {
  if (exchange.end != Exchange::End::replied) return exchange.error;
  const auto object = parse_object(exchange.reply.body);
  const auto error = object ? parse_error(object->root()) : std::nullopt;
  return live::mask_secrets(error ? escape_controls(clip(error->message, 200)) : describe(exchange.reply));
}

}  // namespace

std::optional<GatewayFailure> find_gateway_failure(Gateway server) {
  // The status needs no quorum, but a login does. A refusal for want of a token is an answer too.
  server.login = nullptr;
  const auto ask_status_by = [&server](bool grpc) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(grpc ? 2 : 1);
    return ask_once(server.speaking(grpc), status_request(), deadline);
  };
  // In a single round, the server may have started between the two requests.
  Exchange by_json;
  for (int round = 0; round < 2; ++round) {
    by_json = ask_status_by(/*grpc=*/false);
    if (is_answer_of_etcd(by_json) || !is_answer_of_etcd(ask_status_by(/*grpc=*/true))) return std::nullopt;
  }
  return GatewayFailure{gateway_error_in(by_json), is_relay_error(by_json)};
}

GatewayWatch::GatewayWatch(Gateway server)
    : server_(std::move(server)),
      had_gateway_(!server_.is_grpc()),
      thread_(live::repeat_every(std::chrono::milliseconds(100), [this] { check_if_due(); })) {}

std::optional<GatewayFailure> GatewayWatch::failure() const {
  const std::scoped_lock lock(mutex_);
  return failure_;
}

void GatewayWatch::check_if_due() {
  // A suspicion also shows that the run still uses this address.
  if (std::chrono::steady_clock::now() < next_check_ || !server_.protocol->take_suspicion()) return;
  std::optional<GatewayFailure> found = find_gateway_failure(server_);
  // Many ports serve only gRPC by design.
  if (found && !had_gateway_ && !found->is_relay_error) found.reset();
  if (found && server_.allows_grpc()) server_.protocol->settle(/*on_grpc=*/true);
  if (found) next_check_ = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  const std::scoped_lock lock(mutex_);
  has_failed_ = has_failed_ || found.has_value();
  failure_ = std::move(found);
}

void GatewayWatch::note_probe(bool has_succeeded) {
  const std::scoped_lock lock(mutex_);
  if (has_failed_ || (!has_succeeded && !server_.is_grpc())) server_.protocol->suspect_gateway();
}

}  // namespace faultline::etcd
