#include "updates.hpp"

#include <faultline/system_event.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <numeric>
#include <set>

#include <faultline/text.hpp>

#include "checker/consistency.hpp"
#include "input_error.hpp"

namespace faultline::weak {
namespace {

class UpdateReader {
 public:
  UpdateReader(const History& history, Updates::Kind kind, bool ends_with_last_read, const CheckOptions& options)
      : history_(history), options_(options), read_{&history, kind, options.initial, {}, ends_with_last_read} {}

  Result<Updates> run() {
    std::vector<std::vector<OperationIndex>> by_key(history_.keys().size());
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) by_key[history_.operation_key_id(o)].push_back(o);
    for (const auto& operations : by_key) {
      if (operations.empty()) continue;
      Updates::Object& object = read_.objects.emplace_back();
      looks_.clear();
      for (const OperationIndex o : operations) {
        if (auto added = add(object, history_.operation(o)); !added) return added.error();
      }
      if (read_.kind == Updates::set) mark_undone_adds(object);
      std::ranges::sort(object.reads, {}, [&](OperationIndex o) { return history_.completed(o); });
      read_.kind == Updates::queue ? find_drain(object) : find_final_reads(object);
      if (read_.kind == Updates::counter) object.unit = unit_of(object);
    }
    return std::move(read_);
  }

 private:
  static std::int64_t unit_of(const Updates::Object& object) {
    std::int64_t unit = 0;
    for (const Updates::Update& update : object.updates) unit = std::gcd(unit, update.value.as_integer());
    return std::max<std::int64_t>(unit, 1);
  }

  [[nodiscard]] bool is_update(std::string_view f) const {
    if (read_.kind == Updates::set) return f == "add" || f == "broadcast" || f == "remove";
    return read_.kind == Updates::counter ? f == "add" || f == "inc" || f == "dec" : f == "enqueue";
  }

  Result<void> add(Updates::Object& object, const Operation& operation) {
    if (operation.f == (read_.kind == Updates::queue ? "dequeue" : "read")) return add_read(object, operation);
    if (!is_update(operation.f)) {
      constexpr std::array known{"add, broadcast, remove and read", "add, inc, dec and read",
                                 "enqueue, dequeue and drain"};
      return input_error(
          history_, operation.invoked,
          fmt::format("the level {} cannot check {}", read_.level(), escape_controls(clip(operation.f, 40))),
          fmt::format("for this model it supports {}", known[read_.kind]));
    }
    if (operation.outcome == Outcome::fail) return {};
    const bool counts_one = operation.f == "inc" || operation.f == "dec";
    Value value = !operation.input.is_null() ? operation.input : counts_one ? Value(1) : operation.output;
    if (operation.is_ok() && operation.output == Value(false) && value != Value(false)) {
      // The set had that element already, or lacked it.
      if (read_.kind == Updates::set && operation.f != "broadcast") return {};
      return input_error(history_, operation.completed, operation.f + " was recorded as ok, but answered false",
                         "if it was refused, record it as fail");
    }
    if (read_.kind == Updates::counter) {
      constexpr std::int64_t most = std::int64_t{1} << 61;
      if (!value.is_integer() || value.as_integer() <= -most || value.as_integer() >= most ||
          (magnitude_ += std::abs(value.as_integer())) >= most)
        return input_error(history_, operation.invoked,
                           fmt::format("{} requires an integer, found {}", operation.f, clip(value.to_string(), 60)),
                           "all amounts together must stay below 2^61");
      if (operation.f == "dec") value = -value.as_integer();
    }
    object.updates.push_back({operation.index, std::move(value), operation.f == "remove", operation.is_ok()});
    return {};
  }

  // Sets differ in whether an add or a concurrent remove wins. But in all of them a remove wins over an add that it has
  // seen: one that its client made, or had read, on the same node. REQUIRES: the reads are in the order of invocation.
  void mark_undone_adds(Updates::Object& object) const {
    if (std::ranges::none_of(object.updates, &Updates::Update::removes) || !read_.initial.is_null()) return;
    std::map<Value, Updates::Update*> only_add;  // null if there are several
    for (Updates::Update& update : object.updates) {
      if (!update.removes && !only_add.try_emplace(update.value, &update).second) only_add[update.value] = nullptr;
    }
    std::map<std::pair<Process, Value>, std::set<Value>> seen;  // by client and node
    const auto seen_by = [&](OperationIndex o) -> std::set<Value>& {
      return seen[{history_.process(history_.invoked(o)), history_.operation_extra(o, "node")}];
    };
    auto read = object.reads.begin();
    for (const Updates::Update& update : object.updates) {
      for (; read != object.reads.end() && *read < update.operation; ++read) {
        const auto elements = Updates::elements(read_.result(*read));
        seen_by(*read).insert(elements.begin(), elements.end());
      }
      if (!update.is_ok) continue;
      if (!update.removes) {
        seen_by(update.operation).insert(update.value);
      } else if (Updates::Update* add = only_add[update.value]; add != nullptr && add->is_ok) {
        add->is_undone |= seen_by(update.operation).contains(update.value);
      }
    }
  }

  // Jepsen records a dequeue from an empty queue as a failure.
  [[nodiscard]] bool found_empty(const Operation& dequeue) const {
    const auto says_so = [](const Value& word) {
      return (word.is_string() || word.is_keyword()) && (word.as_text() == "empty" || word.as_text() == "exhausted");
    };
    if (dequeue.outcome != Outcome::fail) return dequeue.is_ok() && dequeue.output.is_null();
    return says_so(dequeue.output) || says_so(history_.extra(dequeue.completed).get("error"));
  }

  Result<void> add_read(Updates::Object& object, const Operation& read) {
    if (read_.kind == Updates::queue) {
      object.indeterminate_dequeues += read.is_open() ? 1 : 0;
      if (found_empty(read)) looks_.push_back(read.index);
      if (read.is_ok() && !read.output.is_null()) object.reads.push_back(read.index);
      return {};
    }
    if (!read.is_ok()) return {};
    looks_.push_back(read.index);
    if (is_unknown(read.index)) return {};
    const Shape shape = read_.kind == Updates::set ? Shape::elements : Shape::integer;
    if (!fits(shape, read.output) && !read.output.is_null())
      return input_error(history_, read.completed,
                         fmt::format("read returns {}, found {}", to_string(shape), clip(read.output.to_string(), 60)));
    object.reads.push_back(read.index);
    return {};
  }

  [[nodiscard]] bool is_unknown(OperationIndex read) const {
    return options_.nil_read == NilRead::unknown && history_.value(history_.completed(read)).is_null();
  }
  [[nodiscard]] bool is_marked_final(OperationIndex read) const {
    return history_.operation_extra(read, "final?") == Value(true);
  }
  [[nodiscard]] EventIndex last_update(const Updates::Object& object) const {
    EventIndex last = 0;
    for (const Updates::Update& update : object.updates) {
      const EventIndex completed = history_.completed(update.operation);
      last = std::max(last, completed != none ? completed : history_.invoked(update.operation));
    }
    return last;
  }

  void find_final_reads(Updates::Object& object) {
    if (read_.ends_with_last_read) {
      if (!object.reads.empty()) object.final_reads = {{std::ranges::max(object.reads), true}};
      return;
    }
    const EventIndex updated = last_update(object);
    const EventIndex quiet = std::max(updated, last_fault_note(history_));
    std::erase_if(looks_, [&](OperationIndex read) { return history_.invoked(read) < updated; });
    const bool has_marks = std::ranges::any_of(looks_, [&](OperationIndex read) { return is_marked_final(read); });
    std::map<Value, OperationIndex> by_replica;
    for (const OperationIndex read : looks_) {
      if (has_marks && !is_marked_final(read)) continue;
      const Value& node = history_.operation_extra(read, "node");
      by_replica[node.is_null() ? Value(std::int64_t{history_.process(history_.invoked(read))}) : node] = read;
    }
    for (const auto& [replica, read] : by_replica) {
      const Instant began = history_.time(history_.invoked(read));
      const bool had_time = began == no_time || began - std::chrono::seconds(1) >= history_.time(quiet);
      object.has_unknown_final_read |= is_unknown(read);
      if (!is_unknown(read))
        object.final_reads.push_back({read, has_marks || (history_.invoked(read) > quiet && had_time)});
    }
  }

  // The queue was found empty after the last enqueue, and no dequeue that began later delivered anything.
  void find_drain(Updates::Object& object) const {
    const EventIndex updated = last_update(object);
    EventIndex delivered = 0;
    for (const OperationIndex read : object.reads) delivered = std::max(delivered, history_.invoked(read));
    for (const OperationIndex empty : looks_) {
      if (history_.invoked(empty) >= updated && history_.completed(empty) > delivered)
        object.final_reads = {{empty, true}};
    }
  }

  const History& history_;
  const CheckOptions& options_;
  Updates read_;
  std::vector<OperationIndex> looks_;  // of the key at hand: the reads that may be final
  std::int64_t magnitude_ = 0;
};

}  // namespace

bool has_updates(std::string_view model) {
  return model == "set" || model == "counter" || std::ranges::count(convergence_models, model) > 0;
}

Result<Updates> Updates::of(const History& history, std::string_view model, const CheckOptions& options) {
  const Kind kind = model == "total-queue" ? queue : model.ends_with("counter") ? counter : set;
  if (options.capacity || options.least_first)
    return Error::bad_input(fmt::format("--capacity and --least-first do not apply to the model {}", model),
                            "remove them");
  const Shape shape = kind == counter ? Shape::integer : Shape::elements;
  if (!options.initial.is_null() && !fits(shape, options.initial)) {
    return Error::bad_input(fmt::format("the initial value of {} must be {}, found {}", model, to_string(shape),
                                        clip(options.initial.to_string(), 60)));
  }
  // Jepsen's checker knows no removals, so a history with them is one of a set that converges.
  const bool is_set_full = model == "set-full" && std::ranges::count(history.functions(), "remove") == 0;
  return UpdateReader(history, kind, is_set_full, options).run();
}

std::string_view Updates::level() const { return kind == queue ? at_least_once : "eventual"; }

bool Updates::is_tested(const Object& object) const {
  if (object.reads.empty()) return false;
  if (ends_with_last_read) return !elements(result(object.final_reads[0].operation)).empty();
  return std::ranges::any_of(object.updates, &Update::is_ok);
}

std::int64_t Updates::count(OperationIndex read) const {
  constexpr std::int64_t beyond = std::int64_t{1} << 62;
  std::int64_t difference = 0;
  if (__builtin_sub_overflow(result(read).as_integer(), initial.is_null() ? 0 : initial.as_integer(), &difference))
    return beyond;
  return std::clamp(difference, -beyond, beyond);
}

std::span<const Value> Updates::elements(const Value& collection) {
  if (collection.is_null()) return {};
  return (collection.is_tagged() ? collection.tagged_value() : collection).as_list();
}

}  // namespace faultline::weak
