// Relay: a port on the loopback that leads to a node. It gives a client program the route of its worker, so that it can be cut off; and it
// can hold back what the node answers, to see what a client makes of that.
//
// Lives on one executor. Its connections end with it.
#pragma once

#include "channel.hpp"

namespace faultline::systems {

class Relay {
 public:
  // Throws what Asio throws if there is no port.
  Relay(const asio::any_io_executor& executor, live::ClientRoute route);
  ~Relay();
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  // The site, reached through here.
  [[nodiscard]] Site before(Site site) const;
  [[nodiscard]] std::uint64_t bytes_asked() const;
  // Lets go of what is held, and says whether further answers are held.
  void hold_answers(bool holds);
  [[nodiscard]] bool has_answer() const;
  // What is held is lost.
  void cut_connections();

 private:
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace faultline::systems
