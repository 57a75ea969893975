// A client that is a table of text lines over TCP.

#include "adapters/live/http/connection.hpp"
#include "adapters/live/secrets/masking.hpp"
#include "channel.hpp"
#include "replies.hpp"

namespace faultline::systems {
namespace {

class Lines final : public Channel {
 public:
  Lines(asio::any_io_executor executor, const Description& system, Site site)
      : executor_(std::move(executor)), client_(system.client), site_(std::move(site)) {}
  ~Lines() override { disconnect(); }

  asio::awaitable<Answer> ask(Question question, Deadline deadline) override {
    const auto mapping = client_.lines.find(question.f);
    if (mapping == client_.lines.end())
      co_return Answer{.type = EventType::fail, .error = "unsupported", .is_own = true};
    std::string request = text_request_of(mapping->second, question, site_.values) + client_.newline;
    const http::Exchange exchange = co_await send(std::move(request), deadline);
    const bool has_replied = exchange.end == End::replied;
    // After a reply that never came, the next one could be taken for the answer to another request.
    if (!has_replied || !client_.keeps_open) disconnect();
    if (!has_replied)
      co_return Answer{.type = exchange.end == End::not_sent ? EventType::fail : EventType::info,
                       .error = exchange.error};
    const std::string& reply = exchange.reply.body;
    Answer answer =
        answer_to_line(reply.substr(0, reply.find_last_not_of("\r\n") + 1), question, mapping->second.replies);
    answer.error = live::mask_error(std::move(answer.error));
    co_return answer;
  }

 private:
  using End = http::Exchange::End;
  static constexpr std::size_t longest_reply = std::size_t{1} << 20;

  asio::awaitable<http::Exchange> send(std::string request, Deadline deadline) {
    if (!connection_ || connection_->is_closed_by_peer()) {
      disconnect();
      const http::Server server{.endpoint = site_.route.to, .host = site_.host, .tls = site_.tls};
      connection_ = std::make_shared<http::Connection>(executor_, server, longest_reply,
                                                       http::LocalEnd{site_.route.from, site_.route.ports});
      if (auto failure = co_await http::Connection::connect(connection_, deadline)) co_return std::move(*failure);
    }
    if (auto failure = co_await http::Connection::write(connection_, std::move(request), deadline))
      co_return std::move(*failure);
    http::Exchange exchange{.end = End::lost, .error = "timeout while waiting for the reply"};
    std::string& reply = exchange.reply.body;
    while (!is_complete(reply)) {
      if (reply.size() > longest_reply) exchange.error = "the reply is larger than 1 MiB";
      if (reply.size() > longest_reply || std::chrono::steady_clock::now() >= deadline) co_return exchange;
      if (auto failure = co_await http::Connection::read_some(connection_, reply, deadline))
        co_return std::move(*failure);
    }
    exchange.end = End::replied;
    co_return exchange;
  }

  [[nodiscard]] bool is_complete(const std::string& reply) const {
    if (client_.reply_ends.empty()) return reply.ends_with('\n');
    const auto matches = [&](const live::LinePattern& end) { return end.matches(reply); };
    return !reply.empty() && std::ranges::any_of(client_.reply_ends, matches);
  }

  void disconnect() {
    if (connection_) std::exchange(connection_, nullptr)->abandon();
  }

  const asio::any_io_executor executor_;
  const ClientDescription& client_;
  const Site site_;
  std::shared_ptr<http::Connection> connection_;
};

}  // namespace

std::shared_ptr<Channel> lines_channel(asio::any_io_executor executor, const Description& system, Site site) {
  return std::make_shared<Lines>(std::move(executor), system, std::move(site));
}

}  // namespace faultline::systems
