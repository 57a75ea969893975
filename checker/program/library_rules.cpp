#include "library_rules.hpp"

#include <faultline/rng.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <bit>
#include <utility>

#include "encoding.hpp"

namespace faultline::program {

namespace {

constexpr std::size_t recent_calls = 256, few_states = 4096;

struct HeldState {
  std::uint32_t number;
  mutable std::string json = {};  // It is empty until it is needed.
};

const HeldState& held(const PlainModel::State& state) { return *static_cast<const HeldState*>(state.get()); }

LoadedModel::Listed::Type type_of(const Item& item) {
  using enum LoadedModel::Listed::Type;
  if (item.completed == none) return info;
  return item.call.failed ? fail : ok;
}

[[noreturn]] void reject(const std::string& problem, std::string remedy) {
  throw Failure{Error::environment("the model program does not work: " + problem, std::move(remedy))};
}

}  // namespace

LibraryRules::LibraryRules(LoadedModel& model, const History& history)
    : DeclaredRules(model, history), model_(model), recent_(recent_calls) {
  if (declaration().initial) reset(/*is_verifying=*/false);
}

void LibraryRules::reset(bool is_verifying) {
  states_.clear();
  most_states_ = few_states;
  initial_ = hold(model_.reset(is_verifying));
}

// A step costs too little for a rehearsal to save time.
void LibraryRules::start_verifying(Rehearsal /*kind*/, const std::function<void()>& /*rehearse*/) {
  conversation().restart();
  reset(/*is_verifying=*/true);
}

std::vector<bool> LibraryRules::start_merging(const Items& items) {
  const EventIndex after_all = end_of_open_items(items);
  std::vector<LoadedModel::Listed> listed;
  listed.reserve(items.size());
  for (const Item& item : items) {
    listed.push_back({.operation = number_of(item.call),
                      .type = type_of(item),
                      .start = item.invoked,
                      .end = item.completed == none ? after_all : item.completed,
                      .is_skipped = 0});
  }
  model_.preview(listed);
  std::vector<bool> is_skipped(items.size());
  for (std::size_t i = 0; i < items.size(); ++i) {
    is_skipped[i] = listed[i].is_skipped != 0;
    if (is_skipped[i] && items[i].completed != none)
      reject(fmt::format("it skips {}, which is no operation of the type info", i),
             "skip only operations of the type info that no legal order needs");
  }
  is_merging_ = true;
  return is_skipped;
}

const std::string& LibraryRules::json_of(const PlainModel::State& state) const {
  if (held(state).json.empty()) held(state).json = model_.json_of(held(state).number);
  return held(state).json;
}

std::uint64_t LibraryRules::hash(const PlainModel::State& state) const { return held(state).number; }

// Only the library knows what a state takes.
std::size_t LibraryRules::weight(const PlainModel::State& /*state*/) const {
  constexpr std::size_t usual_bytes = 512;
  return usual_bytes;
}

std::uint32_t LibraryRules::number_of(const Call& call) const {
  Numbered& recent = recent_[mix64(std::bit_cast<std::uintptr_t>(&call)) % recent_calls];
  if (recent.number != none && search::CallEqual()(recent.call, call)) return recent.number;
  const Call asked = as_asked(call);
  const auto [known, is_new] = numbers_.try_emplace(asked, static_cast<std::uint32_t>(numbers_.size()));
  if (is_new) {
    const ValueStyle style = declaration().values;
    model_.add(std::string(asked.f).c_str(), value_json(asked.input, style).c_str(),
               asked.result_known ? value_json(asked.output, style).c_str() : nullptr);
  }
  recent = {.call = call, .number = known->second};
  recent.call.f = asked.f;  // It outlives the history.
  return recent.number;
}

PlainModel::State LibraryRules::hold(std::uint32_t number) const {
  PlainModel::State& state = states_[number];
  if (!state) state = std::make_shared<const HeldState>(HeldState{.number = number});
  return state;
}

void LibraryRules::forget_unheld() const {
  std::erase_if(states_, [this](const auto& entry) {
    const bool is_unheld = entry.second.use_count() == 1;
    if (is_unheld) model_.forget(entry.first);
    return is_unheld;
  });
  most_states_ = std::max(few_states, 2 * states_.size());
}

PlainModel::State LibraryRules::state_after(const PlainModel::State& state, const Call& call) const {
  if (states_.size() > most_states_) forget_unheld();
  const std::uint32_t next = model_.step(held(state).number, number_of(call), is_merging_);
  if (next == LoadedModel::refused_step) return nullptr;
  if (next == held(state).number) return state;
  if (!call.failed && observer(call))
    reject(fmt::format("it declares {} as a read, but that changed the state", escape_controls(call.f)),
           "declare the operation as an update");
  return hold(next);
}

// The library's step says no more than that it refuses, so this asks as one would ask a program.
Transition LibraryRules::refusal_of(const PlainModel::State& state, const Call& call) const {
  const program::State text = state_of(value_of(state));
  const Call asked = as_asked(call);
  Transition transition = conversation().step(text, asked);
  const bool has_other_result = asked.result_known && transition.result &&
                                !is_recorded_result(*transition.result, asked.output, declaration().values);
  if (transition.next && !has_other_result) Conversation::contradict(conversation().step_request(text, asked));
  return transition;
}

}  // namespace faultline::program
