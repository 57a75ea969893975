#include "client.hpp"

#include <boost/asio/as_tuple.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "codec.hpp"

namespace faultline::maelstrom {
namespace {

namespace asio = boost::asio;

class NodeClient final : public live::Client {
 public:
  NodeClient(asio::any_io_executor executor, Router& router, ClientOptions options)
      : executor_(std::move(executor)), router_(router), options_(std::move(options)), id_(router.new_client()) {}
  ~NodeClient() override { router_.forget_request(id_); }
  NodeClient(const NodeClient&) = delete;
  NodeClient& operator=(const NodeClient&) = delete;

  asio::awaitable<Event> perform(Event invocation) override {
    router_.count_operation();
    Event completion = co_await exchange(invocation);
    const std::optional<Event> commit = commit_after(invocation, completion);
    if (!commit) co_return completion;
    const Event committed = co_await exchange(*commit);
    if (committed.type == EventType::ok) co_return completion;
    co_return unsuccessful(invocation, true, "commit_offsets: " + std::string(committed.error().as_text()));
  }

 private:
  struct Wait {
    explicit Wait(const asio::any_io_executor& executor) : timer(executor) {}
    asio::steady_timer timer;
    std::string reply;
  };

  // The router's thread calls the result, so that touches the wait only by way of the executor.
  [[nodiscard]] Router::OnReply waker_of(const std::weak_ptr<Wait>& wait) const {
    return [executor = executor_, wait](std::string line) {
      asio::post(executor, [wait, reply = std::move(line)]() mutable {
        const auto waiting = wait.lock();
        if (!waiting) return;
        waiting->reply = std::move(reply);
        waiting->timer.cancel();
      });
    };
  }

  asio::awaitable<Event> exchange(Event invocation) {
    // The clients of a node that is down are always free, and must not take most of a run's operations.
    constexpr Duration rest_if_down = std::chrono::milliseconds(100);
    const Value request = request_for(options_.workload, invocation);
    if (request.is_null()) {
      invocation.type = EventType::ok;
      co_return invocation;
    }
    const auto wait = std::make_shared<Wait>(executor_);
    const bool was_sent = router_.ask(id_, request, {options_.node, options_.worker, ++last_message_, waker_of(wait)});
    wait->timer.expires_after(was_sent ? options_.timeout : rest_if_down);
    co_await wait->timer.async_wait(asio::as_tuple(asio::use_awaitable));
    if (!was_sent) co_return unsuccessful(invocation, true, "not sent: the node is down");
    if (wait->reply.empty()) co_return unsuccessful(invocation, false, "timeout");
    co_return completion_in(wait->reply, invocation, request);
  }

  Event completion_in(const std::string& line, const Event& invocation, const Value& request) {
    const auto message = parse_json(line);
    const Value reply = message ? message.value().get("body") : Value();
    const auto completion = completion_for(options_.workload, invocation, reply);
    if (!completion) {
      router_.report(Error::environment(fmt::format("node {} gave a malformed reply to {}: {}: {}", options_.node,
                                                    to_json(request), completion.error().message, quoted_line(line)),
                                        "Maelstrom's doc/workloads.md has the fields of each reply"));
      return unsuccessful(invocation, false, "malformed reply");
    }
    if (const std::string field = surplus_field(options_.workload, invocation, reply); !field.empty())
      router_.warn(fmt::format("{} has the field `{}`, which Maelstrom itself would reject",
                               reply.get("type").as_text(), clip(field, 40)));
    return completion.value();
  }

  const asio::any_io_executor executor_;
  Router& router_;
  const ClientOptions options_;
  const std::string id_;
  std::int64_t last_message_ = 0;
};

}  // namespace

std::unique_ptr<live::Client> make_client(asio::any_io_executor executor, Router& router, ClientOptions options) {
  return std::make_unique<NodeClient>(std::move(executor), router, std::move(options));
}

}  // namespace faultline::maelstrom
