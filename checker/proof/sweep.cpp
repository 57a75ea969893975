#include "sweep.hpp"

#include <faultline/rng.hpp>
#include <faultline/space.hpp>

#include <deque>
#include <set>

#include "cumulative/cumulative.hpp"

namespace faultline {

namespace {

class Sweep final : private ModelSpace<PlainModel> {
 public:
  Sweep(const PlainModel& model, const Items& items, std::uint64_t max_steps, const Stop& stop)
      : ModelSpace(model), items_(items), has_passed_(passing_rule(model, items)), max_steps_(max_steps), stop_(stop) {
    std::map<std::pair<std::string_view, Value>, std::uint32_t> firsts;
    for (std::uint32_t i = 0; i < items.size(); ++i) {
      const Call& call = items[i].call;
      first_twin_.push_back(is_open(i) ? firsts.try_emplace({call.f, call.input}, i).first->second : i);
    }
  }

  BruteForceResult run() {
    std::vector<Configuration> current{{.state = initial()}};
    std::uint32_t invoked = 0;
    for (const std::uint32_t completing : by_completion()) {
      for (; invoked < items_.size() && items_[invoked].invoked < items_[completing].completed; ++invoked) {
        const bool only_observes = observer(items_[invoked].call);
        if (!only_observes) changes_.push_back(invoked);
        if (only_observes && !is_open(invoked)) observers_.push_back(invoked);
      }
      std::vector<Configuration> survivors = survivors_of(current, completing, Pruning::by_all_in_flight);
      // An order that is doomed only by a later completion still counts as a prefix.
      if (survivors.empty() && has_passed_) survivors = survivors_of(current, completing, Pruning::by_completing);
      current = std::move(survivors);
      if (is_spent_) return {.kind = VerdictKind::unknown, .order = {}, .steps = steps_};
      if (current.empty()) return {.kind = VerdictKind::invalid, .order = order_of(furthest()), .steps = steps_};
      retire(current, completing);
    }
    return {.kind = VerdictKind::valid, .order = order_of(current.front()), .steps = steps_};
  }

 private:
  using Positions = std::vector<std::uint32_t>;  // They are kept in ascending order.

  enum class Pruning : std::uint8_t { by_completing, by_all_in_flight };

  struct Configuration {
    StateId state = refused;
    Positions placed = {};  // Of the operations in flight that will complete.
    Positions used = {};    // Of the open operations.
    std::uint32_t last_link = none;
  };
  // An operation in flight meets the same states in many configurations, and at each completion.
  struct Answer {
    StateId state = refused;
    std::uint32_t item = none;
    StateId next = refused;
  };
  // One step of an order, which configurations with a common past share.
  struct Link {
    std::uint32_t item = none;
    std::uint32_t previous = none;
  };

  [[nodiscard]] bool is_open(std::uint32_t i) const { return items_[i].completed == none; }
  [[nodiscard]] bool has(const Configuration& configuration, std::uint32_t i) const {
    return std::ranges::binary_search(is_open(i) ? configuration.used : configuration.placed, i);
  }
  [[nodiscard]] bool has_passed(StateId id, std::uint32_t i) const {
    return has_passed_ && has_passed_(state(id), items_[i].call);
  }

  [[nodiscard]] Positions by_completion() const {
    Positions completed;
    for (std::uint32_t i = 0; i < items_.size(); ++i) {
      if (!is_open(i)) completed.push_back(i);
    }
    std::ranges::sort(completed, {}, [this](std::uint32_t i) { return items_[i].completed; });
    return completed;
  }

  void spend(std::uint64_t steps) {
    constexpr std::uint64_t between_polls = 64;
    const bool polls = (steps_ + steps) / between_polls != steps_ / between_polls;
    steps_ += steps;
    is_spent_ = is_spent_ || steps_ > max_steps_ || (polls && stop_ && stop_());
  }
  // Looking through a list is work too, so that the number of steps bounds the time.
  void spend_on_list(std::size_t length) {
    constexpr std::size_t entries_per_step = 64;
    spend(length / entries_per_step);
  }

  StateId after(StateId id, std::uint32_t i) {
    spend(1);
    if (is_spent_) return refused;
    Answer& answer = answers_[mix64(std::uint64_t{id} << 32U | i) % answers_.size()];
    if (answer.state != id || answer.item != i) answer = {.state = id, .item = i, .next = step(id, items_[i].call)};
    return answer.next;
  }

  void place(Configuration& configuration, std::uint32_t i) {
    Positions& positions = is_open(i) ? configuration.used : configuration.placed;
    positions.insert(std::ranges::upper_bound(positions, i), i);
    links_.push_back({.item = i, .previous = configuration.last_link});
    configuration.last_link = static_cast<std::uint32_t>(links_.size() - 1);
  }

  void reach(Configuration configuration) {
    for (const std::uint32_t i : observers_) {
      if (!has(configuration, i) && after(configuration.state, i) != refused) place(configuration, i);
    }
    std::vector<Positions>& rivals = uses_by_rest_[{configuration.state, configuration.placed}];
    spend_on_list(rivals.size());
    const auto dominates = [&](const Positions& used) { return std::ranges::includes(configuration.used, used); };
    if (std::ranges::any_of(rivals, dominates)) return;
    rivals.push_back(configuration.used);
    reached_.push_back(std::move(configuration));
  }

  // Whether the move to `next` takes the last chance of an operation in flight that has to be placed.
  [[nodiscard]] bool passes_one_in_flight(const Configuration& from, StateId next) const {
    const auto is_passed = [&](std::uint32_t i) {
      return !is_open(i) && !has(from, i) && has_passed(next, i) && !has_passed(from.state, i);
    };
    return std::ranges::any_of(changes_, is_passed) || std::ranges::any_of(observers_, is_passed);
  }

  void extend(const Configuration& from, std::uint32_t completing, Pruning pruning) {
    spend_on_list(changes_.size());
    std::set<std::uint32_t> tried;
    for (const std::uint32_t i : changes_) {
      if (has(from, i) || !tried.insert(first_twin_[i]).second) continue;
      const StateId next = after(from.state, i);
      if (next == refused || (is_open(i) && next == from.state)) continue;
      if (i != completing && has_passed(next, completing)) continue;
      if (is_open(i) && pruning == Pruning::by_all_in_flight && passes_one_in_flight(from, next)) continue;
      Configuration longer = from;
      longer.state = next;
      place(longer, i);
      reach(std::move(longer));
    }
  }

  std::vector<Configuration> survivors_of(std::vector<Configuration> current, std::uint32_t completing,
                                          Pruning pruning) {
    reached_.clear();
    uses_by_rest_.clear();
    std::ranges::stable_sort(current, {}, [](const Configuration& one) { return one.used.size(); });
    for (Configuration& configuration : current) reach(std::move(configuration));
    std::vector<Configuration> survivors;
    for (std::size_t next = 0; next < reached_.size() && !is_spent_; ++next) {
      if (has(reached_[next], completing)) {
        survivors.push_back(reached_[next]);
      } else {
        extend(reached_[next], completing, pruning);
      }
    }
    return survivors;
  }

  // Forgets the completed operation, and the open ones that no configuration can use any more.
  void retire(std::vector<Configuration>& current, std::uint32_t completed) {
    spend_on_list(changes_.size());
    std::erase(observers_, completed);
    std::erase(changes_, completed);
    for (Configuration& configuration : current) std::erase(configuration.placed, completed);
    Positions usable;
    for (const std::uint32_t i : changes_) {
      const auto is_done_with_it = [&](const Configuration& one) { return has(one, i) || has_passed(one.state, i); };
      if (is_open(i) && std::ranges::all_of(current, is_done_with_it)) {
        for (Configuration& configuration : current) std::erase(configuration.used, i);
      } else {
        usable.push_back(i);
      }
    }
    changes_ = std::move(usable);
  }

  // The one with the most completed operations, and of those the first with the fewest open ones.
  [[nodiscard]] const Configuration& furthest() const {
    return *std::ranges::min_element(
        reached_, {}, [](const Configuration& one) { return std::pair(-std::ssize(one.placed), one.used.size()); });
  }

  [[nodiscard]] std::vector<std::uint32_t> order_of(const Configuration& configuration) const {
    std::vector<std::uint32_t> order;
    for (std::uint32_t link = configuration.last_link; link != none; link = links_[link].previous)
      order.push_back(links_[link].item);
    std::ranges::reverse(order);
    return order;
  }

  const Items& items_;
  const HasPassed has_passed_;
  const std::uint64_t max_steps_;
  const Stop& stop_;
  std::vector<std::uint32_t> first_twin_;
  Positions observers_, changes_;      // These have been invoked, and are not retired.
  std::deque<Configuration> reached_;  // At this completion. A deque keeps its elements in place while it grows.
  std::map<std::pair<StateId, Positions>, std::vector<Positions>> uses_by_rest_;
  std::vector<Link> links_;
  std::vector<Answer> answers_ = std::vector<Answer>(2048);  // The latest ones, by a hash.
  std::uint64_t steps_ = 0;
  bool is_spent_ = false;
};

}  // namespace

BruteForceResult sweep(const PlainModel& model, const Items& items, std::uint64_t max_steps, const Stop& stop) {
  return Sweep(model, items, max_steps, stop).run();
}

}  // namespace faultline
