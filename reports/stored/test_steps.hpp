// Reads the steps of tests and walks that versions up to 0.6 stored only as sentences. Pure.
#pragma once

#include "history/notes/raft/step_change.hpp"

namespace faultline::stored {

// The sentence has no full stop, and `nodes` are all that took part in the test.
StepChange change_in_step(const std::string& sentence, const std::vector<std::string>& nodes);

}  // namespace faultline::stored
