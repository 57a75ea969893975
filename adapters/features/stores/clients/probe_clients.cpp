#include "probe_clients.hpp"

#include <boost/asio/co_spawn.hpp>

#include <future>

namespace faultline::systems {

asio::awaitable<Answer> ProbeClients::ask_in_loop(Site site, Question question, Duration limit) {
  constexpr Duration usual_limit = std::chrono::seconds(3);
  const std::string address = site.values.at("client"), log = "probe-" + site.values.at("name");
  auto idle = idle_.extract(address);
  auto channel =
      idle ? std::move(idle.mapped()) : clients_.probe_channel(loop_.get_executor(), std::move(site), log, usual_limit);
  Answer answer = co_await channel->ask(std::move(question), std::chrono::steady_clock::now() + limit);
  // One that is late stays, if it reconnects: on a busy machine it may only be starting.
  if (answer.type != EventType::info || clients_.system().client.reconnects) idle_.emplace(address, std::move(channel));
  co_return answer;
}

Answer ProbeClients::ask(const Site& site, Question question, Duration limit) {
  const auto answered = std::make_shared<std::promise<Answer>>();
  std::future<Answer> answer = answered->get_future();
  {
    const std::lock_guard lock(mutex_);
    if (is_stopped_) return {.error = "the run was ended"};
    if (!thread_.joinable()) {
      thread_ = std::jthread([this] {
        loop_.run();
        idle_.clear();
      });
    }
    asio::co_spawn(loop_, ask_in_loop(site, std::move(question), limit),
                   [answered](const std::exception_ptr&, Answer said) { answered->set_value(std::move(said)); });
  }
  while (answer.wait_for(std::chrono::milliseconds(50)) != std::future_status::ready) {
    if (clients_.options().is_stopping()) return {.error = "the run was ended"};
  }
  return answer.get();
}

void ProbeClients::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  loop_.stop();
  thread_ = {};
}

}  // namespace faultline::systems
