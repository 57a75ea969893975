// The remedy of a refusal: a mapping with every field of the file, and three operations as that mapping reads them.
//
// It never chooses between readings that the file leaves open. Their entries have a word in capitals, which --fields
// refuses, so the mapping cannot give a wrong verdict because it was pasted unread.
#pragma once

#include "outcome_words.hpp"

namespace faultline::cli {

struct MappingProposal {
  Places places = {};                      // Its key is shown in the operations, and is among the open fields.
  std::set<std::string> open_fields = {};  // Each may be a key, an argument or a result.
  std::vector<OutcomeField> outcomes = {};
};

std::string proposal_text(const FileFields& unread, const MappingProposal& proposal);

}  // namespace faultline::cli
