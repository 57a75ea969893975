// LoadedModel: the port to a model program that is a shared library. It answers the lines of a program, but also takes
// steps on states and operations that it knows by number. docs/internals/model-protocol.md defines its functions. One
// thread; not installed.
#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "program.hpp"

namespace faultline {

class LoadedModel : public ModelChannel {
 public:
  static constexpr std::uint32_t refused_step = UINT32_MAX;
  // One operation of a preview, in the layout of the C interface.
  struct Listed {
    enum class Type : std::uint32_t { ok, fail, info };  // NOLINT(performance-enum-size): C has it as uint32_t.
    std::uint32_t operation;
    Type type;
    std::uint32_t start, end;
    std::uint32_t is_skipped;  // The model sets it.
  };

  // Discards all states, and returns the initial one. The operations keep their numbers.
  virtual std::uint32_t reset(bool is_verifying) = 0;
  // The operation gets the next number, from 0. The value and the result are JSON; the result may be null.
  virtual void add(const char* f, const char* value, const char* result) = 0;
  virtual std::uint32_t step(std::uint32_t state, std::uint32_t operation, bool merges) = 0;
  virtual void preview(std::span<Listed> operations) = 0;
  virtual std::string json_of(std::uint32_t state) = 0;
  virtual void forget(std::uint32_t state) = 0;
};

}  // namespace faultline
