#include "examine_reconnection.hpp"

#include <fmt/format.h>

#include <thread>

#include <faultline/text.hpp>

namespace faultline::systems {

Finding reconnection_of(const Clients& clients, Desk& desk, const std::shared_ptr<Channel>& client,
                        const NodeName& node, const std::string& event) {
  constexpr Duration time_to_reconnect = std::chrono::seconds(10);  // a driver may back off
  const ClientsOptions& options = clients.options();
  Deadline until = Steady::now() + time_to_reconnect;
  bool serves_others = false;
  while (!options.is_stopping()) {
    const Answer answer = desk.ask(client, clients.first_question());
    if (answer.is_ok()) return {Finding::State::ok, "reconnects", "the client serves again after " + event, {}};
    if (answer.type == EventType::info && !clients.system().client.reconnects)
      return {Finding::State::ok, "reconnects", "the client answers `info` after " + event + ", and is restarted", {}};
    if (serves_others && Steady::now() >= until) {
      return {Finding::State::wrong, "reconnects",
              fmt::format(
                  "the client does not reconnect: after {} it keeps answering `{}` ({}), while new clients are served",
                  event, to_string(answer.type), escape_controls(answer.error)),
              "after an error close the connection, and open a new one for the next request"};
    }
    if (!serves_others) {
      serves_others =
          desk.ask(clients.channel(desk.executor(), options.site(node, 0), 0), clients.first_question()).is_ok();
      if (!serves_others && Steady::now() >= until) break;
      if (serves_others) until = Steady::now() + time_to_reconnect;
    }
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  }
  return {Finding::State::degraded,
          "reconnects",
          fmt::format("not checked: {} serves no client after {}", node, event),
          {}};
}

}  // namespace faultline::systems
