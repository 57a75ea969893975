#include "links.hpp"

#include <cmath>

#include "adapters/live/network/traffic_counters.hpp"

namespace faultline::maelstrom {
namespace {

std::size_t memory_of(const Message& message) { return sizeof message + message.line.size() + message.body.size(); }

}  // namespace

bool is_client(std::string_view name) {
  return name.size() > 1 && name.front() == 'c' && name.find_first_not_of("0123456789", 1) == std::string_view::npos;
}

Duration Links::sample_latency() {
  using enum Latency::Distribution;
  if (latency_.distribution == constant) return latency_.mean;
  const double factor = latency_.distribution == uniform ? 2 * rng_.unit() : -std::log1p(-rng_.unit());
  return std::chrono::duration_cast<Duration>(latency_.mean * factor);
}

live::Link* Links::faulty_link(const Message& message) {
  if (shaped_.empty()) return nullptr;
  const auto found = shaped_.find({message.from, message.to});
  return found == shaped_.end() || found->second.is_clear() ? nullptr : &found->second;
}

void Links::hold(Instant until, Message message) {
  bytes_ += memory_of(message);
  in_flight_.emplace(until, std::move(message));
}

void Links::send(Message message, Instant now) {
  if (bytes_ > most_bytes) {
    ++overflows_;
    return;
  }
  const Instant due = is_client(message.source) ? now : now + sample_latency();
  live::Link* link = faulty_link(message);
  if (link == nullptr) return hold(due, std::move(message));
  const live::Fate fate = link->fate(due, message.line.size(), /*whole=*/true);
  message.is_lost = fate.lost || fate.damaged;
  message.is_delayed = true;
  if (fate.damaged) ++link->counters.corrupted;
  if (fate.late) ++link->counters.reordered;
  if (fate.copy_at && !message.is_lost) {
    ++link->counters.duplicated;
    hold(*fate.copy_at, message);
  }
  hold(fate.at, std::move(message));
}

std::optional<Message> Links::take(Instant now) {
  while (next_arrival() <= now) {
    Message message = std::move(in_flight_.extract(in_flight_.begin()).mapped());
    bytes_ -= memory_of(message);
    live::Link* link = faulty_link(message);
    if (const auto until = link != nullptr ? link->clogged_until(now) : std::nullopt) {
      if (!message.is_clogged) ++link->counters.held;
      message.is_clogged = message.was_kept = true;
      hold(*until, std::move(message));
      continue;
    }
    if (is_cut(message.source, message.to)) {
      ++dropped_;
      message.is_lost = true;
    }
    return message;
  }
  return std::nullopt;
}

void Links::shape(const live::Traffic& traffic, Instant now) {
  for (auto& [name, link] : shaped_) link.set({});
  for (const auto& [name, faults] : traffic)
    shaped_.try_emplace(name, rng_.fork(name.first).fork(name.second)).first->second.set(faults);
  for (auto& [due, message] : std::exchange(in_flight_, {})) {
    const bool may_be_free = message.is_clogged || (message.is_delayed && faulty_link(message) == nullptr);
    in_flight_.emplace(may_be_free ? std::min(due, now) : due, std::move(message));
  }
}

bool Links::is_cut(const NodeName& from, const NodeName& to) const {
  const auto deaf = grudge_.find(to);
  return deaf != grudge_.end() && deaf->second.contains(from);
}

bool Links::drops(const NodeName& node, std::size_t worker) {
  const bool is_dropped = client_cuts_.contains(node) && client_cuts_.at(node).contains(worker);
  if (is_dropped) ++dropped_;
  return is_dropped;
}

live::NetworkCounters Links::counters() const {
  live::TrafficCounters traffic;
  for (const auto& [name, link] : shaped_) traffic += link.counters;
  live::NetworkCounters counters{{"dropped_packets", dropped_}};
  live::add_counters(counters, traffic);
  return counters;
}

}  // namespace faultline::maelstrom
