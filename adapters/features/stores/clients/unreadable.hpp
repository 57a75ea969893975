// Replies from which no value can be read. One that has words may be a refusal that the description does not name; any other is
// damaged. See history/unreadable_reply.hpp. Pure.
#pragma once

#include "protocol.hpp"

namespace faultline::systems {

// `body` is that of a complete reply that has succeeded.
void mark_unreadable(Answer& answer, std::string_view body);

// Whether a connection that broke could have left this of a sound body.
bool may_be_beginning(std::string_view body);
// Whether a line, which has no status, says in its own words that the request has failed.
bool reads_like_a_failure(std::string_view line);

}  // namespace faultline::systems
