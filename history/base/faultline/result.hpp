// Result<T>: a value, or an Error that says what went wrong with the environment or the input and what to do about it.
//
// Nothing throws across a folder. `kind` decides the exit code: bad_input is the user's file or command (64),
// environment is disk, network, permissions or a missing program (3).
#pragma once

#include <faultline/assert.hpp>

#include <cstdint>
#include <expected>
#include <string>
#include <type_traits>
#include <utility>
#include <variant>

namespace faultline {

enum class ErrorKind { bad_input, environment };

struct Error {
  ErrorKind kind = ErrorKind::environment;
  std::string message;  // "history.jsonl:3:17: error: expected a value, found end of line"; may hold several lines
  std::string remedy;   // what to do, one sentence; empty if nothing useful can be said
  // Set by at_line(), for a caller that knows the file's name: the line, and the message without it.
  std::uint32_t line = 0;
  std::string problem = {};

  // Bad input in a line (from 1) of a file whose name is not known here. The message is "line 12: PROBLEM".
  static Error at_line(std::uint32_t line, std::string problem, std::string remedy = {});
  static Error bad_input(std::string message, std::string remedy = {}) {
    return {ErrorKind::bad_input, std::move(message), std::move(remedy)};
  }
  static Error environment(std::string message, std::string remedy = {}) {
    return {ErrorKind::environment, std::move(message), std::move(remedy)};
  }
  [[nodiscard]] int exit_code() const { return kind == ErrorKind::bad_input ? 64 : 3; }
  [[nodiscard]] std::string to_string() const { return remedy.empty() ? message : message + "\n  " + remedy; }
};

// Unlike a bare std::expected, it converts from an Error, and it checks each access in every build.
template <class T>
class [[nodiscard]] Result {
  using Stored = std::conditional_t<std::is_void_v<T>, std::monostate, T>;

 public:
  Result()
    requires std::is_void_v<T>
  = default;
  Result(Stored value) : state_(std::in_place, std::move(value)) {}  // NOLINT: implicit by design
  Result(Error error) : state_(std::unexpect, std::move(error)) {}   // NOLINT: implicit by design

  [[nodiscard]] bool ok() const { return state_.has_value(); }
  explicit operator bool() const { return ok(); }

  // REQUIRES: ok().
  template <class Self>
  [[nodiscard]] auto&& value(this Self&& self) {
    FL_ASSERT(self.ok());
    return *std::forward<Self>(self).state_;
  }
  [[nodiscard]] Stored value_or(Stored other) && { return std::move(state_).value_or(std::move(other)); }
  // REQUIRES: !ok().
  [[nodiscard]] const Error& error() const {
    FL_ASSERT(!ok());
    return state_.error();
  }

 private:
  std::expected<Stored, Error> state_;
};

}  // namespace faultline
