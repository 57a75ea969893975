// A Decoder turns the bytes of one connection between two nodes into messages. It never changes or holds back a byte,
// and knows none of Raft's rules. Thread rules: one thread at a time uses a Formats and all of its decoders.
#pragma once

#include <faultline/result.hpp>
#include <faultline/value.hpp>

#include <chrono>
#include <filesystem>
#include <memory>

#include "history/notes/raft/raft_message.hpp"

namespace faultline::wire {

inline constexpr std::size_t largest_message = std::size_t{16} << 20U, deepest_nesting = 64;

struct WireMessage {
  enum class Role : std::uint8_t { one_way, request, reply };
  Role role = Role::one_way;
  std::uint64_t call = 0;  // A request and its reply have the same number, which is unique on their connection.
  // "POST /raft/append", "raft.Raft/AppendEntries" or "Raft.RequestVote". A reply has the name of its request.
  std::string name = {};
  // Fields have their names, and those that the format leaves out for being zero are filled in. Text is valid UTF-8.
  // It is null if the message has no body, or one that is no structured data.
  Value body = {};
  bool is_error = false;                    // The transport reports that the call has failed, as HTTP 500 does.
  std::optional<RaftMessage> meaning = {};  // Only the format of a known Raft library has it, and always.
  bool is_first_chunk = true, is_last_chunk = true;  // of a snapshot whose meaning is given
};

struct Decoded {
  std::vector<WireMessage> messages = {};
  // Not empty: why some bytes, which may have held a message, could not be read. It is a clause, with a remedy if there
  // is one: "the connection is encrypted with TLS".
  std::string problem = {};
};

class Decoder {
 public:
  virtual ~Decoder() = default;
  // Takes the next bytes of one direction; `forth` is that from the node that opened the connection. A message is
  // returned with the first bytes that could let its receiver act on it, however the stream is cut.
  virtual Decoded read(bool forth, std::string_view bytes) = 0;
  // "JSON over HTTP", "gRPC", "hashicorp/raft"; empty until it is known.
  [[nodiscard]] virtual std::string_view format() const = 0;
};

struct FormatOptions {
  std::vector<std::filesystem::path> protos = {};  // the .proto files of a system that uses gRPC
  std::vector<std::string> program = {};           // the command of a decoder program, which then reads everything
  std::filesystem::path directory = {};            // in which that program runs
  std::filesystem::path program_log = {};          // for its stderr; empty: that is discarded
  std::chrono::seconds answer_limit{1};            // during its answer, all traffic between the nodes waits
};

// What the connections of one cluster share. It must outlive its decoders.
class Formats {
 public:
  // Bad input: a .proto file cannot be read, or the program does not start.
  static Result<std::unique_ptr<Formats>> open(const FormatOptions& options);
  virtual ~Formats() = default;
  // The decoder recognises the format by the first bytes. A datagram is a connection of its own, with one read.
  virtual std::unique_ptr<Decoder> new_connection() = 0;
};

}  // namespace faultline::wire
