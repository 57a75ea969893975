// Which relaxed changes a core can tell from nothing: "demand" below, by model. The verifier holds its own version of
// these rules (bystanders.hpp) and refuses a core that leaves out too much.
#include "relax.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <unordered_map>

#include "models/delete_answers.hpp"
#include "models/set_answers.hpp"
#include "models/words.hpp"

namespace faultline {

namespace {

const Value& cas_from(const Call& call) { return call.input.as_list()[0]; }
const Value& cas_to(const Call& call) { return call.input.as_list()[1]; }

using models::elements_of;

Call without_result(const Call& call) {
  return {.f = call.f, .input = call.input, .output = {}, .result_known = false};
}

bool is_register(const ModelView& model) { return model.name == "register" || model.name == "cas-register"; }
bool inserts(const Call& call) { return call.f == "enqueue" || call.f == "push"; }
bool removes(const Call& call) { return call.f == "dequeue" || call.f == "pop"; }

// What a counter's call adds; none if it takes something away, or so much that sums might wrap around.
std::optional<std::int64_t> added(const Call& call) {
  if (call.f == "read") return 0;
  const std::int64_t n = call.input.is_null() ? 1 : call.input.as_integer();
  if (n < -INT32_MAX || n > INT32_MAX) return std::nullopt;
  const std::int64_t amount = call.f == "dec" ? -n : n;
  return amount < 0 ? std::nullopt : std::optional(amount);
}

// How much relaxed additions can make up at most, where nothing is ever taken away: the last kept read shows all that
// was added before it, and what is added after it is idle. None if something may be taken away.
std::optional<std::int64_t> counter_room(const Value& initial, const Items& kept, const Items& loose) {
  const std::int64_t start = initial.is_null() ? 0 : initial.as_integer();
  if (start < -INT32_MAX || start > INT32_MAX) return std::nullopt;
  std::int64_t room = 0;
  for (const Items* items : {&kept, &loose}) {
    for (const Item& item : *items) {
      if (!added(item.call)) return std::nullopt;
      const bool shows = item.call.f == "read" && item.call.result_known && item.call.output.as_integer() > start;
      if (shows && item.call.output.as_integer() > INT64_MAX / 2) return std::nullopt;
      if (shows) room = std::max(room, item.call.output.as_integer() - start);
    }
  }
  return room;
}

// How a kv store's calls can be judged: as texts that grow; as a register, where nothing is appended; or not at all.
enum class KvKind : std::uint8_t { texts, plain_register, neither };
KvKind kv_kind(const Items& kept, const Items& loose) {
  bool appends = false, texts = true;
  for (const Items* items : {&kept, &loose}) {
    for (const Item& item : *items) {
      const Value& value = item.call.f == "get" ? item.call.output : item.call.input;
      appends = appends || item.call.f == "append";
      texts = texts && item.call.f != "cas" && !has_deleted_value(item.call) && (value.is_null() || value.is_string());
    }
  }
  return texts ? KvKind::texts : appends ? KvKind::neither : KvKind::plain_register;
}

// How many relaxed calls can be of use at most, given what is kept.
class Demand {
 public:
  Demand(const ModelView& model, const Items& kept, const Items& loose)
      : model_(model), kept_(kept), size_(kept.size()) {
    if (model.name.empty()) return;  // Its operations may have any meaning, whatever they are called.
    if (model.name == "kv") kv_ = kv_kind(kept, loose);
    register_ = is_register(model) || (model.name == "kv" && kv_ == KvKind::plain_register);
    for (const Item& item : kept) look(item.call);
    count_shown_values();
    for (const Item& item : loose) removes_ = removes_ || item.call.f == "remove";
    for (const Item& item : loose) {  // a failed cas looks at what any cas leaves behind
      if (failed_cas_ > 0 && item.call.f == "cas") looked_at_.insert(plain(cas_from(item.call)));
    }
    if (register_) follow_cas_chains(loose);
    if (is_queue_or_stack(model) && !model.initial.is_null())
      std::ranges::copy(elements_of(model.initial), std::inserter(inserted_, inserted_.end()));
    for (const Item& item : kept) {
      if (inserts(item.call)) inserted_.insert(item.call.input);
    }
    if (model.name == "counter") room_ = counter_room(model.initial, kept, loose);
  }

  // Calls of one group can stand for each other; the value is part of it unless nobody looks for that value in particular.
  [[nodiscard]] std::pair<std::string_view, Value> group(const Call& call) const {
    const bool writes = call.f == "write" || call.f == "put";
    const bool any = register_ && writes && !looked_at_.contains(plain(call.input));
    return any ? std::pair<std::string_view, Value>("any write", {}) : std::pair(call.f, call.input);
  }

  [[nodiscard]] bool searches_texts() const { return model_.name == "kv" && kv_ == KvKind::texts; }

  // Whether a container's call, with the result that it had, is about no element of the kept ones.
  [[nodiscard]] bool is_about_other_element(const Call& call) const {
    if (!is_queue_or_stack(model_) || refused_) return false;
    if (inserts(call)) return !removed_.contains(call.input);
    return removes(call) && call.result_known && !inserted_.contains(call.output);
  }

  // At most this many of a group. REQUIRES: no observer.
  [[nodiscard]] std::size_t of(const Call& call) const {
    if (register_) {
      // Between two kept operations, using the same write twice is idle: what lies between could go.
      if (looked_at_.contains(plain(call.f == "cas" ? cas_to(call) : call.input))) return size_;
      // Else only a failed cas can see it: any value will do that is not the one it expected.
      return call.f == "cas" && failed_cas_ > 0 ? size_ : failed_cas_;
    }
    // Of fencing: an acquisition that makes the token greater.
    if (model_.name == "mutex" || model_.name == "fencing") return size_;
    // Between two kept operations: a release, an acquisition that makes the token greater, a release.
    if (model_.name == "fenced-mutex") return 2 * size_;
    if (model_.name == "append-list") {
      // What is appended before the last kept read is shown by it; what comes after it is idle.
      const auto shown = most_shown_.find(call.input);
      return shown == most_shown_.end() ? 0 : shown->second;
    }
    if (model_.name == "counter") return room_ ? static_cast<std::size_t>(*room_ / *added(call)) : SIZE_MAX;
    if (model_.name == "set") return of_set(call);
    if (model_.name == "kv") return kv_ == KvKind::texts ? of_kv(call) : SIZE_MAX;
    if (is_queue_or_stack(model_)) {
      if (refused_) return SIZE_MAX;               // anything could have made it full
      if (removes(call)) return inserted_.size();  // one for each element that could be in the way
      const auto removed = removed_.find(call.input);
      return removed == removed_.end() ? 0 : removed->second;
    }
    return SIZE_MAX;
  }

 private:
  // A missing key of a kv store reads "": nil and "" are the same there.
  [[nodiscard]] Value plain(const Value& value) const {
    return model_.name == "kv" && value.is_null() ? Value("") : value;
  }

  // A chain of relaxed cas is of use if it ends at a value that some operation looks at.
  void follow_cas_chains(const Items& loose) {
    std::map<Value, std::vector<Value>> sources;
    for (const Item& item : loose) {
      if (item.call.f == "cas") sources[plain(cas_to(item.call))].push_back(plain(cas_from(item.call)));
    }
    std::vector<Value> pending(looked_at_.begin(), looked_at_.end());
    while (!pending.empty()) {
      const auto found = sources.find(pending.back());
      pending.pop_back();
      if (found == sources.end()) continue;
      for (const Value& source : found->second) {
        if (looked_at_.insert(source).second) pending.push_back(source);
      }
    }
  }

  void look(const Call& call) {
    if (removes(call)) ++removed_[call.output];
    if (call.f == "cas" && call.failed) ++failed_cas_;
    if (call.f == "cas") looked_at_.insert(plain(cas_from(call)));
    if (has_deleted_value(call)) {  // like a failed cas from nothing
      ++failed_cas_;
      looked_at_.insert(plain({}));
    }
    if (call.f == "contains" || is_answered_change(call)) looked_at_.insert(call.input);
    if (call.f == "get" && register_) looked_at_.insert(plain(call.output));
    if (call.f == "add") added_.insert(call.input);
    removes_ = removes_ || call.f == "remove";
    refused_ = refused_ || (call.failed && inserts(call));
    if (call.f != "read") return;
    if (model_.name == "append-list") {
      if (!call.output.is_null()) lists_.push_back(call.output.as_list());
    } else if (model_.name == "set") {
      for (const Value& element : elements_of(call.output)) looked_at_.insert(element);
    } else {
      looked_at_.insert(call.output);
    }
  }

  // Most lists are a beginning of the longest, and so show nothing more often.
  void count_shown_values() {
    std::ranges::sort(lists_, std::greater(), &std::span<const Value>::size);
    for (const std::span<const Value>& list : lists_) {
      if (&list != lists_.data() && std::ranges::equal(list, lists_.front().first(list.size()))) continue;
      std::unordered_map<Value, std::size_t> times_in_list(list.size());
      for (const Value& value : list) {
        std::size_t& most = most_shown_[value];
        most = std::max(most, ++times_in_list[value]);
      }
    }
  }

  // What nobody sees inside need not be added, and what is not inside need not be removed. Where nothing is ever removed,
  // once is enough; else once between two kept operations.
  [[nodiscard]] std::size_t of_set(const Call& call) const {
    const bool seen = looked_at_.contains(call.input);
    if (call.f == "add") return !seen ? 0 : removes_ ? size_ : 1;
    const auto first = model_.initial.is_null() ? std::span<const Value>() : elements_of(model_.initial);
    const bool there = std::find(first.begin(), first.end(), call.input) != first.end();
    return seen || there || added_.contains(call.input) ? size_ : 0;
  }

  [[nodiscard]] std::size_t of_kv(const Call& call) const {
    const std::string_view piece = call.input.as_text();
    std::size_t uses = 0;
    for (const Item& item : kept_) {
      if (item.call.f != "get" || item.call.output.is_null()) {
        uses += item.call.f == "get" && piece.empty();  // putting "" makes a get of nil right
        continue;
      }
      const std::string_view text = item.call.output.as_text();
      if (call.f == "put") uses += text.substr(0, piece.size()) == piece;
      for (std::size_t at = 0; call.f == "append" && at + piece.size() <= text.size(); ++at) {
        uses += text.substr(at, piece.size()) == piece;
      }
    }
    return uses;
  }

  const ModelView& model_;
  const Items& kept_;
  const std::size_t size_;  // of what is kept
  KvKind kv_ = KvKind::texts;
  bool register_ = false;  // it is one, or behaves as one
  bool removes_ = false;   // elements of a set
  bool refused_ = false;   // an insertion, since there was no room
  std::set<Value> looked_at_;
  std::set<Value> added_;                              // by what is kept, to a set
  std::vector<std::span<const Value>> lists_;          // that kept reads of a list have returned
  std::unordered_map<Value, std::size_t> most_shown_;  // by one of them
  std::map<Value, std::size_t> removed_;               // by what is kept, from a container
  std::size_t failed_cas_ = 0;
  std::multiset<Value> inserted_;  // by what is kept, into a container, or there at first
  std::optional<std::int64_t> room_;
};

}  // namespace

bool is_queue_or_stack(const ModelView& model) {
  return model.name == "fifo-queue" || model.name == "unordered-queue" || model.name == "stack" ||
         model.name == "priority-queue";
}

bool is_blind(const ModelView& model, const Call& call) {
  const bool writes = (is_register(model) && call.f == "write") || (model.name == "kv" && call.f == "put");
  return writes && !has_deleted_value(call);
}

bool may_hold_nil(const ModelView& model, const Items& items) {
  if (!is_queue_or_stack(model)) return false;
  const auto first = model.initial.is_null() ? std::span<const Value>() : elements_of(model.initial);
  const auto inserts_nil = [](const Item& item) { return inserts(item.call) && item.call.input.is_null(); };
  return std::any_of(first.begin(), first.end(), [](const Value& value) { return value.is_null(); }) ||
         std::any_of(items.begin(), items.end(), inserts_nil);
}

bool settles(const ModelView& model, const Call& call, bool holds_nil) {
  if (is_blind(model, call)) return true;
  const bool locks = (model.name == "mutex" || model.name == "fenced-mutex") && call.f == "acquire";
  const bool found_nothing =
      is_queue_or_stack(model) && !holds_nil && removes(call) && call.result_known && call.output.is_null();
  return (locks || found_nothing) && !model.refusal({}, {}, call);
}

KeptItems starting_at(const ModelView& model, const Items& items, KeptItems choice, std::uint32_t start) {
  const Item& begin = items[start];
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    const bool after = items[i].invoked > begin.completed;
    const bool beside = items[i].completed > begin.invoked && is_blind(model, items[i].call);
    choice.kept[i] = choice.kept[i] && (after || beside);
  }
  choice.kept[start] = true;
  choice.since = start;
  return choice;
}

Items relaxed(const ModelView& model, const Items& items, const KeptItems& choice, const Stop& stop) {
  const EventIndex begin = choice.since == none ? 0 : items[choice.since].invoked;
  Items kept, loose;
  EventIndex last_return = 0;
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    const Item& item = items[i];
    if (item.completed == none || !choice.kept[i]) continue;
    kept.push_back(item);
    last_return = std::max(last_return, item.completed);
  }
  const Demand of_kept(model, kept, {});
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    const Item& item = items[i];
    if (item.completed != none && (choice.kept[i] || item.completed < begin || item.call.failed)) continue;
    if (item.invoked > last_return) break;
    if (of_kept.is_about_other_element(item.call)) continue;
    Call call = without_result(item.call);
    if (model.observer(call)) continue;
    loose.push_back({.operation = item.operation, .invoked = item.invoked, .completed = none, .call = std::move(call)});
  }
  const Demand demand(model, kept, loose);
  std::map<std::pair<std::string_view, Value>, std::size_t> used;
  // The demand for a text takes a pass over all that is kept.
  const bool is_slow = stop && demand.searches_texts() && kept.size() * loose.size() > 10'000;
  bool is_stopped = false;
  for (Item& item : loose) {
    is_stopped = is_stopped || (is_slow && stop());
    const std::size_t most = is_stopped ? SIZE_MAX : demand.of(item.call);
    if (most > 0 && used[demand.group(item.call)]++ < most) kept.push_back(std::move(item));
  }
  std::sort(kept.begin(), kept.end(), [](const Item& a, const Item& b) { return a.invoked < b.invoked; });
  return kept;
}

}  // namespace faultline
