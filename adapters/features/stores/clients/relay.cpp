#include "relay.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>

#include "adapters/description/pattern.hpp"
#include "adapters/live/http/connection.hpp"

namespace faultline::systems {

using asio::ip::tcp;

// Shared with the coroutines, whose waits end when their sockets are closed.
struct Relay::State {
  struct Link {
    tcp::socket client, node;

    void close() {
      boost::system::error_code ignored;
      client.close(ignored);
      node.close(ignored);
    }
  };

  live::ClientRoute route;
  tcp::acceptor acceptor;
  asio::steady_timer gate;  // held answers wait for it to be cancelled
  std::vector<std::weak_ptr<Link>> links;
  std::uint64_t bytes_asked = 0;
  bool holds = false, has_answer = false;

  static asio::awaitable<void> carry(std::shared_ptr<State> self, std::shared_ptr<Link> link, bool answers) {
    tcp::socket& from = answers ? link->node : link->client;
    tcp::socket& to = answers ? link->client : link->node;
    boost::system::error_code error;
    to.set_option(tcp::no_delay(true), error);
    std::array<char, 4096> chunk{};
    for (std::size_t bytes = 0; !error;) {
      std::tie(error, bytes) = co_await from.async_read_some(asio::buffer(chunk), awaited);
      if (error) break;
      if (!answers) self->bytes_asked += bytes;
      if (answers && self->holds) {
        self->has_answer = true;
        co_await self->gate.async_wait(awaited);
      }
      std::tie(error, bytes) = co_await asio::async_write(to, asio::buffer(chunk, bytes), awaited);
    }
    error == asio::error::eof ? void(to.shutdown(tcp::socket::shutdown_send, error)) : link->close();
  }

  static asio::awaitable<void> connect(std::shared_ptr<State> self, std::shared_ptr<Link> link) {
    const live::ClientRoute& route = self->route;
    if ((!route.from.empty() || route.ports) && !http::bind_to(link->node, {route.from, route.ports})) co_return;
    const tcp::endpoint node(asio::ip::make_address(route.to.host), route.to.port);
    const auto [error] = co_await link->node.async_connect(node, awaited);
    if (error) co_return;
    for (const bool answers : {false, true})
      asio::co_spawn(link->node.get_executor(), carry(self, link, answers), asio::detached);
  }

  static asio::awaitable<void> accept(std::shared_ptr<State> self) {
    const auto executor = self->acceptor.get_executor();
    for (;;) {
      const auto link = std::make_shared<Link>(Link{tcp::socket(executor), tcp::socket(executor)});
      const auto [error] = co_await self->acceptor.async_accept(link->client, awaited);
      if (error) co_return;
      std::erase_if(self->links, [](const auto& other) { return other.expired(); });
      self->links.push_back(link);
      asio::co_spawn(executor, connect(self, link), asio::detached);
    }
  }
};

Relay::Relay(const asio::any_io_executor& executor, live::ClientRoute route)
    : state_(std::make_shared<State>(State{std::move(route),
                                           tcp::acceptor(executor, {asio::ip::address_v4::loopback(), 0}, false),
                                           asio::steady_timer(executor, Deadline::max())})) {
  asio::co_spawn(executor, State::accept(state_), asio::detached);
}

Relay::~Relay() {
  boost::system::error_code ignored;
  state_->acceptor.close(ignored);
  cut_connections();
}

Site Relay::before(Site site) const {
  if (site.host.empty()) site.host = site.route.to.host;
  site.route = {.to = {"127.0.0.1", state_->acceptor.local_endpoint().port()}};
  site.values["host"] = site.route.to.host;
  name_port(site.values, "client", site.route.to.host, site.route.to.port);
  return site;
}

std::uint64_t Relay::bytes_asked() const { return state_->bytes_asked; }
bool Relay::has_answer() const { return state_->has_answer; }

void Relay::hold_answers(bool holds) {
  state_->holds = holds;
  state_->has_answer = false;
  state_->gate.cancel();
}

void Relay::cut_connections() {
  for (const auto& weak : state_->links) {
    if (const auto link = weak.lock()) link->close();
  }
  hold_answers(false);
}

}  // namespace faultline::systems
