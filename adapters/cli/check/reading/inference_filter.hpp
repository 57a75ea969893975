// Which of a reader's inferences suit the model that was named.
#pragma once

#include <string>

#include "history/read/mapping/inferences.hpp"

namespace faultline::cli {

// `model` is a canonical name or "auto", and `level` may be empty. `program` is the command of a model program that defines the model, or empty.
InferenceFilter inferences_for(const std::string& model, const std::string& level, const std::string& program,
                               Duration time_limit);

}  // namespace faultline::cli
