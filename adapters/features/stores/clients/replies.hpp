// What the patterns of [client.replies] make of a line, or of an HTTP reply. Pure.
//
// A reply that matches patterns with different outcomes, or none, is `info`. If it should have had a value, it is marked
// as unreadable.
#pragma once

#include "protocol.hpp"

namespace faultline::systems {

// `line` is without its newline.
Answer answer_to_line(const std::string& line, const Question& question, const ReplyPatterns& patterns);
// Corrects what the status and the mapping's pointers have made of a reply, by the patterns for its body.
Answer with_patterns(Answer by_status, const http::Reply& reply, const Question& question,
                     const ReplyPatterns& patterns);

}  // namespace faultline::systems
