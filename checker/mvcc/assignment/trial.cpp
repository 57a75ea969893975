#include "trial.hpp"

namespace faultline::mvcc {
namespace {

std::optional<Obstacle> obstacle_unless(bool holds, KeyId key, bool is_about_version = false) {
  if (holds) return std::nullopt;
  return Obstacle{.keys = {KeyReason{{key, key + 1}, is_about_version}}};
}

}  // namespace

std::optional<Obstacle> Trial::execute(const Instruction& instruction) {
  using Kind = Instruction::Kind;
  const KeyId key = instruction.keys.begin;
  const Revision revision = instruction.revision;
  switch (instruction.kind) {
    case Kind::put: return put(*instruction.change);
    case Kind::erase: return erase(store.live_in(instruction.keys), revision);
    case Kind::count: return check_count(*instruction.step);
    case Kind::refusal: return check_refusal(instruction);
    case Kind::deletable:
    case Kind::present: return obstacle_unless(store.now(key).exists(), key);
    case Kind::absent: return obstacle_unless(!store.now(key).exists(), key);
    case Kind::modified: return obstacle_unless(store.now(key).exists() && store.now(key).changed == revision, key);
    case Kind::branch: {
      const bool hold = store.conditions_hold(all_.conditions_of(all_.requests[instruction.operation]), revision);
      if (hold != instruction.is_else) return std::nullopt;
      return conditions_of(instruction.operation);
    }
    case Kind::lease_gone: {
      const std::vector<KeyId> holders = holders_of(all_.requests[instruction.operation].lease);
      if (holders.empty()) return std::nullopt;
      return obstacle_unless(false, holders.front());
    }
    case Kind::open: break;
  }
  FL_ASSERT(false && "the search decides open revisions");
}

Obstacle Trial::conditions_of(OperationIndex operation, Revision since) const {
  Obstacle obstacle;
  for (const Condition& condition : all_.conditions_of(all_.requests[operation])) {
    const bool is_about_version = condition.is_on_version && condition.number > 0;
    obstacle.keys.push_back({{condition.key, condition.key + 1}, is_about_version, since});
  }
  return obstacle;
}

// The bans have kept the listed keys as the reply shows them.
std::optional<Obstacle> Trial::check_count(const RequestStep& step) const {
  const KeyRange listed = listed_keys(all_, step);
  const std::vector<KeyId> live = store.live_in(step.keys);
  for (const KeyId key : live) {
    if (listed.contains(key) && !lists_key(all_, step, key)) return obstacle_unless(false, key);
  }
  if (std::ssize(live) == step.count) return std::nullopt;
  return Obstacle{.keys = {KeyReason{{listed.end, step.keys.end}}}};
}

std::optional<Obstacle> Trial::check_refusal(const Instruction& instruction) const {
  const auto conditions = all_.conditions_of(all_.requests[instruction.operation]);
  const Revision floor = log_.floors[instruction.operation];
  for (Revision at = instruction.revision; at >= floor;) {
    if (store.conditions_hold(conditions, at) != instruction.is_else) return std::nullopt;
    Revision changed = 0;
    for (const Condition& condition : conditions) changed = std::max(changed, store.at(condition.key, at).changed);
    at = changed - 1;
  }
  return conditions_of(instruction.operation, floor);
}

std::vector<KeyId> Trial::holders_of(LeaseId lease) const {
  std::vector<KeyId> holders;
  for (const KeyId key : log_.leases.at(lease).keys) {
    if (store.now(key).lease == lease) holders.push_back(key);
  }
  return holders;
}

std::optional<Obstacle> Trial::put(const Change& change) {
  const TrialKey state = store.now(change.key).after_put(change.revision, all_.writes[change.write].lease);
  store.set(change.key, state);
  const bool has_version = change.version == 0 || change.version == state.version;
  const bool has_create = change.create == 0 || change.create == state.create;
  return obstacle_unless(has_version && has_create, change.key, true);
}

std::optional<Obstacle> Trial::erase(const std::vector<KeyId>& keys, Revision revision) {
  if (keys.empty()) return std::nullopt;
  const auto known = log_.changes_between(revision, revision);
  for (const KeyId key : keys) {
    const auto change = std::ranges::lower_bound(known, key, {}, &Change::key);
    const bool is_known = change != known.end() && change->key == key && change->is_delete();
    if (!is_known && constraints_.deletes.covers(key, revision)) return obstacle_unless(false, key);
    store.set(key, {.changed = revision});
  }
  return std::nullopt;
}

// The obstacles that depend on the least come first, so that the search jumps back as far as it can.
std::optional<Obstacle> Trial::make(MakerId maker, Revision revision) {
  const std::vector<OperationIndex>& operations = makers_.all[maker].operations;
  // A lease cannot end twice: no key holds it after the first time.
  if (operations.empty()) return end_lease(makers_.all[maker].lease, revision);
  if (log_.floors[operations.front()] >= revision) return Obstacle();
  if (auto obstacle = run_request(operations.front(), revision)) return obstacle;
  const std::size_t used = uses[maker].size();
  if (used < operations.size() && log_.floors[operations[used]] < revision) return std::nullopt;
  return Obstacle{.makers = {maker}};
}

bool Trial::makes_demanded_puts(std::span<const RequestStep> branch, Revision revision) const {
  const auto is_put = [&](const std::pair<Revision, KeyId>& demanded) {
    return std::ranges::any_of(branch, [&](const RequestStep& step) {
      return step.kind == RequestStep::Kind::put && step.keys.begin == demanded.second;
    });
  };
  const auto& demanded = constraints_.demanded_puts;
  return std::all_of(demanded.lower_bound({revision, 0}), demanded.lower_bound({revision + 1, 0}), is_put);
}

// Whether there is any state in which this branch makes the revision.
bool Trial::can_ever_make(OperationIndex operation, bool is_else, Revision revision) const {
  const auto branch = all_.branch(all_.requests[operation], is_else);
  if (branch_floor(log_, operation, is_else) >= revision) return false;
  const auto shown = log_.changes_between(revision, revision);
  if (!std::ranges::all_of(shown, [&](const Change& change) { return deletes_key(branch, change.key); })) return false;
  if (!makes_demanded_puts(branch, revision)) return false;
  bool may_write = !shown.empty();
  for (const RequestStep& step : branch) {
    if (step.kind == RequestStep::Kind::remove) {
      const bool is_one_key = step.keys.end == step.keys.begin + 1;
      may_write |= !is_one_key || !constraints_.deletes.covers(step.keys.begin, revision);
    } else if (step.kind == RequestStep::Kind::put) {
      const LeaseId lease = all_.writes[step.write].lease;
      if (constraints_.puts.covers(step.keys.begin, revision)) return false;
      if (lease != 0 && !log_.leases.at(lease).may_be_attached_at(revision)) return false;
      may_write = true;
    }
  }
  return may_write;
}

std::optional<Obstacle> Trial::run_request(OperationIndex operation, Revision revision) {
  const Request& request = all_.requests[operation];
  const bool is_else = !store.conditions_hold(all_.conditions_of(request), revision - 1);
  std::optional<Obstacle> obstacle = Obstacle();
  if (can_ever_make(operation, is_else, revision)) obstacle = run_branch(all_.branch(request, is_else), revision);
  if (obstacle && can_ever_make(operation, !is_else, revision)) {
    const Obstacle conditions = conditions_of(operation);
    obstacle->keys.insert(obstacle->keys.end(), conditions.keys.begin(), conditions.keys.end());
  }
  return obstacle;
}

std::optional<Obstacle> Trial::run_branch(std::span<const RequestStep> branch, Revision revision) {
  const std::size_t mark = store.mark();
  Obstacle nothing_to_delete;
  for (const RequestStep& step : branch) {
    if (step.kind == RequestStep::Kind::remove) {
      if (auto obstacle = erase(store.live_in(step.keys), revision)) return obstacle;
      nothing_to_delete.keys.push_back({step.keys});
    } else if (step.kind == RequestStep::Kind::put) {
      const LeaseId lease = all_.writes[step.write].lease;
      const bool has_ended = lease != 0 && !uses[makers_.of_lease.at(lease)].empty();
      if (has_ended) return Obstacle{.makers = {makers_.of_lease.at(lease)}};
      store.set(step.keys.begin, store.now(step.keys.begin).after_put(revision, lease));
    }
  }
  if (store.mark() == mark) return nothing_to_delete;
  return std::nullopt;
}

std::optional<Obstacle> Trial::end_lease(LeaseId lease, Revision revision) {
  const LeaseLife& life = log_.leases.at(lease);
  if (!life.may_end_at(revision) || !makes_demanded_puts({}, revision)) return Obstacle();
  for (const Change& shown : log_.changes_between(revision, revision)) {
    if (!life.keys.contains(shown.key)) return Obstacle();
    if (store.now(shown.key).lease != lease) return obstacle_unless(false, shown.key);
  }
  if (const std::vector<KeyId> holders = holders_of(lease); !holders.empty()) return erase(holders, revision);
  Obstacle nothing_to_delete;
  for (const KeyId key : life.keys) {
    if (!constraints_.deletes.covers(key, revision)) nothing_to_delete.keys.push_back({{key, key + 1}});
  }
  return nothing_to_delete;
}

}  // namespace faultline::mvcc
