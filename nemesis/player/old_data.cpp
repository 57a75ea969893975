// The steps that give a cluster old files, and damage them.
#include "player.hpp"

namespace faultline::composed {

namespace {

constexpr std::uint64_t writes_of_a_batch = 16;

}  // namespace

// Once for each cluster.
void Player::preload() {
  constexpr std::uint64_t most_bytes = 24 << 20, most_batches = 100;
  if (episode_.preload == Parts::Preload::absent || options_.preload_value_size == 0 ||
      std::exchange(has_preloaded_, true))
    return;
  load_ = Parts::Load::trickle;
  await_leader(options_.recovery_limit, [this](bool) {
    const std::uint64_t batches = most_bytes / writes_of_a_batch / options_.preload_value_size;
    preload_batch(std::min(batches, std::uint64_t{most_batches}), 0);
  });
}

// A log, a store and snapshots roll over at different sizes, so the first new file is not the end.
void Player::preload_batch(std::uint64_t batches_left, std::uint64_t rollovers) {
  constexpr std::uint64_t enough_rollovers = 8;
  if (batches_left == 0 || rollovers == enough_rollovers) {
    at_.victim = leader_;
    if (rollovers > 0) see(Situation::rollover);
    return;
  }
  const auto new_files = [this, node = leader_] { return disk_of(node).value_or(DiskActivity()).new_files; };
  const Request write{.kind = Request::Kind::append,
                      .key = old_keys_.emplace_back(clients_.fresh_key()),
                      .value_size = static_cast<std::int64_t>(options_.preload_value_size)};
  // One at a time, since a check has to try every order of concurrent appends.
  for (std::uint64_t n = 0; n < writes_of_a_batch; ++n) {
    script_.then([this, write] { clients_.send(write); });
    await_clients(options_.recovery_limit, [this](bool is_served) {
      if (!is_served) script_.abandon();
    });
  }
  script_.then(
      [=, this, before = new_files()] { preload_batch(batches_left - 1, rollovers + (new_files() > before ? 1 : 0)); });
}

void Player::corrupt_victim() {
  const bool is_minority_used_up = 2 * (damaged_.size() + 1) >= options_.nodes.size();
  if (is_minority_used_up && !damaged_.empty()) at_.victim = faults_.chance("damaged").pick(damaged_);
  const Id id = inject(faults_.corruption(at_.victim));
  script_.then([this, id] {
    if (nemesis_.has_succeeded(id)) {
      see(Situation::corruption);
      if (std::ranges::count(damaged_, at_.victim) == 0) damaged_.push_back(at_.victim);
    }
    heal(id);
  });
  script_.then([this] { clients_.send({Request::Kind::append, at_.keys[appended]}); });
  await_clients(options_.recovery_limit);
  script_.await([this] { return !is_down(at_.victim); }, elections(2),
                [this](bool is_up) { is_up ? audit() : end_without_answer(); });
}

// A node may refuse its damaged files, also after it has run for a while. That completes the episode, but no other
// follows, since one more fault would take the majority.
void Player::end_without_answer() {
  if (episode_.corrupts() && std::ranges::count(damaged_, at_.victim) > 0 && is_down(at_.victim))
    notes_.push_back(episode_end_note());
  script_.abandon();
}

}  // namespace faultline::composed
