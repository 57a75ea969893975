// Replica: one boot of a node, with what most protocols need: typed messages, timers, calls, a journal, and invariants.
//
// One thread, and the node's own monotonic time. A kill destroys it, with its timers and calls; only what was kept comes back. Messages may be lost,
// late, doubled and out of order; damaged ones are dropped. A node whose disk fails stops, and one whose disk has lost what was kept stays down.
#pragma once

#include <functional>

#include <faultline/sim/key_values.hpp>
#include <faultline/sim/target.hpp>

namespace faultline::sim {

class Group;

// What a constructor hands on to that of Replica.
struct Seat {
  Surroundings& world;
  Group& group;
};

class Replica : public Daemon {
 public:
  explicit Replica(Seat seat);

  virtual void serve(const Request& /*request*/) {}
  // Once all is healed, this has to become equal on all nodes that run.
  [[nodiscard]] virtual std::string summary() const { return {}; }

  void wake() final;
  void receive(NodeIndex from, std::string bytes) final;
  void request(Connection from, std::string bytes) final;
  [[nodiscard]] bool leads() const final { return role_ == "leader"; }

 protected:
  template <class Reply>
  using Replies = std::map<NodeIndex, Reply>;
  static constexpr NodeIndex everybody = no_node;  // itself, too
  static constexpr Duration timeout = usual_timeout;

  [[nodiscard]] NodeIndex self() const { return world.node(); }
  [[nodiscard]] NodeIndex size() const;
  [[nodiscard]] std::size_t majority() const { return size() / 2 + 1; }
  [[nodiscard]] const std::string& option(const std::string& name) const;
  static std::string name(NodeIndex node) { return text_of("n", node + 1); }
  // Faults aim at the "leader"; pictures show every role but "follower".
  void become(std::string_view role);

  // --- messages ---

  // `handle(from, message)`. What it returns, if anything, is the reply to a call; an empty optional is silence.
  template <class Message, class Handle>
  void on(Handle handle) {
    handlers_[Message::kind] = [this, handle](NodeIndex from, const Frame& frame) {
      const auto message = decode<Message>(frame.body);
      if constexpr (std::is_void_v<decltype(handle(from, message))>) {
        (void)this, handle(from, message);
      } else if (const std::optional reply = handle(from, message)) {
        post(from, framed(*reply), frame.call, true);
      }
    };
  }
  template <class Message>
  void send(NodeIndex to, const Message& message) {
    post(to, framed(message), 0, false);
  }
  // `then(replies)`, once: when so many are there, or with fewer after `limit`.
  template <class Reply, class Message, class Then>
  void call(NodeIndex to, const Message& message, std::size_t needed, Then then, Duration limit = timeout) {
    begin_call(to, framed(message), limit, {needed, [then](const Replies<std::string>& bodies) {
                                              Replies<Reply> replies;
                                              for (const auto& [from, body] : bodies)
                                                replies.emplace(from, decode<Reply>(body));
                                              then(replies);
                                            }});
  }

  // --- clients ---

  // From any node.
  void answer(const Request& request, const Answer& answer);
  // To be served there instead. It is refused if it was forwarded before, or if that is no other node.
  void forward(NodeIndex to, const Request& request);

  // --- time ---

  void after(Duration delay, std::function<void()> act);
  // Give or take a quarter, so that nodes fall out of step.
  void every(Duration period, std::function<void()> act);

  // --- the journal ---

  // Durable when it returns.
  template <class Record>
  void keep(const Record& record) {
    append(framed(record));
  }
  // By earlier boots, in order.
  template <class Record>
  [[nodiscard]] std::vector<Record> kept() const {
    std::vector<Record> records;
    for (const Frame& frame : kept_) {
      if (frame.name == Record::kind) records.push_back(decode<Record>(frame.body));
    }
    return records;
  }

  // --- for the observer ---

  // The invariant that all that any boot of any node ever claims of this subject is equal.
  void claim(const std::string& invariant, const std::string& subject, const std::string& what);
  void violate(const std::string& invariant, const std::string& subject, const std::string& sentence);
  // A sentence for the story, after this node's name. One with a subject is only told if that is what went wrong.
  template <class... Parts>
  void tell(const std::string& subject, const Parts&... parts) {
    if (world.is_traced()) record_step(subject, text_of(name(self()), " ", parts...));
  }

  Surroundings& world;
  Group& group;
  Rng rng;

 private:
  struct Frame {
    std::string name, body, printed = {};
    std::uint64_t call = 0;
    bool is_reply = false;
    FL_MESSAGE(Frame, name, body, call, is_reply)
  };
  struct Call {
    std::size_t needed;
    std::function<void(const Replies<std::string>&)> then;
    Replies<std::string> replies = {};
  };

  template <class Message>
  [[nodiscard]] Frame framed(const Message& message) const {
    return {std::string(Message::kind), encode(message),
            world.is_traced() ? text_of(Message::field_names, " = ", message) : ""};
  }
  void post(NodeIndex to, Frame frame, std::uint64_t call, bool is_reply);
  void begin_call(NodeIndex to, Frame frame, Duration limit, Call call);
  void end_call(std::uint64_t id);
  Result<void> recover();
  void append(const Frame& record);
  void stop_unless(const Result<void>& done);
  void record_step(const std::string& subject, const std::string& sentence);

  std::map<std::string_view, std::function<void(NodeIndex, const Frame&)>> handlers_;
  std::multimap<Instant, std::function<void()>> timers_;
  std::map<std::uint64_t, Call> calls_;
  std::string role_ = "follower";
  std::vector<Frame> kept_;
  std::unique_ptr<File> journal_;
  bool has_stopped_ = false;
};

}  // namespace faultline::sim
