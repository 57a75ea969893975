#include "write_once_keys.hpp"

#include <fmt/format.h>

#include "adapters/live/repeating.hpp"
#include "adapters/platform/system.hpp"

namespace faultline::runner {

WriteOnceKeys::WriteOnceKeys(live::RunningTarget& target, live::KeyPlan plan, double rate)
    : target_(target), plan_(std::move(plan)) {
  const auto between_keys = std::chrono::duration_cast<Duration>(std::chrono::duration<double>(1 / rate));
  const Duration pause = between_keys * std::ssize(target.nodes());
  for (const NodeName& node : target.nodes()) {
    const Duration delay = between_keys * std::ssize(writers_);
    writers_.emplace_back(
        [this, node, delay, pause](const std::stop_token& stop) { write_through(node, delay, pause, stop); });
  }
}

void WriteOnceKeys::stop() {
  for (std::jthread& writer : writers_) writer.request_stop();
  writers_.clear();
}

void WriteOnceKeys::write_through(const NodeName& node, Duration delay, Duration pause, const std::stop_token& stop) {
  const auto client = target_.open_keys(node);
  std::string last_error;
  auto next = std::chrono::steady_clock::now() + delay;
  while (live::rest(next - std::chrono::steady_clock::now(), stop)) {
    // The writers keep their turns after an outage, so that the keys stay evenly spaced.
    while (next <= std::chrono::steady_clock::now()) next += pause;
    if (!make_room(*client, [&] { return stop.stop_requested(); })) continue;
    const std::string key = fmt::format("{}{:010}", plan_.prefix, ++sent_);
    const auto revision = client->put(key, live::write_once_value);
    const std::scoped_lock lock(mutex_);
    if (revision) kept_[key] = {std::chrono::steady_clock::now(), revision.value()};
    const std::string error = revision ? "" : revision.error().message;
    if (std::exchange(last_error, error) != error) changes_.emplace_back(node, error);
  }
}

std::vector<std::pair<NodeName, std::string>> WriteOnceKeys::take_changes() {
  const std::scoped_lock lock(mutex_);
  return std::exchange(changes_, {});
}

WriteOnceKeys::Keys WriteOnceKeys::kept() const {
  const std::scoped_lock lock(mutex_);
  return kept_;
}

// REQUIRES: the caller holds `auditing_`, and all of `expected` were acknowledged before the call.
Result<void> WriteOnceKeys::read_back(live::KeyClient& client, const Keys& expected,
                                      const std::function<bool()>& is_stopping) {
  constexpr Duration shortest_restart = std::chrono::milliseconds(300);
  live::KeyClient::Names wanted;
  for (const auto& [key, acknowledged] : expected) wanted.insert(key);
  const auto found = client.find(wanted, is_stopping);
  if (!found) return found.error();
  audit_.acknowledged = deleted_ + expected.size();
  for (auto key = expected.begin(); key != expected.end(); ++key) {
    if (found.value().contains(key->first) || !lost_.insert(*key).second) continue;
    if (key == expected.begin() && deleted_ > 0) audit_.is_lower_bound = true;
    const auto next = std::next(key);
    if (next == expected.end() || !found.value().contains(next->first)) continue;
    if (next->second.time - key->second.time > shortest_restart) audit_.is_rollback = true;
  }
  return {};
}

// Returns whether another key may be written.
bool WriteOnceKeys::make_room(live::KeyClient& client, const std::function<bool()>& is_stopping) {
  const std::size_t usual_most = plan_.most_kept, most = usual_most + 1000;
  std::unique_lock lock(mutex_);
  if (kept_.size() < usual_most) return true;
  const bool has_room = kept_.size() < most;
  const std::unique_lock auditing(auditing_, std::try_to_lock);
  if (!auditing) return has_room;
  const Keys expected = kept_;
  lock.unlock();
  if (!read_back(client, expected, is_stopping)) return has_room;

  // The keys are given up first, since a deletion that fails may still take effect. The next one covers them again.
  const std::string& first_kept = std::next(expected.begin(), static_cast<std::ptrdiff_t>(usual_most / 2))->first;
  lock.lock();
  deleted_ += std::erase_if(kept_, [&](const auto& entry) { return entry.first < first_kept; });
  lock.unlock();
  return client.remove_before(first_kept, is_stopping).ok();
}

WriteAudit WriteOnceKeys::audit() {
  constexpr std::size_t most_examples = 5;
  if (target_.state().is_split) return {.why_unread = "the endpoints are in two clusters"};
  const std::scoped_lock auditing(auditing_);
  Result<void> read;
  for (const NodeName& node : target_.nodes()) {
    read = read_back(*target_.open_keys(node), kept(), [] { return interrupts() > 1; });
    if (read) break;
  }
  WriteAudit audit = audit_;
  if (!read) audit.why_unread = read.error().message;
  audit.lost = lost_.size();
  for (const auto& [key, acknowledged] : lost_) {
    audit.first_lost = audit.examples.empty() ? acknowledged.time : std::min(audit.first_lost, acknowledged.time);
    audit.last_lost = std::max(audit.last_lost, acknowledged.time);
    if (audit.examples.size() == most_examples) continue;
    audit.examples.push_back(key);
    if (acknowledged.revision > 0)
      audit.examples.back() += fmt::format(", acknowledged with revision {}", acknowledged.revision);
  }
  return audit;
}

}  // namespace faultline::runner
