// The table's rows about other objects than registers.
#include <map>
#include <set>

#include "checker_table.hpp"
#include "closed_loop.hpp"

namespace faultline::bench {

namespace {

// What is put in and taken out, each value once. Half of the operations put; the rest take, and may find nothing.
class Container {
 public:
  // `place`: of the n-th value that is put in; the one in the lowest place leaves first.
  Container(const char* put, const char* take, std::int64_t (*place)(std::int64_t n, std::int64_t value))
      : put_(put), take_(take), place_(place) {}

  Event ask(Rng& rng) {
    Event event{.f = rng.chance(0.5) ? put_ : take_, .key = {}, .value = {}, .extra = {}};
    if (event.f == put_) event.value = Value(next_++);
    return event;
  }
  Value take_effect(const Event& event) {
    if (event.f == put_) {
      inside_.emplace(place_(++count_, event.value.as_integer()), event.value);
      return {};
    }
    if (inside_.empty()) return {};
    Value first = inside_.begin()->second;
    inside_.erase(inside_.begin());
    return first;
  }

 private:
  std::string put_, take_;
  std::int64_t (*place_)(std::int64_t, std::int64_t);
  std::int64_t next_ = 1'000'000;
  std::int64_t count_ = 0;
  std::map<std::int64_t, Value> inside_;
};

std::int64_t oldest(std::int64_t n, std::int64_t /*value*/) { return n; }
std::int64_t newest(std::int64_t n, std::int64_t /*value*/) { return -n; }
std::int64_t greatest(std::int64_t /*n*/, std::int64_t value) { return -value; }

// What grows: a counter, which may fall too, a set or a list. One operation in a hundred reads, of a list one in a thousand.
class Growing {
 public:
  explicit Growing(std::string_view model, std::int64_t least = 1, std::int64_t most = 1)
      : model_(model), least_(least), most_(most) {}

  Event ask(Rng& rng) {
    const bool reads = rng.chance(model_ == "append-list" ? 0.001 : 0.01);
    Event event{.f = reads ? "read" : model_ == "append-list" ? "append" : "add", .key = {}, .value = {}, .extra = {}};
    if (!reads) event.value = model_ == "append-list" ? Value(next_++) : Value(rng.between(least_, most_));
    return event;
  }
  Value take_effect(const Event& event) {
    if (event.f != "read") {
      sum_ += event.value.as_integer();
      if (model_ != "set" || seen_.insert(event.value).second) elements_.push_back(event.value);
      return {};
    }
    return model_ == "counter" ? Value(sum_) : Value::list(elements_);
  }

 private:
  std::string model_;
  std::int64_t least_, most_;
  std::int64_t next_ = 0;
  std::int64_t sum_ = 0;
  std::vector<Value> elements_;
  std::set<Value> seen_;
};

// Strings by key: as many gets as appends of pieces of their own, and a put in twenty operations, which keeps the
// strings at some ten pieces.
class Strings {
 public:
  Event ask(Rng& rng) {
    Event event{.f = {}, .key = Value(static_cast<std::int64_t>(rng.below(keys))), .value = {}, .extra = {}};
    const std::uint64_t kind = rng.below(20);
    event.f = kind == 0 ? "put" : kind < 10 ? "append" : "get";
    if (event.f != "get") event.value = Value("x " + std::to_string(next_++) + " y");
    return event;
  }
  Value take_effect(const Event& event) {
    std::string& text = texts_[event.key.as_integer()];
    if (event.f == "get") return Value(text);
    if (event.f == "put") text.clear();
    text += event.value.as_text();
    return {};
  }

 private:
  static constexpr std::uint64_t keys = 100;
  std::int64_t next_ = 0;
  std::map<std::int64_t, std::string> texts_;
};

// Two operations in a hundred never return: a deadline that was missed, a client that was killed.
template <class Object>
Row with_open_ones(std::string_view model, Object object, unsigned clients = 10) {
  return {.name = std::string(model) + ", 2 % open, C=" + std::to_string(clients) + ", N=100,000",
          .model = std::string(model),
          .expected = "valid",
          .make = [object, clients](const std::string& path) {
            ClosedLoop(object, 100'000, clients, 1, 0.02).write(path);
          }};
}

}  // namespace

void add_object_rows(Table& table) {
  table.push_back({.name = "FIFO queue, unique values, C=20, N=1,000,000",
                   .model = "fifo-queue",
                   .expected = "valid",
                   .make = [](const std::string& path) {
                     ClosedLoop(Container("enqueue", "dequeue", oldest), 1'000'000, 20, 1).write(path);
                   }});
  table.push_back({.name = "kv append, 100 keys, C=50, N=1,000,000",
                   .model = "kv",
                   .expected = "valid",
                   .make = [](const std::string& path) { ClosedLoop(Strings(), 1'000'000, 50, 1).write(path); }});
  table.push_back(with_open_ones("fifo-queue", Container("enqueue", "dequeue", oldest)));
  table.push_back(with_open_ones("unordered-queue", Container("enqueue", "dequeue", newest)));
  table.push_back(with_open_ones("stack", Container("push", "pop", newest)));
  table.push_back(with_open_ones("priority-queue", Container("enqueue", "dequeue", greatest)));
  table.push_back(with_open_ones("set", Growing("set", 1, 1'000)));
  table.push_back(with_open_ones("append-list", Growing("append-list")));
  table.push_back(with_open_ones("counter", Growing("counter")));
  for (const std::int64_t least : {1, -5}) {
    for (const unsigned clients : {10, 50}) {
      Row row = with_open_ones("counter", Growing("counter", least, 5), clients);
      row.name = "counter, by " + std::to_string(least) + " to 5" + row.name.substr(row.name.find(','));
      table.push_back(std::move(row));
    }
  }
}

}  // namespace faultline::bench
