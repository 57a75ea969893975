#include "majority_watch.hpp"

#include <fmt/format.h>

#include "adapters/live/repeating.hpp"

namespace faultline::live::remote {

std::optional<std::string> trouble_in_state(const NodeName& member, const Json& state) {
  if (state.at("state") == NodeDaemon::State::down) return member + " " + state.value("end", "");
  if (state.value("frozen", false)) return member + " was frozen";
  return std::nullopt;
}

MajorityWatch::MajorityWatch(const RemoteNodes& nodes) {
  for (const auto& node : nodes)
    threads_.push_back(repeat_every(std::chrono::milliseconds(200), [this, &node] { look_at(*node); }));
}

void MajorityWatch::rely_on(const std::vector<NodeName>& members) {
  const std::scoped_lock lock(mutex_);
  last_seen_.clear();
  for (const NodeName& member : members) last_seen_[member] = steady_now();
  why_lifted_.reset();
  silent_.reset();
}

std::optional<std::string> MajorityWatch::why_lifted() const {
  const std::scoped_lock lock(mutex_);
  return why_lifted_;
}

bool MajorityWatch::awaits_reply() const {
  const std::scoped_lock lock(mutex_);
  return silent_.has_value();
}

void MajorityWatch::look_at(RemoteNode& node) {
  // This is repeated, because a fault may have been on its way to the host.
  const auto state = node.link.ask({{"do", why_lifted() ? "lift" : "state"}});
  note_reply(node.link.node().name, state);
}

void MajorityWatch::note_reply(const NodeName& member, const Result<Json>& state) {
  constexpr Duration longest_silence = std::chrono::seconds(2);
  const std::scoped_lock lock(mutex_);
  if (silent_ == member) {
    // A container runtime may take seconds to tell how a member has ended.
    if (const auto trouble = state ? trouble_in_state(member, state.value()) : std::nullopt) why_lifted_ = trouble;
    silent_.reset();
  }
  if (why_lifted_) return;
  if (!state) {
    why_lifted_ = fmt::format("the host of {} was lost", member);
  } else if (last_seen_.contains(member)) {
    last_seen_[member] = steady_now();
    why_lifted_ = trouble_in_state(member, state.value());
  }
  for (const auto& [other, seen] : last_seen_) {
    if (why_lifted_ || steady_now() - seen <= longest_silence) continue;
    why_lifted_ = fmt::format("the host of {} did not answer for {}", other, to_text(longest_silence));
    silent_ = other;
  }
}

}  // namespace faultline::live::remote
