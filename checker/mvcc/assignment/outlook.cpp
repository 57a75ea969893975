#include "outlook.hpp"

namespace faultline::mvcc {
namespace {

constexpr std::size_t most_demands = 64;
constexpr std::size_t most_chances = 2000;
constexpr std::int64_t out_of_reach = 1000;  // changes

}  // namespace

Outlook::Outlook(const Log& log, const Constraints& constraints, KeyId key, std::size_t position)
    : log_(log),
      all_(log.all),
      instructions_(constraints.instructions),
      key_(key),
      begin_(position),
      end_(position + 1) {
  for (; end_ < instructions_.size() && demands_.size() < most_demands && chances_.size() < most_chances; ++end_) {
    const Instruction& instruction = instructions_[end_];
    if (instruction.kind == Instruction::Kind::open) {
      if (constraints.may_change(key, instruction.revision)) chances_.push_back(end_);
    } else if (concerns_key(instruction)) {
      demands_.push_back(end_);
      if (settles_key(instruction)) return;
    }
  }
}

bool Outlook::concerns_key(const Instruction& instruction) const {
  using enum Instruction::Kind;
  if (instruction.kind == lease_gone)
    return log_.leases.at(all_.requests[instruction.operation].lease).keys.contains(key_);
  if (instruction.kind == branch || instruction.kind == refusal) {
    const auto conditions = all_.conditions_of(all_.requests[instruction.operation]);
    return conditions.size() == 1 && conditions.front().key == key_;
  }
  if (instruction.kind != count || instruction.step->found.size() == 0) return instruction.keys.contains(key_);
  return listed_keys(all_, *instruction.step).contains(key_) && !lists_key(all_, *instruction.step, key_);
}

// Whether the key's earlier states make no difference after this instruction.
bool Outlook::settles_key(const Instruction& instruction) const {
  using enum Instruction::Kind;
  if (instruction.kind == put) return instruction.change->version > 0;
  return instruction.kind == erase || instruction.kind == count || instruction.kind == deletable ||
         instruction.kind == absent;
}

std::int64_t Outlook::changes_needed(const Instruction& instruction, const TrialKey& state) const {
  using enum Instruction::Kind;
  const Request& request = all_.requests[instruction.operation];
  switch (instruction.kind) {
    case put: {
      const Change& shown = *instruction.change;
      if (shown.version == 0) return 0;
      if (shown.version > state.version) return std::min(shown.version - state.version - 1, out_of_reach);
      // Only a delete lowers the version, and a recorded create revision rules that out.
      return shown.create == 0 ? std::min(shown.version, out_of_reach) : out_of_reach;
    }
    case count: {
      const bool is_deleted_unlisted = instruction.step->found.size() == 0 && instruction.step->count > 0;
      return state.exists() != is_deleted_unlisted;
    }
    case branch:
    case refusal: return state.satisfies(all_.conditions_of(request).front()) == instruction.is_else;
    case deletable:
    case present: return !state.exists();
    case absent: return state.exists();
    case lease_gone: return state.lease == request.lease;
    case modified:
    case erase:
    case open: break;
  }
  return 0;
}

std::int64_t Outlook::distance(TrialKey state, std::size_t position, Revision revision) const {
  constexpr std::int64_t weight = 10'000;
  std::int64_t distance = 0;
  const auto first_chance = std::ranges::upper_bound(chances_, position);
  for (auto demand = std::ranges::upper_bound(demands_, position); demand != demands_.end(); ++demand) {
    const Instruction& instruction = instructions_[*demand];
    const std::int64_t later = std::ranges::lower_bound(chances_, *demand) - first_chance;
    const std::int64_t chances = std::min(instructions_[position].last - revision + later, out_of_reach - 1);
    const std::int64_t needed = changes_needed(instruction, state);
    distance += needed * weight / (chances + 1);
    if (needed > chances) distance += 10 * weight;
    if (instruction.kind == Instruction::Kind::put)
      state = state.after_put(instruction.revision, all_.writes[instruction.change->write].lease);
  }
  return distance;
}

}  // namespace faultline::mvcc
