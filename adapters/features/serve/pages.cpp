#include "pages.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <string_view>
#include <utility>

#include "files.hpp"

namespace faultline::serve {
namespace {

// Only the style sheet comes before the top of a page.
constexpr std::uint64_t top_limit = std::uint64_t{128} << 10U;

std::string_view text_between(std::string_view text, std::string_view opening, std::string_view closing) {
  const std::size_t start = text.find(opening);
  if (start == std::string_view::npos) return {};
  text.remove_prefix(start + opening.size());
  return text.substr(0, text.find(closing));
}

// The reverse of what HtmlWriter does.
std::string without_markup(std::string_view html) {
  constexpr auto replaced = std::to_array<std::pair<std::string_view, std::string_view>>(
      {{"<bdi>", ""}, {"</bdi>", ""}, {"&lt;", "<"}, {"&gt;", ">"}, {"&quot;", "\""}, {"&#39;", "'"}, {"&amp;", "&"}});
  std::string text;
  while (!html.empty()) {
    const auto* const found =
        std::ranges::find_if(replaced, [html](const auto& one) { return html.starts_with(one.first); });
    text += found == replaced.end() ? html.substr(0, 1) : found->second;
    html.remove_prefix(found == replaced.end() ? 1 : found->first.size());
  }
  return text;
}

}  // namespace

std::optional<PageTop> page_top(const std::filesystem::path& root, const std::vector<std::string>& parts) {
  if (!parts.back().ends_with(".html") && !parts.back().ends_with(".htm")) return std::nullopt;
  const auto page = read_below(root, parts, top_limit);
  if (!page || !page->starts_with("<!DOCTYPE html>\n") || !page->contains(" · Faultline</title>")) return std::nullopt;
  const std::string_view top = text_between(*page, R"(<header class="top )", "</header>");
  if (top.empty()) return std::nullopt;
  return PageTop{.tone = std::string(top.substr(0, top.find('"'))),
                 .subject = without_markup(text_between(top, R"(<p class="subject">)", "</p>")),
                 .headline = without_markup(text_between(top, "<h1>", "</h1>"))};
}

}  // namespace faultline::serve
