// Models without short cuts: how a PlainModel is made, and when a model of the catalogue must be judged as one.
// Private to checker/.
//
// Much is known of the usual objects: near-linear deciders, foresight, which operations can matter to a small core, the
// names of what goes wrong. All of it rests on what such an object never does: a set loses nothing, a queue takes
// everything, a kv holds strings. Where a history or an option breaks such a rule, the same model is judged as a plain
// one: more slowly, by the general search alone.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include <faultline/checker.hpp>
#include <faultline/models.hpp>

#include "concrete.hpp"

namespace faultline {

template <class M>
constexpr bool is_container_model = std::is_same_v<M, FifoQueue> || std::is_same_v<M, UnorderedQueue> ||
                                    std::is_same_v<M, Stack> || std::is_same_v<M, PriorityQueue>;

struct PlainModel::Rules {
  Rules() = default;
  Rules(const Rules&) = delete;
  Rules& operator=(const Rules&) = delete;
  virtual ~Rules() = default;
  static const Rules& of(const PlainModel& model) { return *model.rules_; }
  [[nodiscard]] virtual std::span<const FunctionSpec> functions() const = 0;
  // Of a queue or stack: the same without a capacity.
  [[nodiscard]] virtual std::optional<AnyModel> unbounded() const { return std::nullopt; }
  [[nodiscard]] virtual std::optional<Value> kv_initial() const { return std::nullopt; }  // see kv_register.hpp
  [[nodiscard]] virtual State init() const = 0;
  [[nodiscard]] virtual std::optional<State> step(const State& state, const Call& call) const = 0;
  [[nodiscard]] virtual bool equal(const State& a, const State& b) const = 0;
  [[nodiscard]] virtual std::uint64_t hash(const State& state) const = 0;
  [[nodiscard]] virtual std::size_t weight(const State& state) const = 0;
  [[nodiscard]] virtual bool observer(const Call& call) const = 0;
  [[nodiscard]] virtual bool commute(const Call& a, const Call& b) const = 0;
  [[nodiscard]] virtual std::string describe(const State& state) const = 0;
  [[nodiscard]] virtual std::string explain(const State& state, const Call& call) const = 0;
};

namespace detail {

template <class M>
class PlainRules final : public PlainModel::Rules {
 public:
  using State = PlainModel::State;
  explicit PlainRules(M model) : model_(std::move(model)) {}

  [[nodiscard]] std::span<const FunctionSpec> functions() const override { return model_.functions(); }
  [[nodiscard]] std::optional<AnyModel> unbounded() const override {
    if constexpr (is_container_model<M>) return model_;
    if constexpr (requires { model_.unbounded(); }) return model_.unbounded();
    return std::nullopt;
  }
  [[nodiscard]] std::optional<Value> kv_initial() const override {
    if constexpr (requires { model_.kv_initial(); }) return model_.kv_initial();
    return std::nullopt;
  }
  [[nodiscard]] State init() const override { return hold(model_.init()); }
  [[nodiscard]] std::optional<State> step(const State& state, const Call& call) const override {
    auto next = model_.step(held(state), call);
    return next ? std::optional(hold(std::move(*next))) : std::nullopt;
  }
  [[nodiscard]] bool equal(const State& a, const State& b) const override {
    return a == b || model_.equal(held(a), held(b));
  }
  [[nodiscard]] std::uint64_t hash(const State& state) const override { return model_.hash(held(state)); }
  [[nodiscard]] std::size_t weight(const State& state) const override {
    constexpr std::size_t node = 32 + sizeof(typename M::State);
    if constexpr (Weighing<M>) return node + model_.weight(held(state));
    return node;
  }
  [[nodiscard]] bool observer(const Call& call) const override { return model_.observer(call); }
  [[nodiscard]] bool commute(const Call& a, const Call& b) const override {
    if constexpr (Commuting<M>) return model_.commute(a, b);
    return false;
  }
  [[nodiscard]] std::string describe(const State& state) const override { return model_.describe(held(state)); }
  [[nodiscard]] std::string explain(const State& state, const Call& call) const override {
    return model_.explain(held(state), call);
  }

 private:
  static State hold(typename M::State state) { return std::make_shared<const typename M::State>(std::move(state)); }
  static const typename M::State& held(const State& state) {
    return *static_cast<const typename M::State*>(state.get());
  }

  const M model_;
};

}  // namespace detail

template <class M>
PlainModel plain(std::string_view name, M model) {
  return {name, std::make_shared<const detail::PlainRules<M>>(std::move(model))};
}

// What "" means in the history of a kv.
enum class EmptyTextUse : std::uint8_t {
  missing,  // The same as nil: nobody stores it, or nothing in the history tells the two apart.
  both,     // It is stored as a value. But no get returns nil, so it may also be the answer for a missing key.
  value,
};
EmptyTextUse use_of_empty_text(const History& history);
// What a delete puts in this history of a kv: "", or nil where that is a value.
Value deleted_text(const History& history);

// The kinds that are judged as plain models only; each REQUIRES an initial value that make_model has found to fit.
PlainModel make_store(const Value& initial, EmptyTextUse empty_text = EmptyTextUse::missing);  // kv of any values
enum class Overdraft : std::uint8_t { forbidden, allowed };
PlainModel make_bank(const Value& initial, Overdraft overdraft = Overdraft::forbidden);
PlainModel make_bank_total(const Value& initial, Overdraft overdraft = Overdraft::forbidden);
// The same, but only the accounts of the initial balances and of the history's transfers may hold money.
PlainModel make_bank_total(const Value& balances, Overdraft overdraft, const History& history);
PlainModel make_consensus();
PlainModel make_atomic_commit(std::int64_t participants);
PlainModel make_multi_register(const Value& initial);
// A queue or stack that holds so many elements at most. REQUIRES: one of those.
PlainModel make_bounded(const AnyModel& queue, std::uint64_t capacity);

// What the accounts of a bank and the keys of a multi-register are called: 1, "1" and :1 are the same, as JSON has no other
// keys than strings.
std::string name_of_key(const Value& key);

// The steps of a transaction, or the keys of a map, each read or written.
struct MicroOperation {
  bool writes = false;
  std::string key;
  Value value;
  friend bool operator==(const MicroOperation&, const MicroOperation&) = default;
};
// Nullopt: it is neither. `maps_write`: what a map stands for.
std::optional<std::vector<MicroOperation>> micro_operations(const Value& value, bool maps_write);
// Whether the answer repeats what was asked, and differs in what was read alone.
bool answers_transaction(const Value& asked, const Value& answered);
// Without the reads that found nil, for histories in which nil stands for a value that is not known.
Value without_nil_reads(const Value& answered);

// The model itself, or the same as a plain one if this history or these options bend the rules of its kind.
AnyModel fitted(const AnyModel& model, const History& history, const CheckOptions& options);
// The same for a history that nobody knows yet.
AnyModel fitted_to_any(const AnyModel& model);

// The times of a call on a key that may expire, by the clock of the history.
struct Timing {
  Instant invoked;
  Instant returned = Instant::max();
  Instant expires = Instant::max();  // What it stores may be gone from then on, and not before.
};
// A model sees no times, so they travel in the input of a get, put or cas.
Call with_timing(Call call, const Timing& timing);
bool is_timed(const Call& call);

// Whether register/compile.cpp can read what the operations of a register mean: there are reads, writes and cas alone, whose
// answers are not judged.
bool speaks_in_columns(const History& history, Returns returns);

// The name under which rules about objects of its kind are known; of a plain model none.
std::string_view kind_of(const AnyModel& model);

}  // namespace faultline
