// The result that a page stores in its head, for lists of pages. A checked history has no other file. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace faultline::stored {

struct PageResult {
  std::string tone;  // "good", "bad", "unknown" or "broken"
  std::string subject, headline;
};

// A meta element of this name holds the fields as JSON in Base64.
inline constexpr const char* page_result_name = "faultline-result";
std::string encoded(const PageResult& result);
// From the first 128 KiB of a page of any version. Nullopt for any other text.
std::optional<PageResult> page_result_in(std::string_view page);

}  // namespace faultline::stored
