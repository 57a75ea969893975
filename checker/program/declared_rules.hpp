// DeclaredRules: a model program as a PlainModel, as far as its declaration makes it one. ProgramRules takes the steps
// through a pipe, and LibraryRules in a shared library. Private to program/; one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "conversation.hpp"
#include "models/plain.hpp"

namespace faultline::program {

// Every function may throw Failure.
class DeclaredRules : public PlainModel::Rules {
 public:
  [[nodiscard]] const Declaration& declaration() const { return conversation_.declaration(); }
  // From now on no earlier answer is used. `rehearse` takes the verifier's steps, and may be called first.
  enum class Rehearsal : std::uint8_t { asks_all, asks_little };
  virtual void start_verifying(Rehearsal kind, const std::function<void()>& rehearse) = 0;
  // For Preview (merging.hpp). Returns for each item whether the search may skip it.
  virtual std::vector<bool> start_merging(const Items& items) = 0;
  virtual void stop_merging() = 0;
  [[nodiscard]] virtual const std::string& json_of(const PlainModel::State& state) const = 0;

  [[nodiscard]] std::span<const FunctionSpec> functions() const final { return functions_; }
  [[nodiscard]] std::optional<PlainModel::State> step(const PlainModel::State& state, const Call& call) const final;
  [[nodiscard]] bool observer(const Call& call) const final;
  [[nodiscard]] bool commute(const Call& a, const Call& b) const final { return observer(a) && observer(b); }
  [[nodiscard]] std::string describe(const PlainModel::State& state) const final;
  [[nodiscard]] std::string explain(const PlainModel::State& state, const Call& call) const final;

 protected:
  // REQUIRES: the channel outlives the rules.
  DeclaredRules(ModelChannel& channel, const History& history);

  // A model's step is const. What it returns does not depend on the conversation so far.
  [[nodiscard]] Conversation& conversation() const { return conversation_; }
  // The call as the program gets it. The name is the declared one, which outlives the history's, and a write has no result.
  [[nodiscard]] Call as_asked(const Call& call) const;
  [[nodiscard]] Value value_of(const PlainModel::State& state) const;

 private:
  // The state after the call, or null if the call is refused or has another result.
  [[nodiscard]] virtual PlainModel::State state_after(const PlainModel::State& state, const Call& call) const = 0;
  // The program's words for a call that has no state after it.
  [[nodiscard]] virtual Transition refusal_of(const PlainModel::State& state, const Call& call) const = 0;

  mutable Conversation conversation_;
  std::vector<FunctionSpec> functions_;
};

}  // namespace faultline::program
