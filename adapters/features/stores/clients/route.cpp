#include "route.hpp"

#include <algorithm>

namespace faultline::systems {

NodeName Route::next(bool needs_leader, std::span<const NodeName> leaders) const {
  if (redirect_) return *redirect_;
  if (!needs_leader || std::ranges::count(leaders, home_) > 0) return home_;
  return leaders.empty() ? guess_ : leaders.front();
}

void Route::answered(const NodeName& node, bool needs_leader, const Answer& answer,
                     const std::optional<NodeName>& redirect) {
  const bool has_served = answer.is_served();
  if (redirect || !has_served) redirect_ = redirect;
  if (!needs_leader) return;
  const auto position = static_cast<std::size_t>(std::ranges::find(nodes_, node) - nodes_.begin());
  guess_ = has_served ? node : nodes_[(position + 1) % nodes_.size()];
}

NodeName WorkerRoutes::next_read(bool needs_leader, std::span<const NodeName> leaders) {
  NodeName usual = reads_.next(needs_leader, leaders);
  if (!reader_) return usual;
  if (needs_leader) {
    const auto claims = [&](const NodeName& node) { return std::ranges::count(leaders, node) > 0; };
    return claims(*reader_) && !claims(home_) ? *reader_ : usual;
  }
  // Every other read still begins at the worker's own node, which may one day answer it itself.
  is_turn_of_reader_ = !is_turn_of_reader_;
  return is_turn_of_reader_ ? *reader_ : usual;
}

void WorkerRoutes::read_answered(const Trip& trip, bool needs_leader, const Answer& answer) {
  reads_.answered(trip.asked, needs_leader, answer, trip.redirect);
  if (reader_ == trip.asked && (!answer.is_ok() || trip.answered != trip.asked)) reader_.reset();
  const bool is_at_leader = answer.is_ok() && (needs_leader || answer.was_redirected);
  if (is_at_leader && (!reader_ || needs_leader)) reader_ = trip.answered;
}

std::optional<NodeName> WorkerRoutes::visited_by_write(const NodeName& asked) const {
  return asked == home_ ? writer_ : asked;
}

NodeName WorkerRoutes::doubt_hint(const NodeName& hinted) {
  is_turn_of_home_ = !is_turn_of_home_;
  return is_turn_of_home_ ? home_ : hinted;
}

NodeName WorkerRoutes::other_than(const NodeName& node) {
  while (nodes_[++detours_ % nodes_.size()] == node) {
  }
  return nodes_[detours_ % nodes_.size()];
}

void WorkerRoutes::write_answered(const Trip& trip, bool needs_leader, const Answer& answer) {
  writes_.answered(trip.asked, needs_leader, answer, trip.redirect);
  if (answer.was_redirected && trip.answered != home_) writer_ = trip.answered;
  if (answer.is_served() && trip.answered == home_) writer_.reset();
}

bool VisitingWrites::hangs_at(const NodeName& node, Time now) {
  constexpr auto longest_healthy_write = std::chrono::milliseconds(250);
  auto& writes = in_flight_[node];
  std::erase_if(writes, [](const auto& write) { return write.expired(); });
  return !writes.empty() && now - *writes.front().lock() >= longest_healthy_write;
}

VisitingWrites::Room VisitingWrites::room_at(const NodeName& node, Time now) {
  const bool hangs = hangs_at(node, now);
  if (in_flight_[node].size() < limit_) return Room::free;
  return hangs ? Room::stuck : Room::busy;
}

VisitingWrites::Ticket VisitingWrites::enter(const NodeName& node, Time now) {
  Ticket ticket = std::make_shared<const Time>(now);
  in_flight_[node].emplace_back(ticket);
  return ticket;
}

void WriteServers::answered(const Trip& trip, const Answer& answer) {
  std::erase(serving_, trip.asked);
  std::erase(serving_, trip.answered);
  if (answer.is_served()) serving_.push_back(trip.answered);
  have_all_served_ = have_all_served_ || serving_.size() == nodes_;
}

std::optional<NodeName> WriteServers::leader() const {
  if (have_all_served_ || serving_.empty() || 2 * serving_.size() > nodes_) return std::nullopt;
  return serving_.back();
}

}  // namespace faultline::systems
