// What a model program says about one of its properties. Plain data; not installed.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <faultline/verdict.hpp>

namespace faultline {

struct PropertyResult {
  enum class State : std::uint8_t { held, broken, unknown };

  std::string name, claim;  // The name has only letters, digits, '-', '_' and '.'. The claim is not escaped.
  State state = State::unknown;
  std::string why = {};                         // It is not escaped, and may be empty.
  std::optional<std::uint64_t> count = {};      // The number of cases that the program has examined.
  std::vector<OperationIndex> operations = {};  // They exist in the history, and are distinct and ascending.
};

// A program without `step` searches for no order. Its verdict has this engine and is valid, so that the program's
// properties alone decide the result.
inline constexpr std::string_view properties_engine = "properties";
inline bool rests_on_properties(const Verdict& verdict) { return verdict.engine == properties_engine; }

}  // namespace faultline
