// A client of a Maelstrom node. Each has an id of its own, and one request open at a time.
#pragma once

#include <boost/asio/any_io_executor.hpp>

#include <faultline/live/client.hpp>

#include "router/router.hpp"

namespace faultline::maelstrom {

struct ClientOptions {
  WorkloadInfo workload;
  NodeName node;
  std::size_t worker = 0;
  Duration timeout{};
};

// REQUIRES: the router outlives the client.
std::unique_ptr<live::Client> make_client(boost::asio::any_io_executor executor, Router& router, ClientOptions options);

}  // namespace faultline::maelstrom
