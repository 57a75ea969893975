// Multi-Paxos (Lamport, "Paxos Made Simple", 2001, §3): a log of instances, and a leader who does phase 1 once for all of them.
// The paper's instance is a slot, its proposal number a Ballot, its no-op a Request without `f`. Reads go through the log.
#include "parts.hpp"

namespace faultline::protocols::multi_paxos {
namespace {

using Slot = std::uint64_t;

struct Prepare {
  Ballot ballot;
  Slot from = 0;
  FL_MESSAGE(Prepare, ballot, from)
};
struct Accept {
  Ballot ballot;
  Slot slot = 0;
  Request command;
  FL_MESSAGE(Accept, ballot, slot, command)
};
struct Promise {
  std::map<Slot, Accept> accepted;
  FL_MESSAGE(Promise, accepted)
};
struct Chosen {
  std::map<Slot, Request> commands;
  FL_MESSAGE(Chosen, commands)
};
struct Heartbeat {
  Ballot ballot;
  Slot applied = 0;
  FL_MESSAGE(Heartbeat, ballot, applied)
};
struct Fetch {
  Slot from = 0;
  FL_MESSAGE(Fetch, from)
};

class Node final : public Replica {
 public:
  explicit Node(Seat seat) : Replica(seat) {
    for (const Prepare& promise : kept<Prepare>()) promised_ = promise.ballot;
    for (const Accept& accept : kept<Accept>()) accepted_[accept.slot] = accept;
    on<Prepare>([this](NodeIndex, const Prepare& asked) {
      return follows(asked.ballot) ? std::optional(Promise{{accepted_.lower_bound(asked.from), accepted_.end()}})
                                   : std::nullopt;
    });
    on<Accept>([this](NodeIndex, const Accept& asked) -> std::optional<Ack> {
      if (!follows(asked.ballot)) return std::nullopt;
      keep(accepted_[asked.slot] = asked);
      return Ack{};
    });
    on<Heartbeat>([this](NodeIndex from, const Heartbeat& beat) {
      if (follows(beat.ballot) && beat.applied > applied_) send(from, Fetch{applied_});
    });
    on<Fetch>([this](NodeIndex from, const Fetch& fetch) {
      send(from, Chosen{{chosen_.lower_bound(fetch.from), chosen_.end()}});
    });
    on<Chosen>([this](NodeIndex, const Chosen& chosen) { learn(chosen); });
    every(timeout / 2, [this] {
      leads() ? send(everybody, Heartbeat{promised_, applied_}) : ++silence_ > 3 ? campaign() : void();
    });
  }

  void serve(const Request& request) override {
    if (!leads()) return forward(promised_.second, request);
    propose({promised_, next_++, request});
  }
  [[nodiscard]] std::string summary() const override { return text_of(applied_, " slots applied"); }

 private:
  bool follows(Ballot ballot) {
    if (ballot < promised_) return false;
    if (ballot > promised_) {
      keep(Prepare{promised_ = ballot});
      become("follower");
    }
    silence_ = 0;
    return true;
  }

  void campaign() {
    const Prepare prepare{{promised_.first + 1, self()}, applied_};
    follows(prepare.ballot);
    call<Promise>(everybody, prepare, majority(), [=, this](const Replies<Promise>& promises) {
      if (promises.size() >= majority() && promised_ == prepare.ballot) lead(prepare.from, promises);
    });
  }

  void lead(Slot from, const Replies<Promise>& promises) {
    become("leader");
    tell("", "leads in ballot ", promised_, " from slot ", from);
    std::map<Slot, Accept> highest;
    for (const auto& [node, promise] : promises) {
      for (const auto& [slot, accept] : promise.accepted) {
        if (accept.ballot > highest[slot].ballot) highest[slot] = accept;
      }
    }
    for (next_ = from; highest.lower_bound(next_) != highest.end(); ++next_)
      propose({promised_, next_, highest[next_].command});
  }

  void propose(const Accept& proposal) {
    if (proposal.ballot != promised_) return;
    call<Ack>(
        everybody, proposal, majority(),
        [=, this](const Replies<Ack>& acks) {
          acks.size() >= majority() ? send(everybody, Chosen{{{proposal.slot, proposal.command}}}) : propose(proposal);
        },
        3 * timeout);
  }

  void learn(const Chosen& chosen) {
    chosen_.insert(chosen.commands.begin(), chosen.commands.end());
    for (; chosen_.contains(applied_); ++applied_) {
      const Request& command = chosen_[applied_];
      claim("agreement", text_of("slot ", applied_), command_text(command));
      const Answer result = store_.apply(command);
      if (command.origin == self()) answer(command, result);
    }
  }

  Ballot promised_;
  std::map<Slot, Accept> accepted_;
  std::map<Slot, Request> chosen_;
  Slot applied_ = 0, next_ = 0;
  int silence_ = 0;
  KeyValues store_;
};

}  // namespace

Target target() {
  return {
      .name = "multi-paxos", .system = group_of<Node>(), .frames = {"Prepare", "Promise", "Accept"}, .draw = wide_area};
}

}  // namespace faultline::protocols::multi_paxos
