// Gate: the place where messages between nodes wait until a script of the Raft suite lets them pass or loses them.
//
// A transport submits each message while the gate is engaged, which is the fault `gate`. The run loop takes the new ones,
// and decides each sooner or later. Any thread may call it; callbacks run without its lock, and must return at once.
#pragma once

#include <atomic>
#include <filesystem>
#include <functional>
#include <memory>
#include <mutex>

#include "message_reader.hpp"
#include "nemesis/gated_message.hpp"

namespace faultline::live {

class MessageLog;

class Gate {
 public:
  using Decided = std::function<void(bool passes)>;
  struct Counters {
    std::int64_t passed = 0, lost = 0;
  };
  // A message that finds so many waiting is lost at once.
  static constexpr std::size_t most_waiting = 2048;

  // A message that passes after so long was held back by the script, and did not just wait for its sender's status.
  static constexpr Duration time_to_decide = std::chrono::milliseconds(100);

  // Stores each message with its fate for the run's page. A transport that knows more about them stores them itself.
  void log_to(const std::filesystem::path& run_directory);
  // REQUIRES: no transport runs yet.
  void read_with(std::shared_ptr<MessageReader> reader) { reader_ = std::move(reader); }
  // Null if messages are not read.
  [[nodiscard]] MessageReader* reader() const { return reader_.get(); }
  // A transport need not submit anything while this is false.
  [[nodiscard]] bool is_engaged() const { return is_engaged_; }
  // Sets the message's id. `decided` is called once, from any thread and perhaps before this returns.
  // `reset_sender` breaks the connection at the sender's end alone, if the transport can do that.
  void submit(suite::GatedMessage message, Decided decided, std::function<void()> reset_sender = {},
              const ReadMessages& read = {});
  // A transport reports that a node has closed a connection, so the message that waits for it there cannot arrive.
  void note_closed(std::uint64_t connection, const NodeName& node);

  // A transport reports how long a new connection waited before it was even accepted.
  void note_accepted(Duration waited, Instant now);
  void note_overload() { was_overloaded_ = true; }
  // Whether that was called, or connections kept waiting for seconds. The nodes' timeouts were then Faultline's doing.
  [[nodiscard]] bool was_overloaded() const { return was_overloaded_; }

  void engage();
  // All waiting messages pass, in the order of their arrival. Returns the counts since engage().
  Counters release();

  // The messages that were submitted since the last call. Their time of arrival is `now`.
  std::vector<suite::GatedMessage> take_arrivals(Instant now);
  // The ids of the waiting messages whose receivers have closed their connections since the last call.
  std::vector<std::uint64_t> take_undeliverable();
  // The messages of these links pass at once, so that a busy run loop does not slow them down.
  void set_free_links(std::set<suite::Link> links);
  // Until release(), a transport lets no new connection reach its receiver.
  void hold_new_connections() { holds_new_connections_ = true; }
  [[nodiscard]] bool holds_new_connections() const { return holds_new_connections_ && is_engaged_; }
  // An id that no longer waits is ignored.
  void decide(std::uint64_t id, bool passes);
  void reset_sender(std::uint64_t id);

  // `wake` is called for each arrival and each announce(). It is not called after it has been replaced.
  void on_news(std::function<void()> wake);
  // Says that a status which the script has asked for is there.
  void announce();
  // Whether there was an arrival or an announcement since the last call.
  bool take_news() { return has_news_.exchange(false); }

 private:
  struct Waiting {
    suite::GatedMessage message;
    std::chrono::steady_clock::time_point since;
    Decided decided;
    std::function<void()> reset_sender = {};
    std::string type = {}, body = {};
  };

  void record(const Waiting& waiting, bool passes);

  std::shared_ptr<MessageReader> reader_;
  std::atomic<bool> is_engaged_ = false, has_news_ = false, was_overloaded_ = false, holds_new_connections_ = false;
  std::mutex mutex_;  // guards the rest
  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Waiting> waiting_;
  std::vector<suite::GatedMessage> arrivals_;
  std::vector<std::uint64_t> undeliverable_;
  std::set<suite::Link> free_links_;
  Counters counters_;
  Instant first_late_ = {}, last_late_ = {};  // of the latest series of late connections
  std::shared_ptr<MessageLog> log_;
  std::function<void()> wake_;
};

}  // namespace faultline::live
