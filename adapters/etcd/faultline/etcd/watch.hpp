// One watch stream as a client sees it: the `watch` operations of docs/internals/etcd.md to etcd's messages, and back.
// Pure.
//
// Messages are in the JSON form of the gateway, one object each. Fragments are joined. An answer to a progress request
// names no watch; it is recorded for every watch that is created and not being cancelled, as etcd's own client delivers
// it. Events that arrive after the client has cancelled their watch are dropped: etcd forgets the watch's options at
// once.
#pragma once

#include <map>

#include <faultline/etcd/codec.hpp>

namespace faultline::etcd {

inline constexpr const char* watch_path = "/v3/watch";

// Whether the operation begins a new stream.
inline bool opens_stream(const Event& invocation) { return invocation.value.get("open") == Value(true); }
// How long it reads.
Duration wait_of(const Event& invocation);

class WatchStream {
 public:
  // The ids in messages. etcd's grpc-proxy ignores the id that a client asks for, and counts the watches of a stream from
  // 0. Asking for just those ids works with and without it.
  enum class Ids : std::uint8_t { as_in_history, sequential };

  explicit WatchStream(std::string key_prefix, Ids ids = Ids::as_in_history)
      : prefix_(std::move(key_prefix)), ids_(ids) {}

  // The messages to send for this operation.
  std::vector<std::string> requests(const Event& invocation);
  // They cannot be sent: the stream takes requests only when it is opened.
  void leave_unsent() { has_unsent_ = true; }
  // A part of the server's messages, each of which ends with a newline.
  void receive(std::string_view bytes);
  void close(std::string why);
  [[nodiscard]] bool is_closed() const { return !closed_.empty(); }
  // With everything that was received since the last one. Always `ok`.
  Completion complete(const Event& invocation);

 private:
  struct Watch {
    std::int64_t name = 0;  // in the history
    std::int64_t responses = 0;
    bool is_open = false, is_cancelled = false;  // by this client
    std::vector<Value> fragments;                // events of a response that is not whole yet
  };

  Result<void> receive_message(std::string_view message);
  std::int64_t id_of(std::int64_t name);
  void record(std::int64_t id, std::vector<Value::Entry> fields);

  std::string prefix_, partial_, closed_;
  std::map<std::int64_t, Watch> watches_;  // by the id in messages
  Ids ids_;
  std::map<std::int64_t, std::int64_t> id_by_name_;
  std::vector<Value> responses_;
  bool has_unsent_ = false;
  std::string damage_;  // see Completion
};

}  // namespace faultline::etcd
