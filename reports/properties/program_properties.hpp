// The properties of a model program, as rows and findings of a report. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <faultline/report.hpp>

#include "checker/program/property_result.hpp"

namespace faultline::reports {

// The ids of a program's rows begin with this, so that a program may use any name, even `durability`.
inline constexpr std::string_view program_id_prefix = "program:";
inline constexpr std::string_view program_basis = "the program's word, without a certificate";

inline bool is_of_program(const Property& property) { return property.id.starts_with(program_id_prefix); }
// Whether no model has checked the history, so that a program's properties are all that is known about it.
inline bool has_only_properties(const ReportInput& input) {
  return input.verdict && rests_on_properties(*input.verdict);
}

// Adds a row for each result, and a finding for each that is broken.
void add_program_results(ReportInput& input, const std::vector<PropertyResult>& results);
// Adds a row that keeps the result from passing, because the program gave no usable answer.
void add_program_failure(ReportInput& input, std::string reason);

// What the model and the program's properties together say about the history. REQUIRES: there is a verdict.
VerdictKind history_verdict(const ReportInput& input);

// The operations of a finding in the form that the pictures of a page take.
Anomaly as_anomaly(const Finding& finding);

}  // namespace faultline::reports
