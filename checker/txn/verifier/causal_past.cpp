#include "causal_past.hpp"

#include <algorithm>
#include <array>

namespace faultline::txn::verifier {
namespace {

class CausalPast {
 public:
  explicit CausalPast(const CausalOrder& order)
      : order_(order),
        end_(static_cast<Commit>(order.accesses.size())),
        horizons_(end_, none),
        last_uses_(end_),
        pasts_(end_) {
    for (Commit now = 1; now < end_; ++now) {
      for (const Access& access : order.accesses[now]) {
        if (access.version != now) continue;
        by_cell_.push_back({access.cell, now});
        by_session_.push_back({access.cell, order.sessions[now], now});
      }
    }
    std::ranges::sort(by_cell_);
    std::ranges::sort(by_session_);
  }

  std::optional<Commit> run(const std::function<bool()>& stop) {
    find_horizons();
    std::size_t work = 0;
    for (Commit now = 1; now < end_; ++now) {
      if (horizons_[now] > now) continue;
      Past past = past_of(now);
      for (const Access& access : order_.accesses[now]) {
        if (first_missed(access, now) != none && knows_newer(past, access)) return now;
        if ((work += 1 + past.size()) < 65536) continue;
        if (stop && stop()) return std::nullopt;
        work = 0;
      }
      if (last_uses_[now] == 0) continue;
      const bool writes = std::ranges::count(order_.accesses[now], now, &Access::version) > 0;
      pasts_[now] = writes ? joined(past, {{order_.sessions[now], now}}, horizons_[now]) : std::move(past);
    }
    return 0;
  }

 private:
  using Past = std::vector<std::array<Commit, 2>>;  // ascending: a session, and its last commit that wrote

  [[nodiscard]] std::vector<Commit> known_directly(Commit now) const {
    std::vector<Commit> known{order_.predecessors[now]};
    for (const Access& access : order_.accesses[now]) known.push_back(access.version);
    std::erase_if(known, [&](Commit commit) { return commit == 0 || commit == now; });
    std::ranges::sort(known);
    known.erase(std::unique(known.begin(), known.end()), known.end());
    return known;
  }

  // The first write to the cell between the version that was read and the reader; none if the read is fresh.
  [[nodiscard]] Commit first_missed(const Access& access, Commit now) const {
    const auto next = std::ranges::upper_bound(by_cell_, std::array{access.cell, access.version});
    return next != by_cell_.end() && (*next)[0] == access.cell && (*next)[1] < now ? (*next)[1] : none;
  }

  void find_horizons() {
    for (Commit now = end_; now-- > 1;) {
      for (const Access& access : order_.accesses[now])
        horizons_[now] = std::min(horizons_[now], first_missed(access, now));
      if (horizons_[now] > now) continue;
      for (const Commit known : known_directly(now)) {
        horizons_[known] = std::min(horizons_[known], horizons_[now]);
        last_uses_[known] = std::max(last_uses_[known], now);
      }
    }
  }

  static Past joined(const Past& a, const Past& b, Commit horizon) {
    Past all(a.size() + b.size());
    std::ranges::merge(a, b, all.begin());
    std::size_t kept = 0;
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (all[i][1] >= horizon && (i + 1 == all.size() || all[i + 1][0] != all[i][0])) all[kept++] = all[i];
    }
    all.resize(kept);
    return all;
  }

  Past past_of(Commit now) {
    Past past;
    for (const Commit known : known_directly(now)) {
      past = joined(past, pasts_[known], horizons_[now]);
      if (last_uses_[known] == now) pasts_[known] = Past();
    }
    return past;
  }

  [[nodiscard]] bool knows_newer(const Past& past, const Access& read) const {
    return std::ranges::any_of(past, [&](const auto& known) {
      if (known[1] <= read.version) return false;
      const auto newer = std::ranges::upper_bound(by_session_, std::array{read.cell, known[0], read.version});
      return newer != by_session_.end() && *newer <= std::array{read.cell, known[0], known[1]};
    });
  }

  const CausalOrder& order_;
  const Commit end_;
  std::vector<std::array<std::uint32_t, 2>> by_cell_;     // writes: cell, commit
  std::vector<std::array<std::uint32_t, 3>> by_session_;  // writes: cell, session, commit
  std::vector<Commit> horizons_;  // by commit: the first write that it, or one that knows it, may have missed
  std::vector<Commit> last_uses_;
  std::vector<Past> pasts_;
};

}  // namespace

std::optional<Commit> first_causality_violation(const CausalOrder& order, const std::function<bool()>& stop) {
  return CausalPast(order).run(stop);
}

}  // namespace faultline::txn::verifier
