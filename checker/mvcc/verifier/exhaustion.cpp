// Confirms that a history has no legal log, by trying every cause at every revision that needs one.
//
// It starts just before the revision that the certificate names, and assumes nothing about the unowned revisions
// before that. While some assignment survives, it starts earlier.
#include <algorithm>

#include "store.hpp"
#include "verify.hpp"

namespace faultline::mvcc::verifier {
namespace {

class Exhaustion {
 public:
  Exhaustion(const Script& script, std::uint64_t steps, const std::function<bool()>& stop)
      : script_(script), evidence_(script.evidence), stop_(stop), most_steps_(steps) {
    const Operations& all = evidence_.all;
    const auto writes = [](const RequestStep& step) { return step.kind != RequestStep::Kind::range; };
    for (const auto& [lease, keys] : script.lease_keys) candidates_.push_back({.lease = lease});
    for (const OperationIndex o : evidence_.operations) {
      if (!all.requests[o].is_indeterminate()) continue;
      if (const auto [revision, took_else] = evidence_.positions[o]; revision > 0) {
        shown_[revision] = {revision, o, took_else};
        continue;
      }
      for (const bool is_else : {false, true}) {
        if (std::ranges::any_of(all.branch(all.requests[o], is_else), writes)) candidates_.push_back({0, o, is_else});
      }
    }
  }

  // Throws Mismatch if the history fails whatever its unowned revisions hold.
  Verification::Outcome run(Revision failed_at) {
    using enum Verification::Outcome;
    constexpr int most_attempts_out_of_steps = 3;
    const std::vector<Revision> unowned = pass_until(no_revision).second;
    const auto before = static_cast<std::size_t>(std::ranges::upper_bound(unowned, failed_at) - unowned.begin());
    int out_of_steps = 0;
    for (std::size_t width = 1; out_of_steps < most_attempts_out_of_steps && !stop_(); width *= 2) {
      const bool is_from_start = width >= before;
      const Verification::Outcome outcome = try_all(pass_until(is_from_start ? 0 : unowned[before - width]).first);
      if (outcome == confirmed) return confirmed;
      if (is_from_start) return outcome == rejected && replay(evidence_, survivor_).empty() ? rejected : not_confirmed;
      out_of_steps += outcome == not_confirmed;
    }
    return not_confirmed;
  }

 private:
  struct Frame {
    Store store;
    Revision revision = 0;
    std::size_t left = 0;  // options: the candidates below this index, of which one past the last is another client
  };

  // The next revision that no reply gives an owner, or 0.
  Revision next_open(Store& store) const {
    Revision revision = store.next_unowned();
    for (; shown_.contains(revision); revision = store.next_unowned()) store.run(shown_.at(revision));
    return revision;
  }

  // The store before the first open revision from `start` on, and the open revisions that it has passed.
  [[nodiscard]] std::pair<Store, std::vector<Revision>> pass_until(Revision start) const {
    Store store(script_);
    std::vector<Revision> passed;
    for (Revision revision = next_open(store); revision != 0 && revision < start; revision = next_open(store)) {
      passed.push_back(revision);
      const auto owned = shown_.upper_bound(revision);
      store.pass_unknown(std::min(start, owned == shown_.end() ? no_revision : owned->first) - 1);
    }
    return {std::move(store), std::move(passed)};
  }

  // `rejected` if some assignment gives every reply.
  Verification::Outcome try_all(Store start) {
    using enum Verification::Outcome;
    const std::size_t options = candidates_.size() + (evidence_.all.scope.others_write ? 1 : 0);
    const std::uint64_t steps_per_copy = 8 + (evidence_.all.keys.size() + script_.lease_keys.size()) / 4;
    const Revision first = next_open(start);
    std::vector<Frame> frames{{std::move(start), first, options}};
    for (std::uint64_t steps = 0; !frames.empty(); ++steps) {
      Frame& frame = frames.back();
      if (frame.revision == 0) {
        survivor_ = causes_of(std::span(frames).first(frames.size() - 1));
        return rejected;
      }
      if (frame.left == 0) {
        frames.pop_back();
        continue;
      }
      const bool is_foreign = --frame.left == candidates_.size();
      const OperationIndex request = is_foreign ? none : candidates_[frame.left].operation;
      if (request != none && evidence_.floors[request] >= frame.revision) continue;
      if (steps > most_steps_ || stop_()) return not_confirmed;
      Store store = frame.store;
      const std::optional<Revision> next = try_option(store, frame);
      steps += steps_per_copy + frames.size() / 4 + (store.position() - frame.store.position()) / 4;
      if (next) frames.push_back({std::move(store), *next, options});
    }
    return confirmed;
  }

  std::optional<Revision> try_option(Store& store, const Frame& frame) const {
    try {
      if (frame.left == candidates_.size()) {
        store.pass_foreign(frame.revision);
      } else {
        store.run(candidates_[frame.left]);
      }
      return next_open(store);
    } catch (const Mismatch&) {
      return std::nullopt;
    }
  }

  [[nodiscard]] std::vector<MvccProof::Cause> causes_of(std::span<const Frame> frames) const {
    std::vector<MvccProof::Cause> causes;
    for (const auto& [revision, cause] : shown_) causes.push_back(cause);
    for (const Frame& frame : frames) {
      if (frame.left < candidates_.size()) causes.emplace_back(candidates_[frame.left]).revision = frame.revision;
    }
    std::ranges::sort(causes, {}, &MvccProof::Cause::revision);
    return causes;
  }

  const Script& script_;
  const Evidence& evidence_;
  const std::function<bool()>& stop_;
  const std::uint64_t most_steps_;  // of one attempt
  std::vector<MvccProof::Cause> candidates_, survivor_;
  std::map<Revision, MvccProof::Cause> shown_;  // the indeterminate requests of which a reply shows a value
};

}  // namespace

Verification::Outcome exhaust_logs(const Evidence& whole, Revision failed_at, std::uint64_t steps,
                                   const std::function<bool()>& stop) {
  // The store gives each lease one life, and a second grant may have begun another.
  for (const auto& [id, lease] : whole.leases) {
    if (id != 0 && lease.grants > 1) return Verification::Outcome::not_confirmed;
  }
  try {
    const Script script(whole);
    return Exhaustion(script, steps, stop).run(failed_at);
  } catch (const Mismatch&) {
    return Verification::Outcome::confirmed;
  }
}

}  // namespace faultline::mvcc::verifier
