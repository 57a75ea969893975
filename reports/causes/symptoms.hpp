// Files the symptoms that one episode left on one node under one finding. docs/internals/causes.md has the rules. Pure.
#pragma once

#include <faultline/finding.hpp>

namespace faultline::reports {

// Sets Finding::symptom_of. The finding that it names may itself be the symptom of a broken rule, but of nothing else.
std::vector<Finding> with_symptoms_marked(const History& history, std::vector<Finding> findings);

}  // namespace faultline::reports
