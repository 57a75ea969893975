// The checker of sets and counters that converge, and of queues that deliver at least once.
#include <fmt/format.h>

#include <algorithm>
#include <unordered_map>

#include <faultline/text.hpp>

#include "history/client_names.hpp"
#include "history/finding_classes.hpp"
#include "subset_sums.hpp"
#include "updates.hpp"
#include "weak.hpp"

namespace faultline::weak {
namespace {

constexpr std::string_view not_converged =
    "Undecided: replicas were not seen to converge. End with a read from each, a second or more after the last update "
    "and fault.";

class ObjectCheck {
 public:
  ObjectCheck(const Updates& updates, const Updates::Object& object, const std::function<bool()>& stop)
      : updates_(updates), history_(*updates.history), object_(object), stop_(stop) {}

  // No refutation and no doubt: it holds.
  std::pair<std::optional<Refutation>, std::string> run() {
    const bool needs_final_read = std::ranges::any_of(object_.updates, &Updates::Update::is_ok);
    if (updates_.kind != Updates::queue && needs_final_read &&
        (object_.final_reads.empty() || object_.has_unknown_final_read))
      doubt_ = not_converged;
    auto wrong = updates_.kind == Updates::set       ? check_set()
                 : updates_.kind == Updates::counter ? check_counter()
                                                     : check_queue();
    return {std::move(wrong), doubt_};
  }

 private:
  using Finding = std::optional<Refutation>;
  struct Element {
    std::optional<EventIndex> added;  // the first invocation; 0 for an initial element
    OperationIndex acknowledged_add = none, acknowledged_remove = none;
    bool is_initial = false, has_add = false, has_remove = false, is_indeterminate = false;
    std::size_t owed = 0;  // of a queue: acknowledged enqueues less deliveries
    OperationIndex last_read = none;
  };

  bool is_stopped() {
    if (stop_()) doubt_ = "The search stopped: time limit or interrupt.";
    return stop_();
  }

  void collect_elements() {
    const auto element = [&](const Value& value) -> Element& {
      const auto [found, is_new] = numbers_.try_emplace(value, elements_.size());
      if (is_new) elements_.emplace_back(value, Element());
      return elements_[found->second].second;
    };
    for (const Value& value : Updates::elements(updates_.initial)) {
      Element& its = element(value);
      its.added = 0;
      its.is_initial = true;
      ++its.owed;
    }
    for (const Updates::Update& update : object_.updates) {
      Element& its = element(update.value);
      its.has_remove |= update.removes;
      its.has_add |= !update.removes && !update.is_undone;
      its.is_indeterminate |= !update.is_ok;
      if (update.is_ok) (update.removes ? its.acknowledged_remove : its.acknowledged_add) = update.operation;
      if (!update.removes && !its.added) its.added = history_.invoked(update.operation);
      its.owed += update.is_ok ? 1 : 0;
    }
  }

  Finding note_read(OperationIndex read, const Value& value) {
    const auto found = numbers_.find(value);
    Element* its = found == numbers_.end() ? nullptr : &elements_[found->second].second;
    if (its == nullptr || !its->added) return Refutation{ClassName("unwritten-read"), value, {read}};
    if (*its->added > history_.completed(read)) return Refutation{ClassName("future-read"), value, {read}};
    if (std::exchange(its->last_read, read) == read) return Refutation{ClassName("duplicate-elements"), value, {read}};
    its->owed -= std::min<std::size_t>(its->owed, 1);
    return std::nullopt;
  }

  static Refutation lost(const Value& element, OperationIndex read, OperationIndex update) {
    return {ClassName("lost-write"), element, update == none ? std::vector{read} : std::vector{read, update}};
  }

  std::vector<bool> members(OperationIndex read) const {
    std::vector<bool> is_member(elements_.size());
    for (const Value& value : Updates::elements(updates_.result(read))) is_member[numbers_.at(value)] = true;
    return is_member;
  }

  Finding check_last_read() {
    if (object_.final_reads.empty()) {
      if (!doubt_.empty()) doubt_ = "Undecided: the set was never read.";
      return std::nullopt;
    }
    const OperationIndex last = object_.final_reads[0].operation;
    const std::vector<bool> is_member = members(last);
    const auto is_missed = [&](const Value& element, OperationIndex shown_by) {
      const bool was_known = shown_by == none || history_.completed(shown_by) < history_.invoked(last);
      return was_known && !is_member[numbers_.at(element)];
    };
    for (const Value& element : Updates::elements(updates_.initial)) {
      if (is_missed(element, none)) return lost(element, last, none);
    }
    for (const Updates::Update& add : object_.updates) {
      if (add.is_ok && is_missed(add.value, add.operation)) return lost(add.value, last, add.operation);
    }
    for (const OperationIndex read : object_.reads) {
      for (const Value& element : Updates::elements(updates_.result(read))) {
        if (is_missed(element, read)) return lost(element, last, read);
      }
    }
    return std::nullopt;
  }

  Finding check_set() {
    collect_elements();
    for (const OperationIndex read : object_.reads) {
      if (is_stopped()) return std::nullopt;
      for (const Value& value : Updates::elements(updates_.result(read))) {
        if (Finding wrong = note_read(read, value)) return wrong;
      }
    }
    if (updates_.ends_with_last_read) return check_last_read();
    auto finals = object_.final_reads;
    std::ranges::stable_partition(finals, &Updates::FinalRead::is_settled);
    const std::vector<bool> first = finals.empty() ? std::vector<bool>() : members(finals[0].operation);
    for (const auto& [read, is_settled] : finals) {
      const std::vector<bool> is_member = members(read);
      for (std::size_t i = 0; i < elements_.size(); ++i) {
        const auto& [value, its] = elements_[i];
        const bool is_lost = is_member[i] ? !its.has_add && its.acknowledged_remove != none
                                          : !its.has_remove && (its.is_initial || its.acknowledged_add != none);
        if (!is_lost && is_member[i] == first[i]) continue;
        if (is_settled && is_lost)
          return lost(value, read, is_member[i] ? its.acknowledged_remove : its.acknowledged_add);
        if (is_settled && !its.is_indeterminate)
          return Refutation{ClassName("divergence"), value, {read, finals[0].operation}};
        doubt_ = not_converged;
      }
    }
    return std::nullopt;
  }

  Finding check_counter() {
    SubsetSums begun(object_.unit), indeterminate(object_.unit);
    auto next = object_.updates.begin();
    for (const OperationIndex read : object_.reads) {
      for (; next != object_.updates.end() && history_.invoked(next->operation) < history_.completed(read); ++next) {
        if (is_stopped()) return std::nullopt;
        begun.add(next->value.as_integer());
      }
      if (!begun.may_contain(updates_.count(read))) return Refutation{ClassName("unwritten-read"), {}, {read}};
    }
    std::int64_t acknowledged = 0;
    for (const Updates::Update& update : object_.updates)
      update.is_ok ? void(acknowledged += update.value.as_integer()) : indeterminate.add(update.value.as_integer());
    for (const auto& [read, is_settled] : object_.final_reads) {
      const bool is_complete = indeterminate.may_contain(updates_.count(read) - acknowledged);
      if (is_settled && !is_complete) return lost({}, read, none);
      if (!is_complete || updates_.count(read) != updates_.count(object_.final_reads[0].operation))
        doubt_ = not_converged;
      if (!indeterminate.is_exact()) doubt_ = "Undecided: the indeterminate additions have too many possible sums.";
    }
    return std::nullopt;
  }

  Finding check_queue() {
    collect_elements();
    for (const OperationIndex read : object_.reads) {
      if (Finding wrong = note_read(read, updates_.result(read))) return wrong;
    }
    std::size_t owed = 0;
    for (const auto& element : elements_) owed += element.second.owed;
    if (owed == 0) return std::nullopt;
    if (!object_.final_reads.empty() && owed > object_.indeterminate_dequeues) {
      const auto& [value, its] = *std::ranges::find_if(elements_, [](const auto& one) { return one.second.owed > 0; });
      return lost(value, object_.final_reads[0].operation, its.acknowledged_add);
    }
    doubt_ = fmt::format("Undecided: {} acknowledged {} not delivered, but {}.", owed,
                         owed == 1 ? "element was" : "elements were",
                         object_.final_reads.empty() ? "the queue was not drained. End with a drain"
                                                     : "indeterminate dequeues may have taken as many");
    return std::nullopt;
  }

  const Updates& updates_;
  const History& history_;
  const Updates::Object& object_;
  const std::function<bool()>& stop_;
  std::vector<std::pair<Value, Element>> elements_;
  std::unordered_map<Value, std::size_t> numbers_;  // places in elements_
  std::string doubt_;
};

// The count that a final read should have returned. Every amount is added as unsigned, which cannot overflow.
std::string expected_count_text(const Updates& updates, OperationIndex read) {
  auto sum = static_cast<std::uint64_t>(updates.initial.is_null() ? 0 : updates.initial.as_integer());
  bool has_indeterminate = false;
  for (const Updates::Object& object : updates.objects) {
    if (std::ranges::count(object.final_reads, read, &Updates::FinalRead::operation) == 0) continue;
    for (const Updates::Update& update : object.updates) {
      if (update.is_ok) sum += static_cast<std::uint64_t>(update.value.as_integer());
      has_indeterminate |= !update.is_ok;
    }
  }
  return fmt::format(" The count should be {}{}.", static_cast<std::int64_t>(sum),
                     has_indeterminate ? ", plus any of the indeterminate additions" : "");
}

std::string convergence_opening(const Updates& updates, const Refutation& wrong) {
  const std::string element = clip(wrong.key.to_string(), 40);
  if (updates.kind == Updates::counter) {
    return wrong.anomaly == "lost-write" ? "In the end a replica's count lacks acknowledged additions"
                                         : "No choice of the additions made until then gives the count that was read";
  }
  if (wrong.anomaly == "unwritten-read") return fmt::format("No client added the element {}", element);
  if (wrong.anomaly == "future-read") return fmt::format("The element {} was seen before it was added", element);
  if (wrong.anomaly == "duplicate-elements") return fmt::format("The element {} is in the set twice", element);
  if (wrong.anomaly == "divergence")
    return fmt::format("Replicas still differ about the element {} in the end", element);
  return updates.kind == Updates::queue || updates.ends_with_last_read
             ? fmt::format("The element {} was lost", element)
             : fmt::format("In the end a replica lacks an update of the element {}", element);
}

}  // namespace

Convergence decide_convergence(const Updates& updates, const std::function<bool()>& stop) {
  const std::string level(updates.level());
  std::string doubt;
  bool is_tested = false;
  for (const Updates::Object& object : updates.objects) {
    auto [wrong, its_doubt] = ObjectCheck(updates, object, stop).run();
    if (wrong) return {.proof = LevelProof{level, std::move(wrong)}};
    if (doubt.empty()) doubt = std::move(its_doubt);
    is_tested |= updates.is_tested(object);
  }
  if (doubt.empty() && !is_tested)
    doubt = updates.ends_with_last_read ? "Nothing was tested: the read that began last holds no element."
                                        : "Nothing was tested: no key was both updated and read.";
  return doubt.empty() ? Convergence{.proof = LevelProof{level}} : Convergence{.doubt = std::move(doubt)};
}

Anomaly explain_convergence(const Updates& updates, const Refutation& refutation) {
  const History& history = *updates.history;
  Anomaly anomaly{.key = history.key(history.invoked(refutation.transactions[0])),
                  .name = refutation.anomaly,
                  .sentence = convergence_opening(updates, refutation),
                  .culprit = refutation.transactions[0],
                  .core = refutation.transactions,
                  .doubt = "the proof cites these operations"};
  if (refutation.anomaly == "unwritten-read" && updates.kind != Updates::counter) {
    if (const OperationIndex failed = failed_writer(history, anomaly.culprit, refutation.key); failed != none) {
      anomaly.sentence =
          fmt::format("The element {} was read although adding it had failed", clip(refutation.key.to_string(), 40));
      anomaly.core.push_back(failed);
    }
  }
  std::ranges::sort(anomaly.core);
  for (const OperationIndex o : anomaly.core) {
    anomaly.sentence += fmt::format("{} client {} {}", o == anomaly.core[0] ? ':' : ';',
                                    client_text(history, history.invoked(o)), deed_text(history, o));
  }
  anomaly.sentence += '.';
  if (updates.kind == Updates::counter && refutation.anomaly == "lost-write")
    anomaly.sentence += expected_count_text(updates, anomaly.culprit);
  return anomaly;
}

}  // namespace faultline::weak
