// ElementTrace follows unique elements that are added or appended to one key, and finds the reads that miss one.
//
// The elements lie on a *base*: the initial value, or a `put` that replaced everything. A read must show each known
// element that began after its base was known, or that an earlier read showed on the same base. A missed element is
// reported once, and again only after it has come back. So a lost element hides no later bug, and the time is linear in
// the size of the answers, up to a logarithm.
#pragma once

#include <optional>
#include <span>

#include "register_trace.hpp"

namespace faultline::read_analysis {

class ElementTrace {
 public:
  // First name the additions, in order of invocation. The result is false if the element is not unique.
  [[nodiscard]] bool add(const Item& item);
  void add_failed(Value element) { failed_.insert(std::move(element)); }

  // Then report the completions in their order.
  void acknowledge(const Item& item);
  // Notes the elements that a read shows. The result is false if they make it wrong whatever else happened.
  bool show(const Item& read, std::span<const Value> elements);
  // When the first of those elements became known. Their base had begun by then. REQUIRES: show() returned true.
  [[nodiscard]] Position first_known() const;
  // Looks for what the read that was just shown misses. If it misses nothing new, the result is its latest addition.
  OperationIndex check(const Item& read, const RegisterTrace::Reading& reading, const RegisterTrace::Write& base);
  // The same for a read that asks for one element and does not find it.
  void check_absent(const Item& read, const Value& element);

  // At last collect the wrong reads.
  [[nodiscard]] std::vector<WrongRead> finish() const;

 private:
  struct Element {
    const Item* addition = nullptr;
    const Item* known_by = nullptr;
    const Item* shown_by = nullptr;  // the read that completed last
    Position last_shown = at_start;
  };
  void note_miss(const Item& read, std::uint32_t index, const Item& witness, std::uint32_t version,
                 const RegisterTrace::Write& base);

  std::vector<Element> elements_;  // in order of invocation
  std::map<Value, std::uint32_t> index_;
  std::set<Value> failed_;
  std::set<std::uint32_t> expected_;                                       // known, and not missed since
  std::map<std::uint32_t, std::map<std::uint32_t, const Item*>> on_base_;  // by version: who first showed an element
  std::vector<std::uint32_t> shown_;                                       // by the current read
  std::vector<std::pair<WrongRead, std::uint32_t>> wrong_;                 // with the missed element, or none
};

}  // namespace faultline::read_analysis
