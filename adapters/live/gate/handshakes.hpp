// Handshakes: tells which bytes of one connection only open it or keep it alive. They are no messages, and never wait.
//
// A library that cannot complete a handshake backs off for seconds, and a script that waits for a node's first message does
// not mean its greeting. These pass: a TLS handshake; the frames of HTTP/2 that belong to no call; an HTTP/1 request that
// opens a tunnel or a stream, with the head of its response; and a first frame that the target's framer calls essential.
// A wrong guess can keep a test from reaching its situation, but cannot fail it, because no byte is changed. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <set>
#include <string>

#include <faultline/live/framer.hpp>

namespace faultline::live {

// The GET requests of a run that were answered with a response that stayed open, as those for the streams of etcd are.
using StreamRequests = std::set<std::string, std::less<>>;

class Handshakes {
 public:
  // Both arguments must outlive it. `framer` may be empty.
  Handshakes(StreamRequests& stream_requests, const MakeFramer& framer)
      : stream_requests_(stream_requests), framer_(framer) {}

  // Returns how many bytes at the start of this read are no message. `forth` says that the opener has sent them.
  // REQUIRES: it is called for every read of the connection.
  std::size_t read(bool forth, std::string_view bytes);
  // A message of the opener has reached the other end, so what comes back from now on may be an answer.
  void request_delivered() { has_request_ = true; }

 private:
  enum class Protocol : std::uint8_t { unknown, tls, http2, http1, other };
  struct Side {
    std::size_t reads = 0;
    std::string header;                                      // of the next record or frame, while it is incomplete
    std::size_t body_left = 0;                               // of the current one
    bool passes = true;                                      // the current one
    std::size_t encrypted_records = 0, encrypted_bytes = 0;  // since the TLS handshake
  };

  Side& side(bool forth) { return sides_[forth ? 0 : 1]; }
  void recognize(bool forth, std::string_view bytes);
  std::size_t read_records(bool forth, std::string_view bytes);
  bool tls_record_passes(bool forth, unsigned type, std::size_t size);
  std::size_t read_http1(bool forth, std::string_view bytes);

  StreamRequests& stream_requests_;
  const MakeFramer& framer_;
  Protocol protocol_ = Protocol::unknown;
  std::array<Side, 2> sides_;
  bool has_request_ = false;
  bool offers_http2_ = false;
  bool is_tls_established_ = false;
  std::size_t last_flight_read_ = 0;  // the opener's read with its first encrypted record
  std::string first_request_;         // its head, in HTTP/1
  bool opens_stream_ = false;
};

}  // namespace faultline::live
