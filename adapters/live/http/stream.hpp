// Stream: a request whose reply arrives in parts, which the caller reads at its own pace. What it does not read stays
// with the server, as flow control has it.
//
// Thread rules: one call at a time, on the executor's one thread. The caller keeps the stream alive during a call.
#pragma once

#include "connection.hpp"

namespace faultline::http {

class Stream {
 public:
  using Deadline = std::chrono::steady_clock::time_point;

  virtual ~Stream() = default;

  // Queues more of the request. False: it cannot be continued.
  virtual bool send(std::string_view message) = 0;
  // Sends what is queued, connecting first if need be, all within `deadline`. Then it reads until something has arrived
  // or `until` has come. Returns how the stream has ended, once it has.
  virtual boost::asio::awaitable<std::optional<Exchange>> advance(Deadline until, Deadline deadline) = 0;
  // The data received since the last call: whole messages of gRPC, or pieces of an HTTP/1.1 body.
  std::vector<std::string> take() { return std::exchange(received_, {}); }
  // Ends the call in flight; there will be no other.
  virtual void abandon() = 0;

 protected:
  std::vector<std::string> received_;
};

// `request` is a whole HTTP/1.1 request. The body of a reply other than 200 is in the Exchange.
std::unique_ptr<Stream> make_chunked_stream(std::shared_ptr<Connection> connection, std::string request);

}  // namespace faultline::http
