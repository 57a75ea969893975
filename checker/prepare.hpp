// Preparation: what the operations of a history mean, by the rules of semantics (what ok, fail, info, nil and a failed
// cas mean), and which of them belong to each key.
//
// Engines see the result only, so what an operation means is decided here and nowhere else (register/compile.cpp, which
// reads the columns of a history itself, is held to the same rules by tests). Making one takes one pass over the
// history's columns and keeps four bytes an operation; Items, 72 bytes an operation, are made for one key at a time,
// while somebody needs them. Calls point into History::functions(): the history must outlive them. Pure; once made, any
// number of threads may ask at once.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include <faultline/checker.hpp>
#include <faultline/models.hpp>

#include "models/set_answers.hpp"
#include "problem.hpp"

namespace faultline {

// What prepare must know of a model.
struct ModelRules {
  std::string_view model;
  std::span<const FunctionSpec> functions;
  std::function<bool(const Call& call)> observer;  // never changes the state; empty: unknown
};

// The model must outlive them.
ModelRules rules_of(const AnyModel& model);

class Preparation {
 public:
  // Sorts operations by key and judges their shapes. The error is bad_input and names the line: a function the model
  // does not know, a value of the wrong shape. All arguments must outlive it.
  static Result<Preparation> make(const History& history, const ModelRules& rules, const CheckOptions& options,
                                  const Budget& budget = {});

  // Not empty: the budget that was spent before all operations had been looked at. There are no keys then.
  [[nodiscard]] const std::string& unfinished() const { return unfinished_; }
  // In order of first appearance.
  [[nodiscard]] std::size_t keys() const { return ends_.size(); }
  [[nodiscard]] const Value& key(std::size_t key) const {
    return history_->keys()[history_->operation_key_id(by_key_[begin(key)])];
  }
  // Of the history, on this key, in order of invocation: also those that constrain nothing.
  [[nodiscard]] std::span<const OperationIndex> operations(std::size_t key) const {
    return std::span(by_key_).subspan(begin(key), ends_[key] - begin(key));
  }
  // What is left of them to be placed. An empty result and a reason if the budget does not allow it.
  struct Made {
    Items items;
    std::string unfinished;
  };
  [[nodiscard]] Made items(std::size_t key, const Budget& budget) const;
  [[nodiscard]] Items items(std::size_t key) const { return items(key, {}).items; }

  // The same of one operation; none if it constrains nothing.
  [[nodiscard]] std::optional<Item> item(OperationIndex o) const;

  // Whether its first result names the version of the object it saw.
  [[nodiscard]] bool names_versions(std::size_t key) const;

  // Whether some add, remove or delete answers if it changed anything.
  [[nodiscard]] bool has_answered_changes() const { return set_answers_.exist() || has_answered_deletes_; }
  [[nodiscard]] std::size_t failed() const { return failed_; }  // dropped, certainly no effect
  [[nodiscard]] std::size_t open() const { return open_; }      // info or never completed
  [[nodiscard]] const std::vector<std::string>& ignored() const { return ignored_; }
  [[nodiscard]] const std::vector<std::string>& unchecked() const { return unchecked_; }  // as in Verdict
  [[nodiscard]] std::uint64_t bytes() const { return (by_key_.capacity() + ends_.capacity()) * sizeof(OperationIndex); }

 private:
  // One operation as the engines will see it; its values are in the history.
  struct Meaning {
    bool dropped = false;  // it failed, and that says nothing
    bool open = false;
    bool failed = false;            // and observed
    const Value* input = nullptr;   // null: it takes none
    const Value* output = nullptr;  // null: nothing was returned
  };
  Preparation(const History& history, const ModelRules& rules, const CheckOptions& options)
      : history_(&history), rules_(&rules), options_(&options) {}
  [[nodiscard]] std::size_t begin(std::size_t key) const { return key == 0 ? 0 : ends_[key - 1]; }
  void sort_by_key(const Budget& budget);
  Result<void> judge_all(const Budget& budget);
  Result<void> judge(OperationIndex o, const FunctionSpec& spec);
  Result<void> learn(FunctionId id, EventIndex invoked);
  [[nodiscard]] Result<void> check_shape(OperationIndex o, const Meaning& meaning, const FunctionSpec& spec) const;
  [[nodiscard]] Meaning meaning_of(OperationIndex o, const FunctionSpec& spec) const;
  [[nodiscard]] bool observes_failure(EventIndex invoked, EventIndex completed) const;
  [[nodiscard]] bool matches_anything(const Meaning& meaning, const FunctionSpec& spec) const;
  [[nodiscard]] bool observes(OperationIndex o, const Meaning& meaning, const FunctionSpec& spec) const;
  [[nodiscard]] Call call_of(OperationIndex o, const Meaning& meaning, const FunctionSpec& spec) const;
  [[nodiscard]] Call spelled_out(Call call, OperationIndex o, const FunctionSpec& spec) const;
  [[nodiscard]] Call with_lifetimes(Call call, OperationIndex o) const;

  Result<void> hear(OperationIndex o, const FunctionSpec& spec);
  [[nodiscard]] Result<void> hear_replaced(OperationIndex o) const;
  [[nodiscard]] bool judges_answer(const FunctionSpec& spec) const;
  [[nodiscard]] bool tells_presence(const FunctionSpec& spec, const Value& answer) const;
  void tell_answers();
  Result<void> look_for_lifetimes();

  // What ok completions said beyond that it was done, of one function.
  struct Answers {
    std::size_t count = 0;
    Value first, other;  // `other`: the first that differs, if one does
  };

  const History* history_;
  const ModelRules* rules_;
  const CheckOptions* options_;
  std::vector<std::optional<FunctionSpec>> specs_;  // by FunctionId; none: no operation has it
  std::vector<OperationIndex> by_key_;
  std::vector<OperationIndex> ends_;  // by key: where its operations end in by_key_, and the next key's begin
  std::size_t failed_ = 0;
  std::size_t open_ = 0;
  std::size_t dropped_open_ = 0;
  std::size_t dropped_nil_ = 0;
  std::vector<Answers> answers_;  // by FunctionId
  SetAnswers set_answers_;
  bool has_answered_deletes_ = false;
  bool fetches_ = false;         // a counter's changes return the total before them
  std::vector<bool> is_mortal_;  // by key id: it was put with a time to live; empty if no key was
  Value deleted_;                // what a delete writes
  std::vector<std::string> ignored_, unchecked_;
  std::string unfinished_;
};

inline bool is_failed_precondition(const Value& error) {
  return (error.is_string() || error.is_keyword()) && error.as_text() == "precondition-failed";
}

struct KeyProblem {
  Value key;
  Items items;
  std::size_t operations = 0;  // of the history, on this key
};

struct Prepared {
  std::vector<KeyProblem> keys;  // in order of first appearance
  std::size_t failed = 0;
  std::size_t open = 0;
  std::vector<std::string> ignored;
};

// The items of all keys at once.
Result<Prepared> prepare(const History& history, const ModelRules& rules, const CheckOptions& options);

}  // namespace faultline
