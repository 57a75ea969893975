// Makes the RuleViolation of an offence: the messages that prove it, and the logs at that moment. Pure.
#pragma once

#include "rules.hpp"

namespace faultline::raft_check {

// Its time and the text of its message are left to the caller.
RuleViolation violation_of(const Offence& offence, const Evidence& wrong, const Knowledge& known);

}  // namespace faultline::raft_check
