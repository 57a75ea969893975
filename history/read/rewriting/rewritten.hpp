// What comes of a rule that needs to know all of a history: another history, or a reason not to judge it. Private to
// history/.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <faultline/history.hpp>

namespace faultline {

struct Rewritten {
  History history;
  std::string remark;  // what was done, one sentence
  std::uint64_t count = 1;
  std::vector<std::string> unchecked = {};  // The f of each acknowledged operation that was left out and may matter.
};

// Why a history must not be judged as it was read; `line`: the first place, 0 if there is none.
struct Doubt {
  std::uint32_t line = 0;
  std::string text;
  std::string remedy;
};

}  // namespace faultline
