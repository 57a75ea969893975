#include "gate.hpp"

#include <utility>

namespace faultline::live {

void Gate::submit(suite::GatedMessage message, Decided decided) {
  std::unique_lock lock(mutex_);
  const bool is_open = !is_engaged_;
  if (is_open || waiting_.size() >= most_waiting) {
    if (!is_open) ++counters_.lost;
    lock.unlock();
    return decided(is_open);
  }
  message.id = ++last_id_;
  waiting_.emplace(message.id, std::move(decided));
  arrivals_.push_back(std::move(message));
  lock.unlock();
  announce();
}

void Gate::engage() {
  const std::lock_guard lock(mutex_);
  counters_ = {};
  is_engaged_ = true;
}

Gate::Counters Gate::release() {
  std::unique_lock lock(mutex_);
  is_engaged_ = false;
  arrivals_.clear();
  const auto waiting = std::exchange(waiting_, {});
  counters_.passed += std::ssize(waiting);
  const Counters counters = std::exchange(counters_, {});
  lock.unlock();
  for (const auto& [id, decided] : waiting) decided(true);
  return counters;
}

std::vector<suite::GatedMessage> Gate::take_arrivals(Instant now) {
  const std::lock_guard lock(mutex_);
  for (suite::GatedMessage& message : arrivals_) message.arrived = now;
  return std::exchange(arrivals_, {});
}

void Gate::decide(std::uint64_t id, bool passes) {
  std::unique_lock lock(mutex_);
  const auto waiting = waiting_.extract(id);
  if (waiting.empty()) return;
  ++(passes ? counters_.passed : counters_.lost);
  lock.unlock();
  waiting.mapped()(passes);
}

void Gate::on_news(std::function<void()> wake) {
  const std::lock_guard lock(mutex_);
  wake_ = std::move(wake);
}

void Gate::announce() {
  has_news_ = true;
  const std::lock_guard lock(mutex_);
  if (wake_) wake_();
}

}  // namespace faultline::live
