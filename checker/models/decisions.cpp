// What is decided once: consensus on one value, and the outcome of a distributed transaction. A node that does not know yet answers nil.
#include <fmt/format.h>

#include <algorithm>

#include "plain.hpp"
#include "words.hpp"

namespace faultline {

using namespace models;

namespace {

constexpr std::array consensus_functions{FunctionSpec{"propose", Argument::asked, Shape::something, true},
                                         reading("learn", Shape::anything)};
constexpr std::array commit_functions{FunctionSpec{"vote", Argument::asked, Shape::something, true},
                                      reading("decision", Shape::anything)};

bool tells_nothing(const Call& call) { return !call.result_known || call.output.is_null(); }

// Agreement, validity and integrity: the first proposal to take effect is what everybody learns, for ever.
struct Consensus {
  using State = Value;

  static std::span<const FunctionSpec> functions() { return consensus_functions; }
  [[nodiscard]] State init() const { return {}; }
  [[nodiscard]] std::optional<State> step(const State& chosen, const Call& call) const {
    const Value& next = chosen.is_null() ? call.input : chosen;
    return !call.result_known || call.output == next || (call.f == "learn" && tells_nothing(call)) ? std::optional(next)
                                                                                                   : std::nullopt;
  }
  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& chosen) const { return chosen.hash(); }
  [[nodiscard]] std::size_t weight(const State&) const { return 0; }
  [[nodiscard]] bool observer(const Call& call) const {
    return call.f == "learn" || (call.result_known && call.output != call.input);
  }
  [[nodiscard]] bool commute(const Call& a, const Call& b) const { return observer(a) && observer(b); }
  [[nodiscard]] std::string describe(const State& chosen) const {
    return chosen.is_null() ? "nothing chosen" : shown(chosen) + " chosen";
  }
  [[nodiscard]] std::string explain(const State& chosen, const Call& call) const {
    return step(chosen, call)
               ? ""
               : fmt::format("returned {}, but {}", shown(call.output),
                             chosen.is_null() ? "no client had proposed it" : shown(chosen) + " was chosen");
  }
};

// All or nothing, no decision reversed, and a commit only if everybody voted for it.
struct AtomicCommit {
  struct State {
    std::int64_t missing = 0;  // votes
    bool is_vetoed = false;
    std::optional<bool> commits;
    friend bool operator==(const State&, const State&) = default;
  };
  std::int64_t participants;

  // Nothing: it is neither.
  static std::optional<bool> is_for(const Value& word) {
    const std::string_view text = word.is_string() || word.is_keyword() ? word.as_text() : "";
    if (word.is_boolean()) return word.as_boolean();
    return text == "yes" || text == "commit" ? std::optional(true)
           : text == "no" || text == "abort" ? std::optional(false)
                                             : std::nullopt;
  }
  // What is wrong with it; null: nothing.
  static const char* take(State& state, const Call& call) {
    for (const Value& vote :
         call.input.is_list() ? call.input.as_list() : std::span(&call.input, call.f == "vote" ? 1U : 0U)) {
      state.is_vetoed |= is_for(vote) != true;
      state.missing -= state.missing > 0;
    }
    if (!tells_nothing(call) && call.output != call.input) {
      const std::optional<bool> commits = is_for(call.output);
      if (!commits) return "returned neither commit nor abort";
      if (std::exchange(state.commits, commits) == !*commits)
        return *commits ? "returned commit, but the transaction was aborted"
                        : "returned abort, but the transaction was committed";
    }
    return state.commits != true ? nullptr
           : state.is_vetoed     ? "means a commit against a vote"
           : state.missing > 0   ? "means a commit before all participants had voted"
                                 : nullptr;
  }

  static std::span<const FunctionSpec> functions() { return commit_functions; }
  [[nodiscard]] State init() const { return {participants}; }
  [[nodiscard]] std::optional<State> step(State state, const Call& call) const {
    return take(state, call) == nullptr ? std::optional(state) : std::nullopt;
  }
  [[nodiscard]] bool equal(const State& a, const State& b) const { return a == b; }
  [[nodiscard]] std::uint64_t hash(const State& state) const {
    return static_cast<std::uint64_t>(state.missing) * 4 + (state.is_vetoed ? 2 : 0) + (state.commits ? 1 : 0);
  }
  [[nodiscard]] std::size_t weight(const State&) const { return 0; }
  [[nodiscard]] bool observer(const Call& call) const { return call.f == "decision" && tells_nothing(call); }
  [[nodiscard]] bool commute(const Call& a, const Call& b) const { return a.f == "decision" && b.f == "decision"; }
  [[nodiscard]] std::string describe(const State& state) const {
    return state.commits == true ? "committed"
           : state.commits       ? "aborted"
           : state.is_vetoed     ? "a vote against"
                                 : "undecided";
  }
  [[nodiscard]] std::string explain(State state, const Call& call) const {
    const char* wrong = take(state, call);
    return wrong == nullptr ? "" : wrong;
  }
};

}  // namespace

PlainModel make_consensus() { return plain("consensus", Consensus{}); }
PlainModel make_atomic_commit(std::int64_t participants) { return plain("atomic-commit", AtomicCommit{participants}); }

}  // namespace faultline
