// The remedy of a refusal: a mapping with every field of the file, and three operations as that mapping reads them.
//
// It decides nothing for the user. Each open field or word gets an entry with a word in capitals, which --fields refuses,
// and what the data suggests is only a comment. So the mapping cannot give a wrong verdict because it was pasted unread.
#pragma once

#include "outcome_words.hpp"

namespace faultline::cli {

std::string proposal_text(const FileFields& unread, const Places& suggested, const OutcomeContext& context);

}  // namespace faultline::cli
