#include "page_result.hpp"

#include <faultline/formats.hpp>

#include "history/base/base64.hpp"
#include "history/base/phrases.hpp"
#include "history/notes/stored_fields.hpp"

namespace faultline::stored {
namespace {

std::string_view text_between(std::string_view text, std::string_view opening, std::string_view closing) {
  const std::size_t start = text.find(opening);
  if (start == std::string_view::npos) return {};
  text.remove_prefix(start + opening.size());
  return text.substr(0, text.find(closing));
}

// Versions up to 0.9 stored the result only as the words at the top of the page.
std::optional<PageResult> result_in_words(std::string_view page) {
  const std::string_view top = text_between(page, R"(<header class="top )", "</header>");
  if (top.empty() || !page.contains(" · Faultline</title>")) return std::nullopt;
  const auto words = [top](std::string_view opening, std::string_view closing) {
    std::string text(text_between(top, opening, closing));
    constexpr std::pair<const char*, const char*> escapes[] = {
        {"<bdi>", ""}, {"</bdi>", ""}, {"&lt;", "<"}, {"&gt;", ">"}, {"&quot;", "\""}, {"&#39;", "'"}, {"&amp;", "&"},
    };
    for (const auto& [markup, meant] : escapes) text = replace_each(std::move(text), markup, meant);
    return text;
  };
  return PageResult{std::string(top.substr(0, top.find('"'))), words(R"(<p class="subject">)", "</p>"),
                    words("<h1>", "</h1>")};
}

}  // namespace

void list_fields(auto& io, PageResult& result) {
  io("tone", result.tone);
  io("subject", result.subject);
  io("headline", result.headline);
}

std::string encoded(const PageResult& result) { return to_base64(to_json(stored_fields::stored_value(result))); }

std::optional<PageResult> page_result_in(std::string_view page) {
  if (!page.starts_with("<!DOCTYPE html>\n")) return std::nullopt;
  const std::string_view content = text_between(page, std::string(page_result_name) + R"(" content=")", "\"");
  const auto fields = parse_json(from_base64(content).value_or(""));
  return fields ? stored_fields::read_stored<PageResult>(fields.value()) : result_in_words(page);
}

}  // namespace faultline::stored
