// Escapes: text stays text in Markdown, XML and workflow commands, whoever wrote it. Pure; private to reports/.
#pragma once

#include <string>
#include <string_view>

namespace faultline::reports {

// Markdown. REQUIRES: the text is harmless(), but for the line breaks of a block.
std::string prose(std::string_view text);
// A code span that may stand in a table, where a pipe would end the cell even inside code.
std::string code(std::string_view text);
std::string block(std::string_view body);

// For an element or an attribute of XML 1.0, or of HTML.
std::string xml(std::string_view text);
// For the message or a property of a workflow command of GitHub Actions.
std::string workflow_text(std::string_view text, bool is_property);

}  // namespace faultline::reports
