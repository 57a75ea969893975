// Conversation: the requests to a model program, and the validation of each answer by itself. Private to program/.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <faultline/model.hpp>

#include "encoding.hpp"
#include "problem.hpp"
#include "program.hpp"

namespace faultline::program {

// A model's step cannot return an error, so this is thrown through the search. The functions of program.hpp catch it.
struct Failure {
  Error error;
};

// A state as canonical JSON, in which equal states have equal texts.
struct StateText {
  std::string json;
  std::uint64_t hash = 0;
  friend bool operator==(const StateText& a, const StateText& b) { return a.hash == b.hash && a.json == b.json; }
};
using State = std::shared_ptr<const StateText>;
State state_of(const Value& value);

// In a preview an open operation ends after all others, so that a program can compare it like any other.
EventIndex end_of_open_items(const Items& items);

// A read changes nothing, a write returns nothing, and an update does both.
enum class OperationKind : std::uint8_t { read, write, update };

// The answer to `start`.
struct Declaration {
  State initial;  // It is null if the program has no `step`.
  std::map<std::string, OperationKind, std::less<>> operations;
  bool is_keyed = true;
  std::map<std::string, std::string, std::less<>> claims = {};  // The claim of each property, by its name.
  bool wants_preview = false;
  ValueStyle values = ValueStyle::exact;
};

// The answer to `step`.
struct Transition {
  State next;                   // It is null if the call is refused.
  std::string refusal;          // The program's reason.
  std::optional<Value> result;  // The only result that the call can have in this state, if the program names one.
  std::size_t bytes = 0;        // The length of the answer's line.
};

// Every function throws Failure.
class Conversation {
 public:
  // Asks `start`. REQUIRES: the channel outlives the conversation.
  explicit Conversation(ModelChannel& channel);

  [[nodiscard]] const Declaration& declaration() const { return declaration_; }
  // Continues with a new process, which has to declare the same.
  void restart();
  // REQUIRES: the operation is declared.
  Transition step(const State& state, const Call& call);
  // The next calls of step() will have these results of step_request(), in this order.
  void announce(std::vector<std::string> requests);
  // Tells the program the operations of a search, and returns for each whether the search may skip it. The steps until
  // end_preview() ask for merged states.
  std::vector<bool> preview(const Items& items);
  void end_preview() { preview_hash_ = 0; }
  // It is the same for previews of equal operations, and 0 while no state is merged.
  [[nodiscard]] std::uint64_t preview_hash() const { return preview_hash_; }
  [[nodiscard]] bool is_merging() const { return preview_hash_ != 0; }
  // One block of operations, whose numbers begin at `first`.
  std::vector<ProposedCall> propose(std::uint64_t seed, std::uint64_t first);
  // The result of each declared property, in the order of their names.
  std::vector<PropertyResult> check(const History& history, std::string_view model);

  // Reports that the program has answered this request in two ways.
  [[noreturn]] static void contradict(std::string_view request);
  // The members of the request `step`, as they are sent.
  [[nodiscard]] std::string step_request(const State& state, const Call& call) const;

 private:
  Declaration start();
  [[nodiscard]] bool has_result(const Call& call) const;
  [[nodiscard]] std::string preview_request(const Items& items) const;
  [[nodiscard]] std::map<std::string, std::string, std::less<>> read_claims(const Value& properties) const;
  [[nodiscard]] PropertyResult read_result(const std::string& name, const Value& said, const History& history) const;
  Value ask(const std::string& members, std::initializer_list<std::string_view> allowed);
  [[noreturn]] void reject(const std::string& problem, std::string remedy = {}) const;

  ModelChannel& channel_;
  std::int64_t id_ = 0;
  std::uint64_t preview_hash_ = 0;
  std::string request_, answer_;  // The latest lines, for error messages.
  Declaration declaration_;
};

}  // namespace faultline::program
