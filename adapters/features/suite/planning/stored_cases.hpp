// The identity and the results of a suite's cases, as hunt.json and the shards of a suite store them. Pure.
#pragma once

#include "suite_cases.hpp"

namespace faultline::campaign {

// The pictures of broken rules are large, and a hunt's page does not draw them.
enum class Pictures : std::uint8_t { left_out, kept };

Value cases_to_value(const SuiteCases& cases, Pictures pictures = Pictures::left_out);
// Cases that this version does not have are left out.
SuiteCases cases_from_value(const Value& value);

}  // namespace faultline::campaign
