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
  expect_leader(options_.recovery_limit, [this](bool) {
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
    require_answers("a write of a large value");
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
  require_answers("a write after the corruption");
  script_.await([this] { return !is_down(at_.victim); }, elections(2),
                [this](bool is_up) {
                  if (is_up || damaged_.empty()) return audit();
                  stop_for_damage();
                });
}

}  // namespace faultline::composed
