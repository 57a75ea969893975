// What the proxy asks of a TCP socket beyond reading and writing.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/post.hpp>

#include <functional>
#include <memory>

#include <netinet/tcp.h>
#include <poll.h>

#include <faultline/time.hpp>

namespace faultline::live {

// Resets instead of closing in an orderly way: the other end must not take it for an end of stream.
inline void abort_connection(boost::asio::ip::tcp::socket& socket) {
  boost::system::error_code ignored;
  socket.set_option(boost::asio::socket_base::linger(true, 0), ignored);
  socket.close(ignored);
}

// Whether the peer has closed its end, or half of it, even if bytes of it are still unread.
inline bool gave_up(boost::asio::ip::tcp::socket& socket) {
  pollfd watched{.fd = socket.native_handle(), .events = POLLRDHUP, .revents = 0};
  return ::poll(&watched, 1, 0) > 0 && (watched.revents & (POLLRDHUP | POLLHUP | POLLERR)) != 0;
}

// The time since a socket last received data, or else since the kernel completed its handshake.
inline Duration time_since_data(boost::asio::ip::tcp::socket& socket) {
  tcp_info info{};
  socklen_t size = sizeof info;
  ::getsockopt(socket.native_handle(), IPPROTO_TCP, TCP_INFO, &info, &size);
  return std::chrono::milliseconds(info.tcpi_last_data_recv);
}

// Returns a function by which any thread has the connection aborted, if its socket still exists.
inline std::function<void()> deferred_abort(const std::shared_ptr<boost::asio::ip::tcp::socket>& socket) {
  return [executor = socket->get_executor(), weak = std::weak_ptr(socket)] {
    boost::asio::post(executor, [weak] {
      if (const auto open = weak.lock()) abort_connection(*open);
    });
  };
}

}  // namespace faultline::live
