// Tests that give their last reads a name of their own, such as final-read. Pure; private to history/.
#pragma once

#include "rewritten.hpp"

namespace faultline {

bool has_final_reads(const History& history);

// Each of them as a read with the field `final?`, which is how other tests of Jepsen mark theirs.
Rewritten with_plain_final_reads(const History& history);

}  // namespace faultline
