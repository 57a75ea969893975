// What a fault did, as the value of its completion, and what went wrong on the way. Private to adapters/live/cluster.
#pragma once

#include <map>
#include <string>

#include <faultline/result.hpp>
#include <faultline/value.hpp>

namespace faultline::live {

using Fields = std::map<std::string, Value>;

inline Value to_value(const Fields& fields) { return Value::map({fields.begin(), fields.end()}); }

inline void add_count(Fields& fields, const std::string& name, std::uint64_t count) {
  Value& sum = fields[name];
  sum = (sum.is_null() ? 0 : sum.as_integer()) + static_cast<std::int64_t>(count);
}

// Healing goes on with the other nodes where one fails; this keeps what failed, a line each.
class Failures {
 public:
  void add(const std::string& message) { lines_ += (lines_.empty() ? "" : "\n") + message; }
  // Whether the step succeeded. `node`: whose it was, unless its error says so.
  template <class T>
  bool check(const Result<T>& step, const std::string& node = {}) {
    if (!step) add(node.empty() ? step.error().message : node + ": " + step.error().message);
    return step.ok();
  }
  [[nodiscard]] bool any() const { return !lines_.empty(); }
  [[nodiscard]] Error error(std::string remedy = "read the log of the node") const {
    return Error::environment(lines_, std::move(remedy));
  }

 private:
  std::string lines_;
};

}  // namespace faultline::live
