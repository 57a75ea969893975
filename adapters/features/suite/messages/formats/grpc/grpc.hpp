// gRPC over HTTP/2 without TLS (RFC 9113).
#pragma once

#include "adapters/features/suite/messages/formats/libraries/ratis.hpp"
#include "schema.hpp"

namespace faultline::wire::formats {

// The messages of one call, which is one stream of HTTP/2.
class GrpcCall {
 public:
  GrpcCall(const ProtoSchema& schema, RatisCalls& ratis, std::uint64_t number, std::string name);

  void add(bool forth, std::string_view bytes, Decoded& decoded);
  // One side has sent its last frame. A unary call that the server ends without a reply has failed.
  void end(bool forth, Decoded& decoded);
  [[nodiscard]] bool has_ended(bool forth) { return sides_[forth].has_ended; }
  [[nodiscard]] std::size_t buffered() const { return sides_.forth.unread.size() + sides_.back.unread.size(); }

 private:
  struct Side {
    std::string unread;
    bool has_sent = false, has_ended = false;
  };
  WireMessage message_of(bool forth, std::string_view payload);

  RatisCalls& ratis_;
  std::uint64_t number_;
  std::string name_;
  const ProtoMethod* method_ = nullptr;
  Directions<Side> sides_;
  bool awaits_reply_ = false;
};

// Either side may speak first: the client with its preface, or the server with its settings.
Match match_http2(std::string_view bytes);
// The schema must outlive the reader.
std::unique_ptr<Reader> new_grpc_reader(const ProtoSchema& schema);

}  // namespace faultline::wire::formats
