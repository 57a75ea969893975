#include <algorithm>
#include <limits>
#include <unordered_map>

#include "meter.hpp"
#include "prepare.hpp"
#include "register.hpp"

namespace faultline {

namespace {

struct IntegerRange {
  std::int64_t low = std::numeric_limits<std::int64_t>::max();
  std::int64_t high = std::numeric_limits<std::int64_t>::min();
  std::size_t count = 0;
  std::vector<std::int64_t> sample;

  void add(const Value& value) {
    if (value.is_integer()) {
      low = std::min(low, value.as_integer());
      high = std::max(high, value.as_integer());
      if (++count % 1021 == 0) sample.push_back(value.as_integer());
    } else if (value.is_list()) {
      for (const Value& item : value.as_list()) add(item);
    }
  }
};

// Values to dense ids, in order of first appearance. Integers within a range comparable to the number of operations, by
// far the most common case, go through a table without hashing; other values through a hash map that is only ever
// looked up.
class ValueIds {
 public:
  explicit ValueIds(EmptyText empty_text) : empty_text_(empty_text) {}

  // The integers to expect and how many operations there are.
  void expect(IntegerRange integers, std::size_t operations, registers::Meter& meter) {
    if (integers.count == 0) return;
    auto low = static_cast<std::uint64_t>(integers.low);
    auto range = static_cast<std::uint64_t>(integers.high) - low;
    if (range >= 8 * static_cast<std::uint64_t>(operations) + 1024) {
      if (integers.sample.empty()) return;
      // One stray value, such as a wrong read's, must not send all the others through the hash map.
      const auto median = integers.sample.begin() + std::ssize(integers.sample) / 2;
      std::ranges::nth_element(integers.sample, median);
      low = static_cast<std::uint64_t>(*median) - operations;
      range = 2 * operations;
    }
    if (!meter.may_hold((range + 1) * sizeof(ValueId))) return;
    low_ = static_cast<std::int64_t>(low);
    table_.assign(range + 1, none);
  }

  ValueId id(const Value& value) {
    if (value.is_integer()) {
      const auto offset = static_cast<std::uint64_t>(value.as_integer()) - static_cast<std::uint64_t>(low_);
      if (offset < table_.size()) {
        ValueId& entry = table_[offset];
        if (entry == none) entry = next_++;
        return entry;
      }
    }
    if (empty_text_ == EmptyText::nil && value.is_string() && value.as_text().empty()) return id(Value());
    const auto [entry, fresh] = others_.try_emplace(value, next_);
    if (fresh) ++next_;
    return entry->second;
  }

  [[nodiscard]] std::uint32_t size() const { return next_; }
  [[nodiscard]] std::uint64_t bytes() const {
    constexpr std::uint64_t node = 64;  // of the map, about
    return table_.capacity() * sizeof(ValueId) + others_.size() * node;
  }

 private:
  EmptyText empty_text_;
  std::int64_t low_ = 0;
  std::vector<ValueId> table_;
  std::unordered_map<Value, ValueId> others_;
  ValueId next_ = 0;
};

// A cas once its two values are known: one that succeeded without a change is a read, one that may have is nothing.
void finish_cas(RegisterOperation& operation, bool failed) {
  if (failed) {
    operation.kind = RegisterKind::differs;
    operation.to = 0;
  } else if (operation.from != operation.to) {
    operation.kind = RegisterKind::cas;
  } else {
    operation.kind = operation.open() ? RegisterKind::nothing : RegisterKind::read;
  }
}

// What has been compiled when the budget ended is of no use.
RegisterProblem finished(RegisterProblem problem, const registers::Meter& meter) {
  if (!meter.spent()) return problem;
  RegisterProblem none_of_it;
  none_of_it.unfinished = meter.reason();
  return none_of_it;
}

// Reads the columns of a History; what an operation means is said in prepare.cpp and followed here, for reads, writes and
// cas whose answers are not judged (speaks_in_columns).
class HistoryCompiler {
 public:
  HistoryCompiler(const History& history, const RegisterRules& rules)
      : history_(history),
        rules_(rules),
        kinds_(history.functions().size(), RegisterKind::nothing),
        ids_(rules.empty_text) {
    for (std::size_t f = 0; f < kinds_.size(); ++f) {
      const std::string& name = history.functions()[f];
      if (name == "read" || name == "get") kinds_[f] = RegisterKind::read;
      if (name == "write" || name == "put") kinds_[f] = RegisterKind::write;
      if (name == "cas") kinds_[f] = RegisterKind::cas;
    }
  }

  RegisterProblem run(std::span<const OperationIndex> operations, registers::Meter& meter) {
    IntegerRange range;
    range.add(rules_.initial);
    for (const OperationIndex o : operations) {
      if (meter.tick()) break;
      range.add(history_.value(history_.invoked(o)));
      if (history_.completed(o) != none) range.add(history_.value(history_.completed(o)));
    }
    ids_.expect(std::move(range), operations.size(), meter);
    RegisterProblem problem;
    problem.initial = ids_.id(rules_.initial);
    if (meter.may_hold(operations.size() * sizeof(RegisterOperation))) problem.operations.reserve(operations.size());
    for (const OperationIndex o : operations) {
      if (meter.tick()) break;
      add(o, problem.operations);
    }
    problem.values = ids_.size();
    return finished(std::move(problem), meter);
  }
  [[nodiscard]] std::uint64_t bytes() const { return ids_.bytes(); }

 private:
  void add(OperationIndex o, std::vector<RegisterOperation>& out) {
    const EventIndex invoked = history_.invoked(o);
    const EventIndex completed = history_.completed(o);
    const EventType type = completed == none ? EventType::info : history_.type(completed);
    const bool answered = type == EventType::ok;
    const RegisterKind kind = kinds_[history_.function(invoked)];
    FL_ASSERT(kind != RegisterKind::nothing);
    RegisterOperation operation{.invoked = invoked, .completed = none, .operation = o, .kind = kind};
    if (type != EventType::info) operation.completed = completed;
    if (type == EventType::fail && !(kind == RegisterKind::cas && observed(completed))) return;
    if (kind == RegisterKind::read) {
      if (!answered) return;
      const Value& seen = history_.value(completed);
      if (seen.is_null() && rules_.nil_read == NilRead::unknown) return;
      operation.from = ids_.id(seen);
    } else {
      const Value& asked = history_.value(invoked);
      const Value& argument = asked.is_null() && answered ? history_.value(completed) : asked;
      if (kind == RegisterKind::write) {
        operation.to = ids_.id(argument);
      } else {
        FL_ASSERT(argument.is_pair());
        operation.from = ids_.id(argument.as_list()[0]);
        operation.to = ids_.id(argument.as_list()[1]);
        finish_cas(operation, type == EventType::fail);
        if (operation.kind == RegisterKind::nothing) return;
      }
    }
    out.push_back(operation);
  }

  [[nodiscard]] bool observed(EventIndex completed) const {
    return rules_.failed_cas == FailedCas::observe || is_failed_precondition(history_.extra(completed).get("error"));
  }

  const History& history_;
  const RegisterRules& rules_;
  std::vector<RegisterKind> kinds_;  // by FunctionId
  ValueIds ids_;
};

// One item; `nothing` keeps its position.
RegisterOperation operation_of(const Item& item, ValueIds& ids) {
  const Call& call = item.call;
  RegisterOperation operation{.invoked = item.invoked, .completed = item.completed, .operation = item.operation};
  if (call.f == "read" || call.f == "get") {
    if (!operation.open()) {
      operation.kind = RegisterKind::read;
      operation.from = ids.id(call.output);
    }
  } else if (call.f == "write" || call.f == "put") {
    operation.kind = RegisterKind::write;
    operation.to = ids.id(call.input);
  } else {
    FL_ASSERT(call.f == "cas" && call.input.is_pair());
    operation.from = ids.id(call.input.as_list()[0]);
    operation.to = ids.id(call.input.as_list()[1]);
    finish_cas(operation, call.failed);
  }
  return operation;
}

}  // namespace

RegisterProblem compile(const Items& items, const Value& initial, const Budget& budget, EmptyText empty_text) {
  ValueIds ids(empty_text);
  registers::Meter meter(budget, [&] { return ids.bytes(); });
  IntegerRange range;
  range.add(initial);
  for (const Item& item : items) {
    if (meter.tick()) break;
    range.add(item.call.input);
    range.add(item.call.output);
  }
  ids.expect(std::move(range), items.size(), meter);
  RegisterProblem problem;
  problem.initial = ids.id(initial);
  if (meter.may_hold(items.size() * sizeof(RegisterOperation))) problem.operations.reserve(items.size());
  for (const Item& item : items) {
    if (meter.tick()) break;
    problem.operations.push_back(operation_of(item, ids));
  }
  problem.values = ids.size();
  return finished(std::move(problem), meter);
}

RegisterProblem compile(const History& history, std::span<const OperationIndex> operations, const RegisterRules& rules,
                        const Budget& budget) {
  HistoryCompiler compiler(history, rules);
  registers::Meter meter(budget, [&] { return compiler.bytes(); });
  return compiler.run(operations, meter);
}

}  // namespace faultline
