// Primary and backups with leases (Gray and Cheriton 1989) and fencing tokens (the sequencers of Burrows, "Chubby", 2006).
// n1 gives out the lease and owns the storage. The holder answers reads from its cache, and writes to the storage under its token.
#include "parts.hpp"

namespace faultline::protocols::leases {
namespace {

struct Acquire {
  FL_MESSAGE(Acquire, )
};
struct Write {
  std::uint64_t token = 0;
  Request request;
  FL_MESSAGE(Write, token, request)
};
struct Grant {
  std::uint64_t token = 0, writes = 0;
  NodeIndex holder = no_node;
  KeyValues store;
  Answer result;  // of the last write
  FL_MESSAGE(Grant, token, writes, holder, store, result)
};

class Node final : public Replica {
 public:
  explicit Node(Seat seat) : Replica(seat) {
    if (self() != service) {
      every(timeout / 2, [this] { renew(); });
      return;
    }
    for (const Write& write : kept<Write>()) apply(write);
    ends_ = world.monotonic() + margin + lease;  // one from before the restart may still run
    on<Acquire>([this](NodeIndex from, const Acquire&) { return grant(from); });
    on<Write>([this](NodeIndex, const Write& write) -> std::optional<Grant> {
      if (write.token != known_.token || done_.contains(write.request.id)) return std::nullopt;
      keep(write);
      return apply(write);
    });
  }

  void serve(const Request& request) override {
    if (!leads() || holders_time() >= ends_) return forward(known_.holder, request);
    if (request.reads()) return answer(request, known_.store.apply(request));
    call<Grant>(
        service, Write{known_.token, request}, 1,
        [=, this](const Replies<Grant>& replies) {
          if (replies.empty()) return;
          learn(replies.at(service));
          answer(request, replies.at(service).result);
        },
        10 * timeout);
  }

 private:
  static constexpr NodeIndex service = 0;
  static constexpr Duration lease = 2 * timeout, margin = timeout;  // for clocks that run apart

  Instant holders_time() { return world.monotonic(); }

  Grant grant(NodeIndex from) {
    if (world.monotonic() >= ends_) {
      keep(Write{++known_.token});
      known_.holder = from;
      tell("", "gives the lease to ", name(from), " with token ", known_.token);
    }
    if (known_.holder == from) ends_ = world.monotonic() + margin + lease;
    return known_;
  }

  Grant apply(const Write& write) {
    known_.token = std::max(known_.token, write.token);
    known_.writes += write.request.f.empty() ? 0 : 1;
    known_.result = known_.store.apply(write.request);
    done_.insert(write.request.id);
    return known_;
  }

  // The lease counts from the question, not from the answer.
  void renew() {
    call<Grant>(service, Acquire{}, 1, [this, asked = holders_time()](const Replies<Grant>& replies) {
      if (replies.empty()) return;
      if (replies.at(service).holder == self()) ends_ = asked + lease;
      learn(replies.at(service));
    });
  }

  void learn(const Grant& grant) {
    if (std::pair(grant.token, grant.writes) >= std::pair(known_.token, known_.writes)) known_ = grant;
    become(known_.holder == self() ? "leader" : "follower");
  }

  Grant known_;
  Instant ends_ = Instant::min();
  std::set<std::uint64_t> done_;
};

}  // namespace

Target target() {
  return {.name = "leases", .system = group_of<Node>(), .frames = {"Grant", "Write"}, .draw = wide_area};
}

}  // namespace faultline::protocols::leases
