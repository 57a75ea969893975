// Calls of etcd's API over gRPC that look as they do through the JSON gateway. Private to adapters/etcd.
//
// Thread rules: see http::Stream.
#pragma once

#include <faultline/etcd/codec.hpp>

#include "adapters/live/http/grpc.hpp"

namespace faultline::etcd::grpc {

// One request and its reply. `token`: empty for no user.
boost::asio::awaitable<http::Exchange> ask(std::shared_ptr<http::GrpcChannel> channel, Request request,
                                           std::string token, http::Stream::Deadline deadline);
// A call that takes JSON messages, and gives them as the gateway does: wrapped, and each on a line.
std::unique_ptr<http::Stream> open_stream(std::unique_ptr<http::GrpcChannel> channel, std::string_view path,
                                          const std::string& token);

}  // namespace faultline::etcd::grpc
