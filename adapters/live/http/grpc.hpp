// A gRPC client on libnghttp2: one HTTP/2 connection that carries one call at a time. Messages are bytes; none is
// compressed.
//
// The flow-control window is HTTP/2's default of 64 KiB and opens only as the caller reads, so the server notices a
// slow reader. A call that ended with a status is `replied`: the reply's status is gRPC's code, and its body the
// message. Thread rules: see Stream.
#pragma once

#include "stream.hpp"

namespace faultline::http {

class GrpcChannel : public Stream {
 public:
  using Metadata = std::vector<std::pair<std::string, std::string>>;

  // Begins a call of "/package.Service/Method". The connection is kept only if the call before has ended with a status.
  virtual void begin(std::string method, Metadata metadata) = 0;
  // Nothing follows the messages that were sent.
  virtual void end_requests() = 0;
  // Gives the call up, with its connection.
  virtual void hang_up() = 0;
};

std::unique_ptr<GrpcChannel> make_grpc_channel(boost::asio::any_io_executor executor, Server server,
                                               std::size_t message_bytes_max, LocalEnd from);

}  // namespace faultline::http
