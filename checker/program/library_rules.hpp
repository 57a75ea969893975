// LibraryRules: a model program that is loaded as a shared library. Private to program/; one thread.
//
// Each distinct call is passed once, and the states stay in the library, so a step takes two numbers and gives one. Equal
// states have the same number. The library is told to forget those that nobody here holds any more.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "declared_rules.hpp"
#include "loaded_model.hpp"
#include "search/calls.hpp"

namespace faultline::program {

class LibraryRules final : public DeclaredRules {
 public:
  // REQUIRES: the model outlives the rules.
  LibraryRules(LoadedModel& model, const History& history);

  // The library discards its states. REQUIRES: nobody holds one.
  void start_verifying(Rehearsal kind, const std::function<void()>& rehearse) override;
  std::vector<bool> start_merging(const Items& items) override;
  void stop_merging() override { is_merging_ = false; }
  [[nodiscard]] const std::string& json_of(const PlainModel::State& state) const override;

  [[nodiscard]] PlainModel::State init() const override { return initial_; }
  [[nodiscard]] bool equal(const PlainModel::State& a, const PlainModel::State& b) const override { return a == b; }
  [[nodiscard]] std::uint64_t hash(const PlainModel::State& state) const override;
  [[nodiscard]] std::size_t weight(const PlainModel::State& state) const override;

 private:
  struct Numbered {
    Call call{.f = {}, .input = {}, .output = {}, .result_known = false};
    std::uint32_t number = none;
  };

  [[nodiscard]] PlainModel::State state_after(const PlainModel::State& state, const Call& call) const override;
  [[nodiscard]] Transition refusal_of(const PlainModel::State& state, const Call& call) const override;

  void reset(bool is_verifying);
  // Passes the call to the library if it is new.
  std::uint32_t number_of(const Call& call) const;
  PlainModel::State hold(std::uint32_t number) const;
  void forget_unheld() const;

  LoadedModel& model_;
  bool is_merging_ = false;
  PlainModel::State initial_;
  // A model's step is const. What it returns does not depend on these.
  mutable std::unordered_map<Call, std::uint32_t, search::CallHash, search::CallEqual> numbers_;
  mutable std::vector<Numbered>
      recent_;  // By the address of the call, which spares hashing a long result in each step.
  mutable std::unordered_map<std::uint32_t, PlainModel::State> states_;
  mutable std::size_t most_states_ = 0;
};

}  // namespace faultline::program
