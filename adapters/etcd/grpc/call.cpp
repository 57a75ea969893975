#include "call.hpp"

#include <nlohmann/json.hpp>

#include <faultline/assert.hpp>

#include "messages.hpp"

namespace faultline::etcd::grpc {
namespace {

using http::Exchange;

const Method& begin_call(http::GrpcChannel& channel, std::string_view path, const std::string& token) {
  const Method* method = method_at(path);
  FL_ASSERT(method != nullptr);
  http::GrpcChannel::Metadata metadata;
  if (!token.empty()) metadata.emplace_back("token", token);
  channel.begin(std::string(method->name), std::move(metadata));
  return *method;
}

Result<std::string> response_text(const Method& method, const std::string& response) {
  auto json = decode(method.response, response);
  return json && method.is_stream ? R"({"result":)" + json.value() + "}\n" : json;
}

Result<std::string> reply_text(const Method& method, const std::vector<std::string>& responses) {
  if (responses.empty()) return std::string();
  return method.path == range_stream_path ? decode_range_stream(responses) : response_text(method, responses.front());
}

// Converts the status of a finished call.
Reply as_gateway_reply(const Reply& ended, std::string body) {
  if (ended.status == 0) return {200, "application/json", std::move(body)};
  const nlohmann::json error{{"code", ended.status}, {"message", ended.body}};
  return {500, "application/json", error.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace)};
}

class JsonStream final : public http::Stream {
 public:
  JsonStream(std::unique_ptr<http::GrpcChannel> channel, std::string_view path, const std::string& token)
      : channel_(std::move(channel)), method_(begin_call(*channel_, path, token)) {}

  bool send(std::string_view json) override { return channel_->send(encode(method_.request, json)); }
  void abandon() override { channel_->abandon(); }

  boost::asio::awaitable<std::optional<Exchange>> advance(Deadline until, Deadline deadline) override {
    std::optional<Exchange> ended = co_await channel_->advance(until, deadline);
    for (const std::string& response : channel_->take()) {
      auto line = response_text(method_, response);
      if (!line) co_return Exchange{.error = line.error().message};
      received_.push_back(std::move(line).value());
    }
    if (ended && ended->end == Exchange::End::replied) ended->reply = as_gateway_reply(ended->reply, {});
    co_return ended;
  }

 private:
  std::unique_ptr<http::GrpcChannel> channel_;
  const Method& method_;
};

}  // namespace

boost::asio::awaitable<Exchange> ask(std::shared_ptr<http::GrpcChannel> channel, Request request, std::string token,
                                     http::Stream::Deadline deadline) {
  const Method& method = begin_call(*channel, request.path, token);
  channel->send(encode(method.request, request.body));
  channel->end_requests();
  std::optional<Exchange> ended;
  while (!ended) {
    ended = co_await channel->advance(deadline, deadline);
    if (!ended && std::chrono::steady_clock::now() >= deadline) {
      channel->hang_up();
      ended = Exchange{.error = "timeout while waiting for the reply"};
    }
  }
  if (ended->end != Exchange::End::replied) co_return std::move(*ended);
  const std::vector<std::string> responses = channel->take();
  auto body = reply_text(method, responses);
  // The codec takes a success whose body is no JSON for a damaged reply, and quotes it.
  ended->reply = as_gateway_reply(ended->reply, body ? std::move(body).value() : body.error().message);
  co_return std::move(*ended);
}

std::unique_ptr<http::Stream> open_stream(std::unique_ptr<http::GrpcChannel> channel, std::string_view path,
                                          const std::string& token) {
  return std::make_unique<JsonStream>(std::move(channel), path, token);
}

}  // namespace faultline::etcd::grpc
