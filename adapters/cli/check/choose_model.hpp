// The model of a history for which none was named.
#pragma once

#include <faultline/history.hpp>

#include <string>
#include <string_view>

#include "adapters/options/request.hpp"

namespace faultline::cli {

// The simplest model of the catalogue that knows every operation of the history and can have given its results. The error lists
// what the history does and which models there are.
Result<std::string> choose_model(const History& history);
// What else would suit, as "; also possible: unordered-queue, priority-queue"; empty if nothing would.
std::string also_possible(const History& history, std::string_view chosen);

// The error, with the entries of --fields that would give the operations names that the model knows. If the model is
// "auto", the one that needs the fewest is taken.
Error with_naming_advice(Error error, const History& history, std::string_view model, const Request& asked);

}  // namespace faultline::cli
