// HistoryRecorder: records what many threads do to an object, without a lock.
//
//   faultline::HistoryRecorder recorder;
//   auto& client = recorder.client();                      // once in each thread
//   client.record("push", 7, [&] { stack.push(7); });
//   client.record("pop", [&] { return stack.try_pop(); });
//   faultline::History history = recorder.history();       // after the threads have been joined
//
// Each client appends to a buffer of its own. The order comes from one atomic counter, which a client increments before
// a call and after it. If a completion has a lower number than an invocation, the first call happens before the second
// in C++'s memory model, so a correct object is never blamed. Clocks could not promise that; times are only for people.
#pragma once

#include <atomic>
#include <chrono>
#include <concepts>
#include <cstdint>
#include <deque>
#include <functional>
#include <ranges>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <vector>

#include <faultline/history.hpp>

namespace faultline {

// Whatever Value takes, and also an enum as its number, an empty optional as null, and a range or tuple as a list.
template <class T>
Value to_value(const T& given) {
  if constexpr (std::is_enum_v<T>) {
    return +static_cast<std::underlying_type_t<T>>(given);
  } else if constexpr (std::convertible_to<const T&, Value>) {
    return given;
  } else if constexpr (requires { given.has_value(), *given; }) {
    return given.has_value() ? to_value(*given) : Value();
  } else if constexpr (std::ranges::range<const T>) {
    std::vector<Value> items;
    for (const auto& item : given) items.push_back(to_value(item));
    return Value::list(std::move(items));
  } else {
    static_assert(requires { std::tuple_size<T>::value; }, "convert this type to a faultline::Value yourself");
    return std::apply([](const auto&... items) { return Value::list(std::vector<Value>{to_value(items)...}); }, given);
  }
}

class HistoryRecorder {
 public:
  // Makes one call at a time, and is used by one thread at a time.
  class Client {
   public:
    // The recorder would not see what a copy records: write `auto& client`.
    Client(const Client&) = delete;
    Client& operator=(const Client&) = delete;

    // Records `call()` and returns its result. If it throws, the operation may or may not have taken effect.
    // Operations with different keys are checked as operations on different objects.
    template <std::invocable Callable, class Input, class Key>
    std::invoke_result_t<Callable> record(std::string_view f, const Input& input, const Key& key, Callable&& call) {
      invoke(f, to_value(input), to_value(key));
      const Unfinished unfinished{*this};
      if constexpr (std::is_void_v<std::invoke_result_t<Callable>>) {
        std::invoke(std::forward<Callable>(call));
        ok();
      } else {
        decltype(auto) result = std::invoke(std::forward<Callable>(call));
        ok(to_value(result));
        return result;
      }
    }
    template <std::invocable Callable, class Input>
    std::invoke_result_t<Callable> record(std::string_view f, const Input& input, Callable&& call) {
      return record(f, input, Value(), std::forward<Callable>(call));
    }
    template <std::invocable Callable>
    std::invoke_result_t<Callable> record(std::string_view f, Callable&& call) {
      return record(f, Value(), Value(), std::forward<Callable>(call));
    }

    // The two halves, for a call that may fail or time out. REQUIRES: they alternate.
    void invoke(std::string_view f, Value input = {}, Value key = {});
    void ok(Value output = {});   // It took effect.
    void fail(Value error = {});  // It certainly had no effect.
    void info(Value error = {});  // It may take effect at any later time, or never.

   private:
    friend HistoryRecorder;
    struct Entry {
      EventType type = EventType::invoke;
      std::string f;
      Value key, value;
      Instant time;
      std::uint64_t number = 0;  // its place in the history
    };
    struct Unfinished {
      Client& client;
      ~Unfinished() {
        if (client.is_calling()) client.info("exception");
      }
    };

    explicit Client(HistoryRecorder& recorder) : recorder_(recorder) {}
    [[nodiscard]] bool is_calling() const { return entries_.size() % 2 == 1; }
    void complete(EventType type, Value value);

    HistoryRecorder& recorder_;
    std::deque<Entry> entries_;
    Client* earlier_ = nullptr;
  };

  HistoryRecorder() = default;
  HistoryRecorder(const HistoryRecorder&) = delete;
  HistoryRecorder& operator=(const HistoryRecorder&) = delete;
  ~HistoryRecorder();

  // A new client, which lives as long as the recorder. Any thread may ask for one at any time.
  Client& client();
  // A call without a completion is indeterminate. REQUIRES: no client is recording, as after joining the threads.
  [[nodiscard]] History history() const;

 private:
  [[nodiscard]] Instant now() const;

  const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
  // Both are changed atomically, in a way that ThreadSanitizer does not see; recorder.cpp says why.
  Client* latest_ = nullptr;
  std::uint64_t events_ = 0;
};

}  // namespace faultline
