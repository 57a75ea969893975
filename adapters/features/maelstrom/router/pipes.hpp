// Pipes are the stdin and stdout of all nodes, as lines. Only wait() blocks, and each buffer is bounded.
//
// Thread rules: one thread at a time, except for wait() and wake(). REQUIRES: SIGPIPE is ignored.
#pragma once

#include <faultline/live/network.hpp>

#include "history/base/descriptor.hpp"

namespace faultline::maelstrom {

class Pipes {
 public:
  // A line may be this long, and so much may wait for a node that does not read.
  static constexpr std::size_t most_bytes = std::size_t{16} << 20U;

  explicit Pipes(std::size_t nodes) : nodes_(nodes) {}

  Result<void> set_up();
  // Makes new pipes for the node. Its input begins with `first_line`.
  Result<live::DaemonStreams> open(std::size_t node, const std::string& first_line);
  void close_daemon_ends(std::size_t node);
  [[nodiscard]] bool has_ended(std::size_t node) const { return nodes_[node].has_ended; }

  // Queues the line for flush(). Returns false if too much is queued.
  bool write(std::size_t node, std::string_view line);
  void flush();
  // Returns the lines that one read has completed. One that grows beyond most_bytes is returned without its end.
  std::vector<std::string> read(std::size_t node);
  // Whether the last read found the pipe nearly full, so that the node may have had to wait.
  [[nodiscard]] bool was_full(std::size_t node) const { return nodes_[node].was_full; }

  // Returns the nodes that have written something. It also returns when a full pipe has room again, and after wake().
  [[nodiscard]] std::vector<std::size_t> wait(Duration limit) const;
  void wake() const;

 private:
  struct Node {
    Descriptor input, output, daemon_input, daemon_output;
    std::string queued, partial_line;
    std::size_t written = 0;  // of `queued`
    bool has_ended = false, was_full = false;
  };

  void flush(Node& node);
  void close(Node& node);

  std::vector<Node> nodes_;
  Descriptor poller_, bell_;
  std::string chunk_ = std::string(std::size_t{64} << 10U, '\0');
};

}  // namespace faultline::maelstrom
