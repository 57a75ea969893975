// What a page of Faultline says at its top. That is all that is stored of a checked history, so it serves for the pages
// of nights, hunts and suites too.
#pragma once

#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace faultline::serve {

struct PageTop {
  std::string tone;  // "good", "bad", "unknown" or "broken"
  std::string subject, headline;
};

// Nullopt for any other file.
std::optional<PageTop> page_top(const std::filesystem::path& root, const std::vector<std::string>& parts);

}  // namespace faultline::serve
