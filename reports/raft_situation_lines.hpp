// What a suite, a hunt and a campaign say about the situations of Raft's messages that their nodes have met. Pure.
#pragma once

#include <faultline/value.hpp>

#include "history/notes/raft/raft_situations.hpp"
#include "html/html_writer.hpp"

namespace faultline::reports {

// "The nodes met 64 of 74 situations that a Raft node must handle." `system` is named unless it is empty.
std::string raft_situations_line(const RaftSituationCounts& met, std::string_view system = {});
// {"met":64,"total":74,"rows":[{"id","situation","messages"}]}, with all rows of the table. Null if none was met, which
// means that no message was read.
Value raft_situations_value(const RaftSituationCounts& met);
// These two list the situations that were not met. They write nothing if no message was read.
std::string raft_situations_markdown(const RaftSituationCounts& met, std::string_view system = {});
void write_raft_situations(HtmlWriter& html, const RaftSituationCounts& met, std::string_view system = {});

}  // namespace faultline::reports
