// A stress test of a concurrent object, for any test framework. gtest.hpp adapts it to GoogleTest.
//
//   faultline::run_stress_test("stack", [] { return Stack(); },
//                              {{"push", [](Stack& stack, int item) { stack.push(item); }},
//                               {"pop", [](Stack& stack) { return stack.try_pop(); }}});
//
// It plays short random scenarios, each on a fresh object: a few calls in sequence, a few on each of several threads
// that start together, and a few in sequence again. Every scenario is checked. One object exists at a time.
// It does not control the scheduler, so a pass makes a race unlikely, and does not rule it out.
#pragma once

#include <chrono>
#include <concepts>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include <faultline/recorder.hpp>
#include <faultline/testing.hpp>

namespace faultline {

struct StressOptions {
  Duration budget = std::chrono::seconds(1);  // It is extended up to tenfold while calls hardly overlap.
  unsigned threads = 0;                       // 0: three, or two if there are fewer cores
  // A scenario that takes longer fails the test. Its threads cannot be stopped, and are left behind with the object.
  Duration hang_limit = std::chrono::seconds(10);
  CheckOptions check = {};  // This and the rest are as in AssertionOptions.
  std::string page = {};
  std::string test_command = {};
};

namespace detail {

struct StressOperation {
  std::string name;  // empty if it records its calls itself
  // `value` is at least 1. `first` may be 0, so that a cas can expect the usual initial value.
  std::function<void(void* object, HistoryRecorder::Client& client, int first, int value)> perform;
  std::optional<unsigned> thread;
};

struct StressSubject {
  std::variant<std::string, AnyModel, CustomModel> model;
  std::function<std::shared_ptr<void>()> make;
  std::vector<StressOperation> operations;
};

AssertionOutcome run_stress(StressSubject subject, const StressOptions& options);

template <class Made>
struct MadeObject {
  using Type = Made;
};
template <class T, class Deleter>
struct MadeObject<std::unique_ptr<T, Deleter>> {
  using Type = T;
};
template <class T>
struct MadeObject<std::shared_ptr<T>> {
  using Type = T;
};
template <class Make>
using ObjectOf = typename MadeObject<std::invoke_result_t<Make&>>::Type;

}  // namespace detail

// One thing that a thread may do to the object. Its callable is called by many threads at once, unless `thread` names
// the only one that may, counted from 0.
template <class Object>
class StressOperation {
 public:
  // `call` takes the object and up to two small random ints. One int is recorded as the argument, and two as a pair.
  template <class Callable>
  StressOperation(const std::string& name, Callable call, std::optional<unsigned> thread = std::nullopt)
      : erased_{name, {}, thread} {
    erased_.perform = [name, call](void* erased, HistoryRecorder::Client& client, int first, int value) {
      Object& object = *static_cast<Object*>(erased);
      if constexpr (std::invocable<const Callable&, Object&>) {
        client.record(name, [&] { return std::invoke(call, object); });
      } else if constexpr (std::invocable<const Callable&, Object&, int&>) {
        client.record(name, value, [&] { return std::invoke(call, object, value); });
      } else {
        static_assert(std::invocable<const Callable&, Object&, int&, int&>,
                      "an operation takes the object and up to two ints");
        client.record(name, std::pair(first, value), [&] { return std::invoke(call, object, first, value); });
      }
    };
  }

  // `calls` takes the object, a client and up to two small random ints, and records what it does with that client.
  template <class Callable>
    requires std::is_class_v<Callable> && (!std::convertible_to<Callable, std::string>)
  StressOperation(Callable calls, std::optional<unsigned> thread = std::nullopt) : erased_{{}, {}, thread} {
    using Client = HistoryRecorder::Client;
    erased_.perform = [calls](void* erased, Client& client, int first, int value) {
      Object& object = *static_cast<Object*>(erased);
      if constexpr (std::invocable<const Callable&, Object&, Client&>) {
        calls(object, client);
      } else if constexpr (std::invocable<const Callable&, Object&, Client&, int&>) {
        calls(object, client, value);
      } else {
        static_assert(std::invocable<const Callable&, Object&, Client&, int&, int&>,
                      "an operation without a name takes the object, a client and up to two ints");
        calls(object, client, first, value);
      }
    };
  }

  [[nodiscard]] const detail::StressOperation& erased() const { return erased_; }

 private:
  detail::StressOperation erased_;
};

// `make` returns a fresh object, or a unique_ptr or shared_ptr to one. `model` is as for check_assertion().
// The test fails on a violation, if an operation throws or hangs, and if no two calls ever overlapped.
template <class M, class Make>
AssertionOutcome run_stress_test(const M& model, Make make,
                                 std::initializer_list<StressOperation<detail::ObjectOf<Make>>> operations,
                                 const StressOptions& options = {}) {
  using Object = detail::ObjectOf<Make>;
  detail::StressSubject subject;
  if constexpr (std::convertible_to<const M&, std::string_view>) {
    subject.model.template emplace<std::string>(model);
  } else if constexpr (Model<M>) {
    subject.model = detail::erased(model);
  } else {
    subject.model = model;
  }
  subject.make = [make]() mutable -> std::shared_ptr<void> {
    if constexpr (std::same_as<std::invoke_result_t<Make&>, Object>) {
      return std::shared_ptr<Object>(new Object(make()));  // make_shared would need an object that can be moved
    } else {
      return make();
    }
  };
  for (const auto& operation : operations) subject.operations.push_back(operation.erased());
  return detail::run_stress(std::move(subject), options);
}

}  // namespace faultline
