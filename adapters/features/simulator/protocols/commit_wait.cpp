// Commit wait (Corbett et al., "Spanner", 2012, §4.1). The paper's TT.now() is the wall clock ± epsilon.
//
// The node that is asked stamps an operation with TT.now().latest; the key's owner keeps all versions. Nobody learns of a version before its
// stamp has certainly passed, so whatever begins later has a later stamp.
#include "parts.hpp"

namespace faultline::protocols::commit_wait {
namespace {

struct Stamped {
  Instant stamp{};
  Request request;
  FL_MESSAGE(Stamped, stamp, request)
};
struct Version {
  Instant stamp{};
  Value value;
  FL_MESSAGE(Version, stamp, value)
};

class Node final : public Replica {
 public:
  explicit Node(Seat seat) : Replica(seat), epsilon_(parse_duration(option("epsilon")).value()) {
    for (const Stamped& done : kept<Stamped>()) perform(done);
    on<Stamped>([this](NodeIndex, const Stamped& asked) {
      keep(asked);
      return perform(asked);
    });
  }

  void serve(const Request& request) override {
    const auto owner = static_cast<NodeIndex>(request.key.hash() % size());
    call<Version>(owner, Stamped{world.wall() + epsilon_, request}, 1, [=, this](const Replies<Version>& replies) {
      if (!replies.empty()) answer_after(request, replies.at(owner));
    });
  }

 private:
  struct Key {
    std::map<Instant, Value> versions{{Instant(), Value()}};
    Instant promised{};  // nothing up to this will change
  };

  std::optional<Version> perform(const Stamped& asked) {
    Key& key = keys_[asked.request.key];
    if (!done_.insert(asked.request.id).second) return std::nullopt;
    const Instant stamp = asked.request.reads() ? asked.stamp : std::max(asked.stamp, key.promised + Duration(1));
    key.promised = std::max(key.promised, stamp);
    if (!asked.request.reads()) key.versions[stamp] = asked.request.value;
    const auto seen = std::prev(key.versions.upper_bound(std::max(stamp, Instant())));
    return Version{seen->first, seen->second};
  }

  void answer_after(const Request& request, const Version& version) {
    if (world.wall() - epsilon_ > version.stamp) return answer(request, {version.value});
    after(version.stamp - (world.wall() - epsilon_) + timeout / 100, [=, this] { answer_after(request, version); });
  }

  Duration epsilon_;
  std::map<Value, Key> keys_;
  std::set<std::uint64_t> done_;
};

std::string expected(const SimResult& result) {
  if (had(result, {"clock"})) return "commit wait relies on clocks that stay within epsilon";
  const Duration epsilon = parse_duration(result.run.own.at("epsilon").word()).value(),
                 off = result.run.world->clock.wall_offset_max;
  return epsilon < off ? text_of("epsilon is ", to_text(epsilon), " and clocks are off by up to ", to_text(off),
                                 ", so reads may be stale by ", to_text(2 * (off - epsilon)))
                       : "";
}

}  // namespace

Target target() {
  return {.name = "commit-wait",
          .system = group_of<Node>(),
          .options = {{"epsilon", {"60ms"}, {"5ms"}}},
          .workloads = {"register"},
          .untolerated = {"membership", "clock"},
          .frames = {"Stamped", "Version"},
          .draw = wide_area,
          .expected = expected};
}

}  // namespace faultline::protocols::commit_wait
