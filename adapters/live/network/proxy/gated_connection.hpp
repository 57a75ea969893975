// GatedConnection: makes messages of what the fault proxy reads on one connection between nodes, and awaits their fates.
//
// It touches no socket. Only the proxy's thread uses it, with one coroutine for each direction; `forth` is the opener's.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <faultline/live/traffic.hpp>

#include "gate/gate.hpp"
#include "gate/handshakes.hpp"

namespace faultline::live {

class GatedConnection {
 public:
  // `request` names the connection, and the nodes of a message that goes forth.
  GatedConnection(boost::asio::io_context& context, Gate& gate, suite::GatedMessage request, std::uint16_t port,
                  Handshakes handshakes);

  // Waits while the gate holds new connections. The end of the fault `gate` bounds the wait.
  boost::asio::awaitable<void> await_admission();
  // Has the bytes read, and returns how many at their start are a handshake; see Handshakes::read(). The rest is a
  // message.
  std::size_t read(bool forth, std::string_view bytes);
  // Submits a message, and returns whether it passes. The end of the fault `gate` bounds the wait.
  boost::asio::awaitable<bool> await_fate(bool forth, std::size_t size, std::function<void()> reset_sender);
  // The sender of this direction has closed the connection.
  void ended(bool forth);
  // REQUIRES: it is called before each read is delivered, also while the gate is not engaged.
  void delivered(bool forth, bool has_message);
  // Many servers drop a request whose connection has ended, so the end behind a late message is a little late too.
  boost::asio::awaitable<void> delay_end(bool forth);
  // When it was opened or last delivered a message; Instant::max() while a message waits.
  [[nodiscard]] Instant idle_since() const { return waiting_ > 0 ? Instant::max() : last_used_; }

 private:
  struct Direction {
    boost::asio::steady_timer timer;
    bool passes = false;
    boost::asio::steady_timer::time_point earliest_end = {};
    ReadMessages last_read = {};
  };

  boost::asio::io_context& context_;
  Gate& gate_;
  const suite::GatedMessage request_;
  Handshakes handshakes_;
  MessageReader::Tap tap_;
  Direction forth_, back_;
  int waiting_ = 0;
  Instant last_used_ = steady_now();
  bool last_went_forth_ = false;
};

// How many connections may use up half of this process's descriptors. The usual limit of 1024 is raised first.
std::size_t affordable_connections();

}  // namespace faultline::live
