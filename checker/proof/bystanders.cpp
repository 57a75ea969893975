#include "bystanders.hpp"

#include <algorithm>
#include <cstdint>

#include "models/delete_answers.hpp"
#include "models/set_answers.hpp"

namespace faultline {

namespace {

std::span<const Value> elements(const Value& value) {
  return value.is_tagged() ? value.tagged_value().as_list() : value.as_list();
}

bool is_container(std::string_view model) {
  return model == "fifo-queue" || model == "unordered-queue" || model == "stack" || model == "priority-queue";
}

std::size_t occurrences(std::string_view text, std::string_view part) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != std::string_view::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

}  // namespace

Bystanders::Bystanders(std::string_view model, const Value& initial, std::span<const Call> core,
                       std::span<const Call> relaxed)
    : model_(model), core_size_(core.size()) {
  if (model.empty()) {
    kind_ = Kind::unknown;
    return;
  }
  learn_kind(core, relaxed);
  if (is_container(model) && !initial.is_null()) enqueued_.insert(elements(initial).begin(), elements(initial).end());
  if (model == "set" && !initial.is_null()) present_.insert(elements(initial).begin(), elements(initial).end());
  for (const Call& call : core) note_core(call);
  if (kind_ == Kind::register_like) follow(relaxed);
  if (model == "counter") {
    if (!initial.is_null()) start_ = initial.as_integer();
    measure_room(core, relaxed);
  }
}

void Bystanders::learn_kind(std::span<const Call> core, std::span<const Call> relaxed) {
  if (model_ == "register" || model_ == "cas-register") kind_ = Kind::register_like;
  const auto anywhere = [&](const auto& property) {
    return std::any_of(core.begin(), core.end(), property) || std::any_of(relaxed.begin(), relaxed.end(), property);
  };
  shrinks_ = anywhere([](const Call& call) { return call.f == "remove"; });
  if (is_container(model_) && std::any_of(core.begin(), core.end(), [](const Call& call) { return call.failed; }))
    kind_ = Kind::unknown;
  if (model_ != "kv") return;
  const bool more_than_text = anywhere([](const Call& call) {
    const Value& value = call.f == "get" ? call.output : call.input;
    return call.f == "cas" || has_deleted_value(call) || !(value.is_null() || value.is_string());
  });
  const bool grows = anywhere([](const Call& call) { return call.f == "append"; });
  if (more_than_text) kind_ = grows ? Kind::unknown : Kind::register_like;
}

// A missing key of a kv store reads "": nil and "" are the same there.
Value Bystanders::same(const Value& value) const { return model_ == "kv" && value.is_null() ? Value("") : value; }

// Leaves it unknown where something may be taken away, or where 64 bits might wrap around.
void Bystanders::measure_room(std::span<const Call> core, std::span<const Call> relaxed) {
  constexpr std::int64_t large = std::int64_t{1} << 31;
  const auto harmless = [](const Call& call) {
    if (call.f == "read" || call.input.is_null()) return call.f != "dec";
    const std::int64_t n = call.input.as_integer();
    return n > -large && n < large && (call.f == "dec" ? n <= 0 : n >= 0);
  };
  const bool grows = std::all_of(core.begin(), core.end(), harmless) &&
                     std::all_of(relaxed.begin(), relaxed.end(), harmless) && start_ > -large && start_ < large;
  if (!grows) return;
  std::int64_t highest = start_;
  for (const Call& call : core) {
    if (call.f == "read" && call.result_known) highest = std::max(highest, call.output.as_integer());
  }
  if (highest < INT64_MAX / 2) room_ = highest - start_;
}

void Bystanders::note_core(const Call& call) {
  if (call.f == "enqueue" || call.f == "push") enqueued_.insert(call.input);
  if (call.f == "cas") {
    failed_cas_ += call.failed ? 1 : 0;
    wanted_.insert(same(call.input.as_list()[0]));
  }
  if (has_deleted_value(call)) {  // like a failed cas from nothing
    ++failed_cas_;
    wanted_.insert(same({}));
  }
  if (call.f == "add" && model_ == "set") present_.insert(call.input);
  if (call.f == "contains" && call.result_known && call.output == Value(true)) wanted_.insert(call.input);
  if (model_ == "set" && is_answered_change(call)) wanted_.insert(call.input);
  if (!call.result_known) return;
  if (call.f == "dequeue" || call.f == "pop") ++dequeued_[call.output];
  if (call.f == "get" && kind_ == Kind::register_like) wanted_.insert(same(call.output));
  if (call.f == "get" && kind_ == Kind::other)
    results_.emplace_back(call.output.is_null() ? std::string_view() : call.output.as_text());
  if (call.f != "read") return;
  if (model_ == "append-list") {
    if (call.output.is_null()) return;
    std::unordered_map<Value, std::size_t> times_in_list;
    for (const Value& value : call.output.as_list()) {
      std::size_t& most = listed_[value];
      most = std::max(most, ++times_in_list[value]);
    }
  } else if (model_ == "set") {
    for (const Value& element : elements(call.output)) wanted_.insert(element);
  } else {
    wanted_.insert(call.output);
  }
}

// A value that a relaxed cas expects is wanted if the value it leaves behind is, and every value is seen by a failed cas.
void Bystanders::follow(std::span<const Call> relaxed) {
  std::map<Value, std::set<Value>> sources;
  for (const Call& call : relaxed) {
    if (call.f == "cas" && failed_cas_ > 0) wanted_.insert(same(call.input.as_list()[0]));
    if (call.f == "cas") sources[same(call.input.as_list()[1])].insert(same(call.input.as_list()[0]));
  }
  std::vector<Value> fresh(wanted_.begin(), wanted_.end());
  while (!fresh.empty()) {
    const Value value = fresh.back();
    fresh.pop_back();
    for (const Value& source : sources[value]) {
      if (wanted_.insert(source).second) fresh.push_back(source);
    }
  }
}

std::pair<std::string_view, Value> Bystanders::kind(const Call& call) const {
  const bool plain = kind_ == Kind::register_like && (call.f == "write" || call.f == "put");
  if (plain && nobody_looks_for(call.input)) return {"write of anything else", {}};
  return {call.f, call.input};
}

std::size_t Bystanders::uses(const Call& call) const {
  if (kind_ == Kind::unknown) return SIZE_MAX;
  if (model_ == "mutex" || model_ == "fencing") return core_size_;
  if (model_ == "fenced-mutex") return call.f == "acquire" ? core_size_ : 2 * core_size_;
  if (model_ == "append-list") {
    const auto it = listed_.find(call.input);
    return it == listed_.end() ? 0 : it->second;
  }
  if (model_ == "counter" && room_ >= 0) {
    const std::int64_t n = call.input.is_null() ? 1 : call.input.as_integer();
    return static_cast<std::size_t>(room_ / (n < 0 ? -n : n));
  }
  if (model_ == "set") return set_uses(call);
  if (kind_ == Kind::register_like) {
    const Value& left_behind = call.f == "cas" ? call.input.as_list()[1] : call.input;
    if (!nobody_looks_for(left_behind)) return core_size_;
    return call.f != "cas" || failed_cas_ == 0 ? failed_cas_ : core_size_;
  }
  if (model_ == "kv") return kv_uses(call);
  if (is_container(model_)) {
    if (call.f == "dequeue" || call.f == "pop") return enqueued_.size();
    const auto it = dequeued_.find(call.input);
    return it == dequeued_.end() ? 0 : it->second;
  }
  return SIZE_MAX;
}

bool Bystanders::took_other_element(const Call& recorded) const {
  const bool removes = recorded.f == "dequeue" || recorded.f == "pop";
  return is_container(model_) && kind_ != Kind::unknown && removes && recorded.result_known &&
         !enqueued_.contains(recorded.output);
}

std::size_t Bystanders::set_uses(const Call& call) const {
  const bool wanted = wanted_.contains(call.input);
  if (call.f == "remove") return wanted || present_.contains(call.input) ? core_size_ : 0;
  return !wanted ? 0 : shrinks_ ? core_size_ : 1;
}

std::size_t Bystanders::kv_uses(const Call& call) const {
  const std::string_view text = call.input.as_text();
  std::size_t count = 0;
  for (const std::string& result : results_) {
    count += call.f == "append" ? occurrences(result, text) : result.starts_with(text) ? 1 : 0;
  }
  return count;
}

}  // namespace faultline
