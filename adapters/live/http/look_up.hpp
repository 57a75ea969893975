// Looks up the address of a host without blocking the event loop, and within a deadline.
#pragma once

#include <boost/asio/awaitable.hpp>
#include <boost/asio/ip/tcp.hpp>

#include <faultline/live/network.hpp>

namespace faultline::http {

// Nothing is cached, since a pod's name outlives its address. A numeric address is returned at once.
boost::asio::awaitable<Result<boost::asio::ip::tcp::endpoint>> look_up(live::Endpoint given,
                                                                       std::chrono::steady_clock::time_point deadline);

}  // namespace faultline::http
