#include "search.hpp"

#include <numeric>

#include "mvcc/verifier/schedule.hpp"
#include "outlook.hpp"
#include "restarts.hpp"

namespace faultline::mvcc {
namespace {

constexpr MakerId other_clients = none;
constexpr std::int64_t steps_per_instruction = 200;
constexpr std::ptrdiff_t recent_requests = 64;
constexpr std::size_t longest_blame = 4000;  // instructions

struct Effort {
  std::int64_t base_steps = 0;
  bool restarts = false;
};

// Decisions, by their depth, that cannot all stay as they are.
struct Conflict {
  std::set<std::size_t> depths;
  std::size_t all_below = 0;
};

struct Decision {
  // Makers are offered in rounds, since nearly every decision ends in one of the two that are cheap.
  enum class Round : std::uint8_t { matched, recent, all, over };

  std::size_t position = 0;  // of its instruction
  Revision revision = 0;
  std::size_t mark = 0;  // of the store before it
  MakerId chosen = other_clients;
  Round round = Round::matched;
  std::vector<MakerId> options = {};
  std::size_t tried = 0;
  Conflict conflict = {};  // why the options that were tried have failed
};

class AssignmentSearch {
 public:
  AssignmentSearch(const Log& log, CompactedDeletes compacted_deletes, Effort effort, const std::function<bool()>& stop)
      : log_(log),
        all_(log.all),
        stop_(stop),
        constraints_(log, compacted_deletes),
        instructions_(constraints_.instructions),
        makers_(log),
        trial_(log, constraints_, makers_),
        may_restart_(effort.restarts),
        most_steps_(effort.base_steps + steps_per_instruction * std::ssize(instructions_)) {}

  Assignment run() {
    while (has_budget()) {
      const bool is_at_end = position_ == instructions_.size();
      std::optional<Conflict> conflict = is_at_end ? check_schedule() : advance();
      if (is_at_end && !conflict) return {Assignment::Outcome::found, causes(), unseen_deletes()};
      while (conflict && has_budget()) {
        if (!jump_back(std::move(*conflict))) {
          if (is_exhaustive_) failure_.outcome = Assignment::Outcome::impossible;
          return failure_;
        }
        const std::optional<std::size_t> kept = may_restart_ ? restarts_.after_dead_end() : std::nullopt;
        if (kept && *kept < decisions_.size()) {
          restart_from(*kept);
          break;
        }
        conflict = choose();
      }
    }
    return failure_;
  }

 private:
  bool has_budget() {
    constexpr std::int64_t steps_between_polls = 4096;
    if (++steps_ >= next_poll_) {
      next_poll_ = steps_ + steps_between_polls;
      if (stop_()) steps_ = most_steps_;
    }
    return steps_ < most_steps_;
  }

  std::optional<Conflict> advance() {
    const Instruction& instruction = instructions_[position_];
    const bool is_furthest = position_ >= furthest_;
    if (position_ > furthest_) restarts_.note_progress(decisions_.size());
    if (is_furthest) {
      furthest_ = position_;
      failure_.furthest = instruction;
      failure_.key = none;
    }
    if (instruction.kind == Instruction::Kind::open) {
      const bool continues = !decisions_.empty() && decisions_.back().position == position_;
      const Revision revision = continues ? decisions_.back().revision + 1 : instruction.revision;
      decisions_.push_back({position_, revision, trial_.store.mark()});
      return choose();
    }
    const std::optional<Obstacle> obstacle = trial_.execute(instruction);
    if (!obstacle) {
      ++position_;
      return std::nullopt;
    }
    // A refusal may have come after the last revision that any reply shows, where the search does not look.
    if (instruction.kind == Instruction::Kind::refusal) is_exhaustive_ = false;
    if (is_furthest && obstacle->keys.front().keys.begin < obstacle->keys.front().keys.end)
      failure_.key = obstacle->keys.front().keys.begin;
    return blame(*obstacle, {});
  }

  // Takes the next option of the last decision. If there is none, it drops the decision and returns why.
  std::optional<Conflict> choose() {
    Decision& decision = decisions_.back();
    while (decision.tried == decision.options.size() && decision.round != Decision::Round::over) offer(decision);
    if (decision.tried == decision.options.size()) return give_up();
    decision.chosen = decision.options[decision.tried++];
    if (decision.chosen != other_clients) {
      const bool is_made = !trial_.make(decision.chosen, decision.revision);
      FL_ASSERT(is_made);
      trial_.uses[decision.chosen].push_back(decisions_.size() - 1);
    }
    // The revisions of an instruction are alike, so it is enough to try our requests before those of other clients.
    if (decision.chosen == other_clients || decision.revision == instructions_[position_].last) ++position_;
    return std::nullopt;
  }

  // Other earlier decisions might have allowed other makers here, or led a transaction into its other branch.
  Conflict give_up() {
    Decision decision = std::move(decisions_.back());
    decisions_.pop_back();
    Obstacle sum;
    for (MakerId maker = 0; maker < makers_.all.size(); ++maker, ++steps_) {
      std::optional<Obstacle> obstacle = trial_.make(maker, decision.revision);
      trial_.store.undo_to(decision.mark);
      if (!obstacle) continue;
      sum.keys.insert(sum.keys.end(), obstacle->keys.begin(), obstacle->keys.end());
      sum.makers.insert(sum.makers.end(), obstacle->makers.begin(), obstacle->makers.end());
    }
    for (const MakerId maker : decision.options) {
      if (maker == other_clients || makers_.all[maker].operations.empty()) continue;
      const Obstacle conditions = trial_.conditions_of(makers_.all[maker].operations.front());
      sum.keys.insert(sum.keys.end(), conditions.keys.begin(), conditions.keys.end());
    }
    return blame(sum, std::move(decision.conflict));
  }

  void offer(Decision& decision) {
    using enum Decision::Round;
    if (decision.round == matched) {
      decision.round = recent;
      offer_matched(decision);
    } else if (decision.round == recent) {
      decision.round = all;
      offer_best_first(decision, recent_makers(decision.revision));
    } else {
      decision.round = over;
      std::vector<MakerId> latest_first(makers_.all.size());
      std::iota(latest_first.rbegin(), latest_first.rend(), 0);
      offer_best_first(decision, latest_first);
    }
  }

  // Where a watch of all keys has shown the revision, the matching of deletes has already done the work.
  void offer_matched(Decision& decision) {
    if (log_.last_blank(decision.revision) == decision.revision) return;
    const auto cause = std::ranges::lower_bound(log_.causes, decision.revision, {}, &MvccProof::Cause::revision);
    if (cause == log_.causes.end() || cause->revision != decision.revision) {
      if (log_.scope.others_write) decision.options.push_back(other_clients);
      return;
    }
    const bool is_lease = cause->operation == none;
    const MakerId maker = is_lease ? makers_.of_lease.at(cause->lease) : makers_.of_operation[cause->operation];
    if (!trial_.make(maker, decision.revision)) decision.options.push_back(maker);
    trial_.store.undo_to(decision.mark);
  }

  // A request nearly always takes effect soon after it was sent, or never.
  [[nodiscard]] std::vector<MakerId> recent_makers(Revision revision) const {
    std::vector<MakerId> recent;
    if (log_.scope.others_write) recent.push_back(other_clients);
    const auto floor_of = [&](OperationIndex o) { return log_.floors[o]; };
    const auto end = std::ranges::lower_bound(makers_.operations, revision, {}, floor_of);
    for (auto o = end; o != makers_.operations.begin() && end - o < recent_requests;)
      recent.push_back(makers_.of_operation[*--o]);
    for (const auto& [lease, holders] : trial_.store.held_leases()) recent.push_back(makers_.of_lease.at(lease));
    return recent;
  }

  void offer_best_first(Decision& decision, const std::vector<MakerId>& makers) {
    std::set<MakerId> offered(decision.options.begin(), decision.options.end());
    std::int64_t age = 0;
    std::multimap<std::int64_t, MakerId> by_distance;
    TrialStore& store = trial_.store;
    for (const MakerId maker : makers) {
      ++steps_;
      ++age;
      if (offered.contains(maker)) continue;
      if (maker == other_clients || !trial_.make(maker, decision.revision)) {
        std::int64_t added = restarts_.bias(maker, age);
        for (const KeyId key : store.changed_since(decision.mark)) {
          const Outlook& outlook = outlook_of(key);
          const auto distance_at = [&](Revision revision) {
            return outlook.distance(store.at(key, revision), position_, decision.revision);
          };
          added += restarts_.weight(key) * (distance_at(decision.revision) - distance_at(decision.revision - 1));
          ++steps_;
        }
        by_distance.emplace(added, maker);
        offered.insert(maker);
      }
      store.undo_to(decision.mark);
    }
    for (const auto& [added, maker] : by_distance) decision.options.push_back(maker);
  }

  // A key that is no longer in use is next shown by the last read, so outlooks can be long, and are kept.
  const Outlook& outlook_of(KeyId key) {
    const auto kept = outlooks_.upper_bound({key, position_});
    if (kept != outlooks_.end() && kept->first.first == key && kept->second.begin() <= position_) return kept->second;
    Outlook outlook(log_, constraints_, key, position_);
    steps_ += static_cast<std::int64_t>(outlook.end() - position_) / 16;
    const std::pair place(key, outlook.end());
    outlooks_.erase(place);
    return outlooks_.emplace(place, std::move(outlook)).first->second;
  }

  // Adds the decisions that the obstacle depends on.
  Conflict blame(const Obstacle& obstacle, Conflict conflict) {
    restarts_.note_obstacle(obstacle);
    for (const MakerId maker : obstacle.makers) {
      conflict.depths.insert(trial_.uses[maker].begin(), trial_.uses[maker].end());
      steps_ += std::ssize(trial_.uses[maker]);
    }
    std::set<std::pair<KeyId, bool>> blamed;
    for (const KeyReason& reason : obstacle.keys) {
      for (KeyId key = reason.keys.begin; key < reason.keys.end; ++key, ++steps_) {
        if (makers_.may_touch[key] && blamed.emplace(key, reason.is_about_version).second)
          conflict = blame_key(key, reason, std::move(conflict));
      }
    }
    return conflict;
  }

  // Goes back to the instruction after which the key is the same under every assignment.
  Conflict blame_key(KeyId key, const KeyReason& reason, Conflict conflict) {
    std::size_t depth = decisions_.size();
    for (std::size_t position = position_; depth > conflict.all_below; --position, ++steps_) {
      const Instruction& instruction = instructions_[position];
      if (position < position_ && instruction.revision <= reason.since && fixes(instruction, key, reason)) break;
      if (position_ - position > longest_blame) conflict.all_below = depth;
      for (; depth > 0 && decisions_[depth - 1].position == position; --depth) {
        const Revision revision = decisions_[depth - 1].revision;
        const auto shown = log_.changes_between(revision, revision);
        if (constraints_.may_change(key, revision) || std::ranges::binary_search(shown, key, {}, &Change::key))
          conflict.depths.insert(depth - 1);
      }
    }
    return conflict;
  }

  [[nodiscard]] bool fixes(const Instruction& instruction, KeyId key, const KeyReason& reason) const {
    using enum Instruction::Kind;
    if (!instruction.keys.contains(key)) return false;
    if (instruction.kind == put) {
      // A create revision is checked where it says that the key was created, so only the version is carried along.
      return !reason.is_about_version || instruction.change->version > 0;
    }
    if (instruction.kind == count)
      return listed_keys(all_, *instruction.step).contains(key) && !lists_key(all_, *instruction.step, key);
    return instruction.kind == erase || instruction.kind == absent;
  }

  // Returns to the state before the last decision of the conflict. False if it has none.
  bool jump_back(Conflict conflict) {
    const std::size_t listed = conflict.depths.empty() ? 0 : *conflict.depths.rbegin() + 1;
    const std::size_t kept = std::max(listed, conflict.all_below);
    if (kept == 0) return false;
    for (std::size_t depth = decisions_.size(); depth >= kept; --depth) {
      if (const MakerId maker = decisions_[depth - 1].chosen; maker != other_clients) trial_.uses[maker].pop_back();
    }
    decisions_.resize(kept);
    Decision& decision = decisions_.back();
    conflict.depths.erase(kept - 1);
    steps_ += std::ssize(conflict.depths);
    decision.conflict.depths.merge(conflict.depths);
    decision.conflict.all_below = std::max(decision.conflict.all_below, std::min(conflict.all_below, kept - 1));
    trial_.store.undo_to(decision.mark);
    position_ = decision.position;
    return true;
  }

  // REQUIRES: jump_back() has just undone the choice of the last decision.
  void restart_from(std::size_t depth) {
    for (std::size_t dropped = depth; dropped + 1 < decisions_.size(); ++dropped) {
      if (const MakerId maker = decisions_[dropped].chosen; maker != other_clients) trial_.uses[maker].pop_back();
    }
    trial_.store.undo_to(decisions_[depth].mark);
    position_ = decisions_[depth].position;
    decisions_.resize(depth);
  }

  // The log is complete. The requests whose replies have no revision still need a place in it.
  std::optional<Conflict> check_schedule() {
    if (!verifier::needs_schedule(all_)) return std::nullopt;
    if (!evidence_) evidence_.emplace(all_, std::vector(log_.operations.begin(), log_.operations.end()));
    steps_ += std::ssize(log_.operations);
    const auto hold = [&](const Request& request, Revision at) {
      return std::optional(trial_.store.conditions_hold(all_.conditions_of(request), at));
    };
    const std::vector<MvccProof::Cause> chosen = causes();
    const auto unplaced =
        verifier::first_unplaced(*evidence_, {.others_compact = log_.scope.others_compact,
                                              .conditions_hold = hold,
                                              .is_complete = true,
                                              .causes = chosen,
                                              .released_at = [&](LeaseId lease) { return released_at(lease); }});
    if (!unplaced) return std::nullopt;
    furthest_ = position_;
    failure_.furthest = {unplaced->revision, Instruction::Kind::refusal, unplaced->operation};
    // Which decisions are at fault is a guess here, so running out of them proves nothing.
    is_exhaustive_ = false;
    constexpr Revision nearby = 4;
    Conflict conflict;
    for (std::size_t depth = 0; depth < decisions_.size(); ++depth) {
      if (std::abs(decisions_[depth].revision - unplaced->revision) <= nearby) conflict.depths.insert(depth);
    }
    return conflict;
  }

  [[nodiscard]] Revision released_at(LeaseId lease) const {
    Revision released = 0;
    for (const KeyId key : log_.leases.at(lease).keys) {
      const auto past = trial_.store.past(key);
      if (past.back().lease == lease) return log_.newest + 1;
      const auto last_held = std::ranges::find(past.rbegin(), past.rend(), lease, &TrialKey::lease);
      if (last_held != past.rend()) released = std::max(released, last_held.base()->changed);
    }
    return released;
  }

  [[nodiscard]] std::vector<MvccProof::Cause> causes() const {
    std::vector<MvccProof::Cause> causes;
    for (const MvccProof::Cause& cause : log_.causes) {
      if (cause.operation != none && log_.placed[cause.operation] != 0) causes.push_back(cause);
    }
    std::vector<std::size_t> used(makers_.all.size());
    for (const Decision& decision : decisions_) {
      if (decision.chosen == other_clients) continue;
      const Maker& maker = makers_.all[decision.chosen];
      MvccProof::Cause cause{.revision = decision.revision, .lease = maker.lease};
      if (!maker.operations.empty()) {
        cause.operation = maker.operations[used[decision.chosen]++];
        const auto conditions = all_.conditions_of(all_.requests[cause.operation]);
        cause.took_else = !trial_.store.conditions_hold(conditions, decision.revision - 1);
      }
      causes.push_back(cause);
    }
    std::ranges::sort(causes, {}, &MvccProof::Cause::revision);
    return causes;
  }

  [[nodiscard]] std::vector<Change> unseen_deletes() const {
    std::vector<Change> deletes;
    for (KeyId key = 0; key < all_.keys.size(); ++key) {
      for (const TrialKey& state : trial_.store.past(key).subspan(1)) {
        if (state.exists() || !log_.compactions.contains(state.changed)) continue;
        if (!std::ranges::binary_search(log_.changes_between(state.changed, state.changed), key, {}, &Change::key))
          deletes.push_back({.revision = state.changed, .key = key});
      }
    }
    return deletes;
  }

  const Log& log_;
  const Operations& all_;
  const std::function<bool()>& stop_;
  const Constraints constraints_;
  const std::vector<Instruction>& instructions_;
  const Makers makers_;
  Trial trial_;
  Restarts restarts_;
  std::map<std::pair<KeyId, std::size_t>, Outlook> outlooks_;  // by key and end
  std::optional<verifier::Evidence> evidence_;

  std::vector<Decision> decisions_;
  std::size_t position_ = 0, furthest_ = 0;
  Assignment failure_;
  bool is_exhaustive_ = true;
  const bool may_restart_;
  const std::int64_t most_steps_;
  std::int64_t steps_ = 0, next_poll_ = 0;
};

}  // namespace

Assignment search_assignment(const Log& log, CompactedDeletes compacted_deletes, const std::function<bool()>& stop) {
  // Restarts help to find an assignment, but interrupt a refutation. So a short search without them comes first.
  Assignment plain = AssignmentSearch(log, compacted_deletes, {.base_steps = 1'000'000}, stop).run();
  if (plain.outcome != Assignment::Outcome::undecided || stop()) return plain;
  return AssignmentSearch(log, compacted_deletes, {.base_steps = 20'000'000, .restarts = true}, stop).run();
}

}  // namespace faultline::mvcc
