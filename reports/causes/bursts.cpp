#include "bursts.hpp"

#include <algorithm>
#include <utility>

#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr Duration pause_between_bursts = std::chrono::seconds(1);

// A lost write is missing on the leader too, so it is chance whether a follower was asked first.
Circumstance circumstance_of_loss(Circumstance of_read) {
  return of_read == Circumstance::follower ? Circumstance::other : of_read;
}

class BurstFinder {
 public:
  BurstFinder(const History& history, const Roles& roles, const Losses& losses)
      : history_(history), roles_(roles), losses_(losses) {}

  void add(const WrongRead& wrong) {
    const bool is_loss = losses_.is_lost(wrong);
    if (wrong.missed == none) return bursts_.push_back({.reads = {&wrong}});
    const std::vector<Circumstance> holding = circumstances(wrong, is_loss);
    std::optional<std::size_t> burst = burst_with_same_write(wrong);
    if (!burst && continues_latest(wrong, holding)) burst = latest_;
    // A proved loss starts a burst of its own, so that stale reads before it cannot hide it.
    if (!burst || (is_loss && !bursts_[*burst].is_loss)) {
      burst = bursts_.size();
      bursts_.push_back({.reads = {}, .is_loss = is_loss});
      if (!holding.empty()) bursts_.back().circumstance = holding.front();
    }
    bursts_[*burst].reads.push_back(&wrong);
    members_.emplace(*burst, node_text(history_, wrong.read));
    last_miss_[wrong.newest_missed] = {*burst, &wrong};
    latest_ = burst;
  }

  std::vector<Burst> take() { return std::move(bursts_); }

 private:
  [[nodiscard]] std::vector<Circumstance> circumstances(const WrongRead& wrong, bool is_loss) const {
    if (!roles_.are_known()) return {};
    std::vector<Circumstance> holding = circumstances_of(history_, roles_, losses_, wrong);
    if (holding.front() < Circumstance::follower) return holding;
    if (is_loss) return {circumstance_of_loss(holding.front())};
    // A wrong `cas` in a calm cluster is a bug of the comparison, whichever node passed it on.
    if (!is_plain_read(history_, wrong.read)) holding.clear();
    return holding;
  }

  // A write that stays away, or a node that stays behind, causes wrong reads for as long as the key is not written.
  [[nodiscard]] std::optional<std::size_t> burst_with_same_write(const WrongRead& wrong) const {
    const auto found = last_miss_.find(wrong.newest_missed);
    if (found == last_miss_.end()) return std::nullopt;
    const auto [burst, earlier] = found->second;
    const std::string node = node_text(history_, wrong.read);
    const bool is_same_daemon = members_.contains({burst, node}) &&
                                roles_.state(node, answered(wrong)).restarted < answered(*earlier) + status_delay;
    if (is_same_daemon || !is_shown_later(history_, *earlier)) return burst;
    return std::nullopt;
  }

  [[nodiscard]] bool continues_latest(const WrongRead& wrong, const std::vector<Circumstance>& holding) const {
    if (!latest_) return false;
    const Burst& burst = bursts_[*latest_];
    if (answered(wrong) >= answered(*burst.reads.back()) + pause_between_bursts) return false;
    // Two bugs may strike at once. The sign of that is a stale answer that has a specific circumstance of its own, and
    // to which that of the burst does not apply.
    if (holding.empty() || !is_shown_later(history_, wrong)) return true;
    if (burst.circumstance && std::ranges::count(holding, *burst.circumstance) > 0) return true;
    if (holding.front() == Circumstance::deposed_leader) return false;
    const bool is_new_node = !members_.contains({*latest_, node_text(history_, wrong.read)});
    const bool is_one_node_behind = burst.circumstance == Circumstance::deposed_leader;
    return !(is_one_node_behind && is_new_node && holding.front() == Circumstance::restarted);
  }

  [[nodiscard]] Instant answered(const WrongRead& wrong) const {
    return bounded_time(history_, history_.completed(wrong.read));
  }

  const History& history_;
  const Roles& roles_;
  const Losses& losses_;
  std::vector<Burst> bursts_;
  std::optional<std::size_t> latest_;                      // the burst of the last read that missed a write
  std::set<std::pair<std::size_t, std::string>> members_;  // the nodes that answered in each burst
  std::map<OperationIndex, std::pair<std::size_t, const WrongRead*>> last_miss_;  // by write: the burst and the read
};

// A loss is proved only if enough nodes happen to be asked before the key is written again. So where one is proved, a
// burst in the same circumstance whose writes never come back is more of that loss, and no second bug.
void merge_unproved_losses(const History& history, std::vector<Burst>& bursts) {
  std::map<Circumstance, Burst*> first_losses;
  for (Burst& burst : bursts) {
    if (burst.is_loss && burst.circumstance) first_losses.try_emplace(*burst.circumstance, &burst);
  }
  const auto comes_back = [&](const WrongRead* wrong) { return is_shown_later(history, *wrong); };
  for (Burst& burst : bursts) {
    if (burst.is_loss || !burst.circumstance || std::ranges::any_of(burst.reads, comes_back)) continue;
    const auto loss = first_losses.find(circumstance_of_loss(*burst.circumstance));
    if (loss == first_losses.end()) continue;
    std::ranges::copy(std::exchange(burst.reads, {}), std::back_inserter(loss->second->reads));
  }
  std::erase_if(bursts, [](const Burst& burst) { return burst.reads.empty(); });
}

}  // namespace

bool is_plain_read(const History& history, OperationIndex operation) {
  const std::string& f = history.functions()[history.operation_function(operation)];
  return f == "read" || f == "get" || f == "contains";
}

std::string Burst::cause(const History& history) const {
  const std::string name(circumstance ? circumstance_name(*circumstance) : "");
  if (is_loss) return name.empty() ? "lost-write" : "lost-write: " + name;
  // The client chose the value that a `cas` expected, so it means nothing that no write made it.
  const bool has_returned_value = is_plain_read(history, first().read);
  switch (has_returned_value ? first().effect : WrongRead::Effect::missed_write) {
    case WrongRead::Effect::missed_write: return name;
    case WrongRead::Effect::failed_write: return "failed-write";
    case WrongRead::Effect::never_written: return "never-written";
    case WrongRead::Effect::future_read: return "future-read";
    case WrongRead::Effect::applied_twice: return "applied-twice";
  }
  FL_ASSERT(false && "unknown effect");
}

std::vector<Burst> bursts_of(const History& history, const Roles& roles, const Losses& losses,
                             const std::vector<WrongRead>& wrong) {
  BurstFinder finder(history, roles, losses);
  for (const WrongRead& read : wrong) finder.add(read);
  std::vector<Burst> bursts = finder.take();
  merge_unproved_losses(history, bursts);
  return bursts;
}

}  // namespace faultline::reports
