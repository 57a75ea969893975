#include "quick_replay.hpp"

#include <algorithm>
#include <bit>
#include <deque>
#include <forward_list>
#include <optional>
#include <queue>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace faultline {

namespace {

enum class Does : std::uint8_t {
  unknown,
  puts,
  looks,
  takes,
  swaps,
  appends,
  removes,
  contains,
  adds,
  subtracts,
  locks,
  frees
};

// One operation: its values are in the history, or in a Duty.
struct Step {
  Does does = Does::unknown;
  const Value* input = nullptr;
  const Value* output = nullptr;  // null: nobody knows what it returned
  bool refused = false;           // a cas that found another value than it expected
};

// Each object takes a step, or says that it could not have been so. `Does` by name: what it does not know nobody asks it.
class RegisterObject {
 public:
  explicit RegisterObject(const Value& initial) : now_(&initial) {}
  static Does named(std::string_view f) {
    return f == "read" ? Does::looks : f == "write" ? Does::puts : f == "cas" ? Does::swaps : Does::unknown;
  }
  bool take(const Step& step) {
    if (step.does == Does::looks) return step.output == nullptr || *step.output == *now_;
    if (step.does == Does::puts) {
      now_ = step.input;
      return true;
    }
    if (!step.input->is_pair()) return false;
    const auto pair = step.input->as_list();
    if (step.refused) return pair[0] != *now_;
    if (pair[0] != *now_) return step.output == nullptr;
    now_ = &pair[1];
    return true;
  }

 private:
  const Value* now_;
};

class TextObject {
 public:
  explicit TextObject(const Value& initial) : now_(text(initial)) {}
  static Does named(std::string_view f) {
    return f == "get" ? Does::looks : f == "put" ? Does::puts : f == "append" ? Does::appends : Does::unknown;
  }
  bool take(const Step& step) {
    if (step.does == Does::looks) {
      return step.output == nullptr ||
             ((step.output->is_null() || step.output->is_string()) && text(*step.output) == now_);
    }
    if (!step.input->is_string()) return false;
    if (step.does == Does::puts) now_.clear();
    now_ += step.input->as_text();
    return true;
  }

 private:
  static std::string_view text(const Value& value) { return value.is_string() ? value.as_text() : std::string_view(); }
  std::string now_;
};

template <bool newest_first>
class LineObject {
 public:
  explicit LineObject(const Value& initial) {
    if (!initial.is_list()) return;
    for (const Value& value : initial.as_list()) inside_.push_back(&value);
  }
  static Does named(std::string_view f) {
    return f == (newest_first ? "push" : "enqueue")  ? Does::puts
           : f == (newest_first ? "pop" : "dequeue") ? Does::takes
                                                     : Does::unknown;
  }
  bool take(const Step& step) {
    if (step.does == Does::puts) {
      inside_.push_back(step.input);
      return true;
    }
    if (inside_.empty()) return step.output == nullptr || step.output->is_null();
    const Value& next = newest_first ? *inside_.back() : *inside_.front();
    if (step.output != nullptr && *step.output != next) return false;
    newest_first ? inside_.pop_back() : inside_.pop_front();
    return true;
  }

 private:
  std::deque<const Value*> inside_;
};

// A number for each value, by what it is and not by where: 0 at first. The values stay where they are.
class Numbers {
 public:
  std::uint64_t& of(const Value& value) {
    if (2 * used_ >= slots_.size()) grow();
    const bool is_integer = value.is_integer();
    const Slot wanted{&value, is_integer ? static_cast<std::uint64_t>(value.as_integer()) : value.hash(), is_integer};
    Slot& slot = slot_of(wanted);
    if (slot.value == nullptr) {
      slot = wanted;
      ++used_;
    }
    return slot.number;
  }
  void clear() { *this = {}; }

 private:
  struct Slot {
    const Value* value = nullptr;
    std::uint64_t print = 0;  // an integer itself, so that the history need not be looked at again; else a hash
    bool is_integer = false;
    std::uint64_t number = 0;
  };

  Slot& slot_of(const Slot& wanted) {
    for (std::uint64_t at = wanted.print * 0x9e3779b97f4a7c15ULL >> shift_;; ++at) {
      Slot& slot = slots_[at & (slots_.size() - 1)];
      if (slot.value == nullptr) return slot;
      if (slot.print != wanted.print || slot.is_integer != wanted.is_integer) continue;
      if (slot.is_integer || *slot.value == *wanted.value) return slot;
    }
  }
  // Values whose number is 0 again are forgotten, so that the table of a short queue stays in the processor's cache.
  [[gnu::noinline]] void grow() {
    constexpr std::size_t roomy = 1024;  // up to here it doubles anyway, so that this is seldom done
    used_ = 0;
    for (const Slot& slot : slots_) used_ += slot.number != 0;
    std::vector<Slot> before(std::bit_ceil(std::max({std::size_t{16}, 4 * used_, std::min(2 * slots_.size(), roomy)})));
    before.swap(slots_);
    shift_ = 64 - std::countr_zero(slots_.size());
    for (const Slot& slot : before) {
      if (slot.number != 0) slot_of(slot) = slot;
    }
  }

  std::vector<Slot> slots_;  // a power of two, half of them free
  std::size_t used_ = 0;
  int shift_ = 0;  // of a product, to its highest bits (Fibonacci hashing)
};

Does queue_function(std::string_view f) {
  return f == "enqueue" ? Does::puts : f == "dequeue" ? Does::takes : Does::unknown;
}

// What an open removal took may be settled later: only finding nothing asks that it was all.
class BagObject {
 public:
  explicit BagObject(const Value& initial) {
    if (!initial.is_list()) return;
    for (const Value& value : initial.as_list()) put(value);
  }
  static Does named(std::string_view f) { return queue_function(f); }
  bool take(const Step& step) {
    if (step.does == Does::puts) {
      put(*step.input);
      return true;
    }
    if (step.output == nullptr) {
      ++debts_;
      return true;
    }
    if (std::uint64_t& times = times_.of(*step.output); times > 0) {
      --times;
      --size_;
      return true;
    }
    if (!step.output->is_null() || size_ > debts_) return false;
    debts_ -= size_;
    if (size_ > 0) times_.clear();
    size_ = 0;
    return true;
  }

 private:
  void put(const Value& value) {
    ++times_.of(value);
    ++size_;
  }
  Numbers times_;  // inside
  std::size_t size_ = 0, debts_ = 0;
};

template <bool least_first>
class PriorityObject {
 public:
  explicit PriorityObject(const Value& initial) {
    if (!initial.is_list()) return;
    for (const Value& value : initial.as_list()) inside_.emplace(value);
  }
  static Does named(std::string_view f) { return queue_function(f); }
  bool take(const Step& step) {
    if (step.does == Does::puts) {
      inside_.emplace(*step.input);
      return true;
    }
    if (inside_.empty()) return step.output == nullptr || step.output->is_null();
    if (step.output != nullptr && *step.output != *inside_.top().value) return false;
    inside_.pop();
    return true;
  }

 private:
  struct Waiting {
    explicit Waiting(const Value& element)
        : value(&element), integer(element.is_integer() ? std::optional(element.as_integer()) : std::nullopt) {}
    const Value* value;
    std::optional<std::int64_t> integer;  // most are, and are compared without a look at the history
  };
  struct LeavesLater {
    bool operator()(const Waiting& a, const Waiting& b) const {
      const auto order = a.integer && b.integer ? *a.integer <=> *b.integer : by_priority(*a.value, *b.value);
      return least_first ? order > 0 : order < 0;
    }
  };
  std::priority_queue<Waiting, std::vector<Waiting>, LeavesLater> inside_;
};

class CounterObject {
 public:
  explicit CounterObject(const Value& initial) : now_(initial.is_integer() ? number(initial) : 0) {}
  static Does named(std::string_view f) {
    return f == "read"                ? Does::looks
           : f == "add" || f == "inc" ? Does::adds
           : f == "dec"               ? Does::subtracts
                                      : Does::unknown;
  }
  bool take(const Step& step) {
    if (step.does == Does::looks) {
      return step.output == nullptr || (step.output->is_integer() && number(*step.output) == now_);
    }
    if (!step.input->is_integer() && !step.input->is_null()) return false;
    const std::uint64_t amount = step.input->is_null() ? 1 : number(*step.input);
    now_ += step.does == Does::adds ? amount : 0 - amount;
    return true;
  }

 private:
  static std::uint64_t number(const Value& value) { return static_cast<std::uint64_t>(value.as_integer()); }
  std::uint64_t now_;  // it wraps around
};

class ListObject {
 public:
  explicit ListObject(const Value& initial) {
    if (!initial.is_list()) return;
    for (const Value& value : initial.as_list()) inside_.push_back(&value);
  }
  static Does named(std::string_view f) {
    return f == "append" ? Does::appends : f == "read" ? Does::looks : Does::unknown;
  }
  bool take(const Step& step) {
    if (step.does == Does::appends) {
      inside_.push_back(step.input);
      return true;
    }
    if (step.output == nullptr) return true;
    if (step.output->is_null()) return inside_.empty();
    if (!step.output->is_list()) return false;
    const auto shown = step.output->as_list();
    return std::equal(shown.begin(), shown.end(), inside_.begin(), inside_.end(),
                      [](const Value& value, const Value* other) { return value == *other; });
  }

 private:
  std::vector<const Value*> inside_;
};

class SetObject {
 public:
  explicit SetObject(const Value& initial) {
    if (!initial.is_list()) return;
    for (const Value& value : initial.as_list()) put(value);
  }
  static Does named(std::string_view f) {
    return f == "add"        ? Does::puts
           : f == "remove"   ? Does::removes
           : f == "read"     ? Does::looks
           : f == "contains" ? Does::contains
                             : Does::unknown;
  }
  bool take(const Step& step) {
    if (step.does == Does::puts) {
      put(*step.input);
      return true;
    }
    if (step.does == Does::removes) {
      if (std::exchange(marks_.of(*step.input), absent) != absent) --size_;
      return true;
    }
    if (step.output == nullptr) return true;
    if (step.does == Does::contains) return *step.output == Value(marks_.of(*step.input) != absent);
    const Value& shown = step.output->is_tagged() ? step.output->tagged_value() : *step.output;
    if (!shown.is_list() || shown.as_list().size() != size_) return false;
    ++latest_;  // as many as there are, all of them there, none twice
    for (const Value& value : shown.as_list()) {
      std::uint64_t& mark = marks_.of(value);
      if (mark == absent || mark == latest_) return false;
      mark = latest_;
    }
    return true;
  }

 private:
  static constexpr std::uint64_t absent = 0, inside = 1;  // or the read that showed it last

  void put(const Value& value) {
    std::uint64_t& mark = marks_.of(value);
    if (mark != absent) return;
    mark = inside;
    ++size_;
  }
  Numbers marks_;
  std::uint64_t latest_ = inside;
  std::size_t size_ = 0;
};

class IdsObject {
 public:
  explicit IdsObject(const Value&) {}
  static Does named(std::string_view f) { return f == "generate" ? Does::takes : Does::unknown; }
  bool take(const Step& step) { return step.output == nullptr || ++given_.of(*step.output) == 1; }

 private:
  Numbers given_;
};

class LockObject {
 public:
  explicit LockObject(const Value&) {}
  static Does named(std::string_view f) {
    return f == "acquire" ? Does::locks : f == "release" ? Does::frees : Does::unknown;
  }
  bool take(const Step& step) {
    if (held_ == (step.does == Does::locks)) return step.output == nullptr;
    held_ = !held_;
    return true;
  }

 private:
  bool held_ = false;
};

// Every acquisition returns a greater token than those before; one whose token nobody saw leaves a bound.
class FencedObject {
 public:
  explicit FencedObject(const Value&) {}
  static Does named(std::string_view f) {
    return f == "acquire" ? Does::takes : f == "release" ? Does::frees : f == "write" ? Does::puts : Does::unknown;
  }
  bool take(const Step& step) {
    const bool open = step.output == nullptr;
    if (step.does == Does::puts) {
      return open || (step.input->is_pair() && shows(step.input->as_list()[0]));  // [token value]
    }
    if (held_ == (step.does == Does::takes)) return open;
    if (step.does == Does::takes) return open ? acquired_unseen() : acquired(*step.output);
    if (!step.input->is_null() && !shows(*step.input)) return open;
    held_ = false;
    return true;
  }

 private:
  bool acquired(const Value& token) {
    if (!token.is_integer() || (newest_ && token.as_integer() <= *newest_)) return false;
    newest_ = token.as_integer();
    return held_ = seen_ = true;
  }
  bool acquired_unseen() {
    if (newest_ == INT64_MAX) return true;  // none is greater: it was not acquired
    newest_ = newest_ ? *newest_ + 1 : INT64_MIN;
    seen_ = false;
    return held_ = true;
  }
  // Whether this may be the newest token, which it is from now on.
  bool shows(const Value& token) {
    if (!token.is_integer() || !newest_) return false;
    const std::int64_t number = token.as_integer();
    if (seen_ ? number != *newest_ : number < *newest_) return false;
    newest_ = number;
    return seen_ = true;
  }

  bool held_ = false;
  bool seen_ = false;  // the newest token; otherwise it is at least so great
  std::optional<std::int64_t> newest_;
};

template <class Object>
class QuickReplay {
 public:
  QuickReplay(const History& history, const CheckOptions& options, const Duties& duties,
              const std::function<bool()>& stop)
      : history_(history),
        options_(options),
        duties_(duties),
        stop_(stop),
        placed_(history.operation_count(), false),
        begun_(history.keys().size(), false),
        waiting_(placed_.size() / stretch + 1) {
    for (const std::string& f : history.functions()) does_.push_back(Object::named(f));
  }

  // All keys go through the history together, a stretch at a time: what one needs next to what another needs is then in the processor's
  // cache. One after the other they would take five times as long.
  bool run(std::span<const KeyVerdict> keys) {
    for (std::size_t at = 0; at < waiting_.size(); ++at) {
      until_ = static_cast<OperationIndex>(std::min((at + 1) * stretch, placed_.size()));
      for (; !keys.empty() && begins(keys.front()); keys = keys.subspan(1)) {
        if (!keys.front().order.empty() && !begin(keys.front())) return false;  // what is missing is found below
      }
      for (Course* course = waiting_[at]; course != nullptr;) {
        Course& now = *std::exchange(course, course->next);
        // Where there are millions of keys, half of the time would go by until the next order is there.
        if (course != nullptr) __builtin_prefetch(course->order.data());
        if (!follow(now)) return false;
        put_away(now);
      }
    }
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (!placed_[o] && history_.completed(o) != none && needed(o)) return false;
    }
    return true;
  }

 private:
  static constexpr std::size_t stretch = 4096;  // operations

  struct Course {  // of a key, through its order
    std::span<const OperationIndex> order;
    std::uint32_t key;
    EventIndex latest;  // invocation so far
    Object object;
    Course* next = nullptr;
  };

  [[nodiscard]] bool begins(const KeyVerdict& key) const {
    return key.order.empty() || key.order.front() < until_ || until_ == placed_.size();
  }
  bool begin(const KeyVerdict& key) {
    if (key.order.front() >= placed_.size()) return false;
    const std::uint32_t id = history_.operation_key_id(key.order.front());
    if (begun_[id] || history_.keys()[id] != key.key) return false;
    begun_[id] = true;
    Course course{.order = key.order, .key = id, .latest = 0, .object = Object(options_.initial)};
    if (!follow(course)) return false;
    if (course.order.empty()) return true;
    if (done_ == nullptr) {
      put_away(courses_.emplace_front(std::move(course)));
    } else {
      Course& place = *std::exchange(done_, done_->next);
      place = std::move(course);
      put_away(place);
    }
    return true;
  }
  void put_away(Course& course) {
    Course*& list = course.order.empty() ? done_ : waiting_[course.order.front() / stretch];
    course.next = std::exchange(list, &course);
  }

  // An acknowledged or refused one that is not in any order.
  [[nodiscard]] bool needed(OperationIndex o) const {
    return does_[history_.operation_function(o)] == Does::unknown || duties_.of(o).obligation == Obligation::must;
  }

  // Up to an operation of another stretch.
  [[gnu::flatten]] bool follow(Course& course) {
    constexpr std::uint64_t polls_every = 4096;
    for (; !course.order.empty(); course.order = course.order.subspan(1)) {
      const OperationIndex o = course.order.front();
      if (o >= placed_.size()) return false;
      if (o >= until_) return true;
      if (++steps_ % polls_every == 0 && stop_ && stop_()) return false;
      if (placed_[o] || history_.operation_key_id(o) != course.key) return false;
      placed_[o] = true;
      const EventIndex invoked = history_.invoked(o);
      const std::optional<Step> step = read(o, invoked);
      if (!step) return false;
      if (step->output != nullptr && history_.completed(o) < course.latest) return false;
      course.latest = std::max(course.latest, invoked);
      if (!course.object.take(*step)) return false;
    }
    return true;
  }

  // Nothing if it is not as plain as most are: a value that stands where it was asked for, or what was returned.
  std::optional<Step> read(OperationIndex o, EventIndex invoked) {
    const Does does = does_[history_.function(invoked)];
    if (does == Does::unknown) return std::nullopt;
    const Value& asked = history_.value(invoked);
    const EventIndex completed = history_.completed(o);
    if (completed == none || history_.type(completed) != EventType::ok) return read_duty(o, does);
    const Value& answered = history_.value(completed);
    const bool returns = does == Does::looks || does == Does::takes || does == Does::contains;
    if (returns && answered.is_null() && options_.nil_read == NilRead::unknown) return std::nullopt;
    const bool nil_is_meant =
        does == Does::adds || does == Does::subtracts || does == Does::locks || does == Does::frees;
    const bool plain = asked.is_null() ? nil_is_meant && answered.is_null() : answered.is_null() || answered == asked;
    if (!returns && answered == Value(false) && answered != asked) return std::nullopt;  // it was not done at all
    if (!returns && !plain) return read_duty(o, does);
    return Step{.does = does, .input = &asked, .output = &answered};
  }

  // What the verifier's own reading makes of it; few are read so, and each is kept.
  [[gnu::noinline]] std::optional<Step> read_duty(OperationIndex o, Does does) {
    const Duty duty = duties_.of(o);
    if (duty.obligation == Obligation::nothing || (duty.call.failed && does != Does::swaps)) return std::nullopt;
    if (duty.obligation == Obligation::must && Object::named(duty.call.f) != does) return std::nullopt;
    kept_.push_back(duty.call.input);
    const Value* input = &kept_.back();
    if (duty.obligation == Obligation::may) return Step{.does = does, .input = input, .output = nullptr};
    kept_.push_back(duty.call.output);
    return Step{.does = does, .input = input, .output = &kept_.back(), .refused = duty.call.failed};
  }

  const History& history_;
  const CheckOptions& options_;
  const Duties& duties_;
  const std::function<bool()>& stop_;
  std::vector<Does> does_;  // by function id
  std::vector<bool> placed_;
  std::vector<bool> begun_;  // by key id
  std::forward_list<Course> courses_;
  std::vector<Course*> waiting_;  // by stretch: those whose next operation is there
  Course* done_ = nullptr;
  OperationIndex until_ = 0;
  std::deque<Value> kept_;
  std::uint64_t steps_ = 0;
};

}  // namespace

bool replays_quickly(const History& history, std::string_view model, const CheckOptions& reached_with,
                     std::span<const KeyVerdict> keys, const Duties& duties, const std::function<bool()>& stop) {
  const bool plain = reached_with.returns == Returns::ignored && !reached_with.capacity;  // else there is more to check
  if (!plain || history.empty()) return false;
  const auto with = [&]<class Object>(std::type_identity<Object>) {
    return QuickReplay<Object>(history, reached_with, duties, stop).run(keys);
  };
  if (model == "register" || model == "cas-register") return with(std::type_identity<RegisterObject>());
  const bool text = reached_with.initial.is_null() || reached_with.initial.is_string();
  if (model == "kv" && text) return with(std::type_identity<TextObject>());
  if (model == "counter") return with(std::type_identity<CounterObject>());
  if (!reached_with.initial.is_null() && !reached_with.initial.is_list()) return false;
  if (model == "fifo-queue") return with(std::type_identity<LineObject<false>>());
  if (model == "stack") return with(std::type_identity<LineObject<true>>());
  if (model == "unordered-queue") return with(std::type_identity<BagObject>());
  if (model == "priority-queue" && reached_with.least_first) return with(std::type_identity<PriorityObject<true>>());
  if (model == "priority-queue") return with(std::type_identity<PriorityObject<false>>());
  if (model == "append-list") return with(std::type_identity<ListObject>());
  if (model == "set") return with(std::type_identity<SetObject>());
  if (!reached_with.initial.is_null()) return false;
  if (model == "unique-ids") return with(std::type_identity<IdsObject>());
  if (model == "mutex") return with(std::type_identity<LockObject>());
  if (model == "fenced-mutex") return with(std::type_identity<FencedObject>());
  return false;
}

}  // namespace faultline
