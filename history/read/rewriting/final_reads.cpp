#include "final_reads.hpp"

#include <fmt/format.h>

#include <algorithm>

#include <faultline/text.hpp>

#include "copier.hpp"
#include "read/mapping/vocabulary.hpp"

namespace faultline {
namespace {

bool names_final_read(const std::string& f) {
  return mapped::is_listed(" finalread readfinal lastread ", mapped::squeezed(f));
}

}  // namespace

bool has_final_reads(const History& history) { return std::ranges::any_of(history.functions(), names_final_read); }

Rewritten with_plain_final_reads(const History& history) {
  std::vector<bool> is_final;  // by function
  for (const std::string& f : history.functions()) is_final.push_back(names_final_read(f));
  Copier copy(history);
  for (EventIndex i = 0; i < history.size(); ++i) {
    if (history.process(i) < 0 || !is_final[history.function(i)]) {
      copy.copy(i);
      continue;
    }
    Event event = history.event(i).with("final?", true);
    event.f = "read";
    copy.add(std::move(event));
  }
  const std::string& name = *std::ranges::find_if(history.functions(), names_final_read);
  return {copy.take(), fmt::format("{} is checked as a final read", escape_controls(clip(name, 40)))};
}

}  // namespace faultline
