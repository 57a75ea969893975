// The verifier of sets, counters and queues that converge. With their checker it shares updates.hpp and subset_sums.hpp.
#include <algorithm>
#include <map>
#include <set>

#include "subset_sums.hpp"
#include "txn/verifier/verify.hpp"
#include "updates.hpp"

namespace faultline::weak {
namespace {

// What one read, or the history of one key, shows.
class ObjectFacts {
 public:
  ObjectFacts(const Updates& updates, const Updates::Object& object)
      : updates_(updates), history_(*updates.history), object_(object), optional_(object.unit) {
    if (updates.kind != Updates::counter) {
      for (const Value& value : Updates::elements(updates.initial)) required_.insert(value), first_added_[value] = 0;
    }
    for (const Updates::Update& update : object.updates) {
      if (updates.kind == Updates::counter) {
        update.is_ok ? void(certain_ += update.value.as_integer()) : optional_.add(update.value.as_integer());
        continue;
      }
      if (!update.removes) first_added_.try_emplace(update.value, history_.invoked(update.operation));
      if (update.is_ok) (update.removes ? forbidden_ : required_).insert(update.value);
      if (!update.is_ok) indeterminate_.insert(update.value);
    }
    if (updates.ends_with_last_read && !object.final_reads.empty())
      require_what_was_known(object.final_reads[0].operation);
    for (const Updates::Update& update :
         updates.kind == Updates::set ? object.updates : std::vector<Updates::Update>()) {
      if (!update.is_undone) (update.removes ? required_ : forbidden_).erase(update.value);
    }
  }

  // Nullopt if it was stopped.
  std::optional<bool> holds(const std::function<bool()>& stop) {
    for (const OperationIndex read : object_.reads) {
      if (stop && stop()) return std::nullopt;
      if (!faults_of(read).empty()) return false;
    }
    if (updates_.kind == Updates::queue) return undelivered().empty();
    const bool is_updated = std::ranges::any_of(object_.updates, &Updates::Update::is_ok);
    if (is_updated && (object_.final_reads.empty() || object_.has_unknown_final_read)) return false;
    return std::ranges::all_of(object_.final_reads, [&](const Updates::FinalRead& read) {
      return is_complete(read.operation) && optional_.is_exact() &&
             seen(read.operation) == seen(object_.final_reads[0].operation);
    });
  }

  bool shows(const Refutation& claim) {
    const OperationIndex read = claim.transactions.front(), other = claim.transactions.back();
    const auto is_settled = [&](OperationIndex o) {
      return std::ranges::any_of(object_.final_reads,
                                 [&](const auto& one) { return one.operation == o && one.is_settled; });
    };
    if (claim.anomaly == "lost-write") {
      return is_settled(read) &&
             (updates_.kind == Updates::queue ? undelivered().size() > object_.indeterminate_dequeues
                                              : !is_complete(read));
    }
    if (claim.anomaly == "divergence") {
      return updates_.kind == Updates::set && is_settled(read) && is_settled(other) &&
             !indeterminate_.contains(claim.key) && seen(read).contains(claim.key) != seen(other).contains(claim.key);
    }
    return std::ranges::count(object_.reads, read) > 0 && faults_of(read).contains(claim.anomaly);
  }

 private:
  void require_what_was_known(OperationIndex last_read) {
    const auto initial = Updates::elements(updates_.initial);
    std::set<Value> known(initial.begin(), initial.end());
    const auto precedes = [&](OperationIndex o) { return history_.completed(o) < history_.invoked(last_read); };
    for (const Updates::Update& update : object_.updates) {
      if (update.is_ok && precedes(update.operation)) known.insert(update.value);
    }
    for (const OperationIndex read : object_.reads) {
      const auto shown = Updates::elements(updates_.result(read));
      if (precedes(read)) known.insert(shown.begin(), shown.end());
    }
    required_ = {known.begin(), known.end()};
  }

  [[nodiscard]] std::multiset<Value> seen(OperationIndex read) const {
    if (updates_.kind != Updates::set) return {updates_.result(read)};
    const auto elements = Updates::elements(updates_.result(read));
    return {elements.begin(), elements.end()};
  }

  // REQUIRES: reads are asked about in the order of their completions.
  std::set<std::string_view> faults_of(OperationIndex read) {
    std::set<std::string_view> faults;
    if (updates_.kind == Updates::counter) {
      while (summed_ < object_.updates.size() &&
             history_.invoked(object_.updates[summed_].operation) < history_.completed(read))
        possible_.add(object_.updates[summed_++].value.as_integer());
      if (!possible_.may_contain(updates_.count(read))) faults.insert("unwritten-read");
      return faults;
    }
    const std::multiset<Value> values = seen(read);
    if (std::ranges::adjacent_find(values) != values.end()) faults.insert("duplicate-elements");
    for (const Value& value : values) {
      const auto added = first_added_.find(value);
      if (added == first_added_.end()) faults.insert("unwritten-read");
      if (added != first_added_.end() && added->second > history_.completed(read)) faults.insert("future-read");
    }
    return faults;
  }

  [[nodiscard]] bool is_complete(OperationIndex read) const {
    if (updates_.kind == Updates::counter) return optional_.may_contain(updates_.count(read) - certain_);
    const std::multiset<Value> values = seen(read);
    return std::ranges::all_of(required_, [&](const Value& value) { return values.contains(value); }) &&
           std::ranges::none_of(forbidden_, [&](const Value& value) { return values.contains(value); });
  }

  [[nodiscard]] std::multiset<Value> undelivered() const {
    std::multiset<Value> left = required_;
    for (const OperationIndex read : object_.reads) {
      if (const auto found = left.find(updates_.result(read)); found != left.end()) left.erase(found);
    }
    return left;
  }

  const Updates& updates_;
  const History& history_;
  const Updates::Object& object_;
  std::map<Value, EventIndex> first_added_;
  std::multiset<Value> required_, forbidden_, indeterminate_;  // in the end
  std::int64_t certain_ = 0;                                   // the sum of the acknowledged amounts
  SubsetSums optional_;                                        // of the other amounts
  SubsetSums possible_{object_.unit};                          // of the first `summed_` amounts
  std::size_t summed_ = 0;
};

}  // namespace

std::string objection_to_convergence(const Updates& updates, const Isolation& claim, VerdictKind kind,
                                     const std::function<bool()>& stop) {
  if (claim.asked != updates.level() || claim.proofs.size() != 1) return "it proves nothing";
  const std::optional<Refutation>& wrong = claim.proofs[0].refutation;
  if (wrong.has_value() != (kind == VerdictKind::invalid)) return "a proof gives another verdict";
  if (wrong && wrong->transactions.empty()) return "it cites no read";
  bool is_tested = false;
  for (const Updates::Object& object : updates.objects) {
    ObjectFacts facts(updates, object);
    if (wrong && facts.shows(*wrong)) return {};
    const std::optional<bool> holds = wrong ? true : facts.holds(stop);
    if (holds != true) return holds ? "the history does not show it" : std::string(txn::verifier::out_of_time);
    is_tested |= updates.is_tested(object);
  }
  return !wrong && is_tested ? "" : "the history does not show it";
}

}  // namespace faultline::weak
