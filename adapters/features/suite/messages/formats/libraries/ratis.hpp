// The gRPC services of Apache Ratis 3. The field numbers are those of its Raft.proto. The log begins at index 0.
#pragma once

#include <map>

#include "libraries.hpp"

namespace faultline::wire::formats {

// The calls of one connection. Appends share a stream, and are paired by their call ids.
class RatisCalls {
 public:
  static bool has_method(std::string_view name) { return name.starts_with("ratis.grpc."); }
  WireMessage message_of(bool forth, std::uint64_t stream, std::string_view name, std::string_view payload);
  void forget(std::uint64_t stream);

 private:
  struct Call {
    std::uint64_t number;
    RaftKind kind;
    std::optional<std::int64_t> term;
  };
  std::map<std::pair<std::uint64_t, std::uint64_t>, Call> open_;  // by stream and call id
  std::uint64_t calls_ = 0;
};

}  // namespace faultline::wire::formats
