#include "program_properties.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <span>

#include "run/faults.hpp"
#include "story.hpp"
#include "words.hpp"

namespace faultline::reports {
namespace {

constexpr std::size_t longest_program_reason = 600;

Property row_of_result(const PropertyResult& result, const Coverage& covered) {
  Property row{.id = std::string(program_id_prefix) + result.name, .claim = result.claim};
  if (result.state == PropertyResult::State::broken) return row;
  row.is_required = true;
  const std::string why = outside(result.why, longest_program_reason);
  if (result.state == PropertyResult::State::unknown) {
    row.doubt = why.empty() ? "the program could not decide it" : why;
  } else if (result.count) {
    row.count = *result.count;
    row.unit = "case";
    row.lack = why.empty() ? "the program found no case of it" : why;
  } else {
    // Nearly every rule is true of a history in which nothing succeeded.
    row.count = covered.ok > 0 ? covered.operations : 0;
    row.unit = "operation";
    row.lack = "no operation succeeded";
  }
  return row;
}

std::vector<std::string> named_operation_lines(const History& history, std::span<const OperationIndex> operations) {
  constexpr std::size_t most_listed = 20;
  std::vector<std::string> lines;
  for (const OperationIndex o : operations.first(std::min(operations.size(), most_listed))) {
    const std::string node = node_text(history, o);
    lines.push_back(fmt::format("{}: {}{}: {} ({})", event_text(history, history.invoked(o)), process_text(history, o),
                                node.empty() ? "" : " at " + node, operation_text(history, o, /*with_key=*/true),
                                to_string(history.outcome(o))));
  }
  if (operations.size() > most_listed) lines.push_back(fmt::format("and {} more", operations.size() - most_listed));
  return lines;
}

Finding finding_of_result(const PropertyResult& result, const History& history, const std::vector<FaultBand>& bands) {
  const std::string why = without_full_stop(outside(result.why, longest_program_reason));
  Finding finding{.detector = std::string(broken_property_class),
                  .sentence = fmt::format("The model program says that “{}” is broken{}.", outside(result.claim),
                                          why.empty() ? "" : ": " + why),
                  .signature = result.name,
                  .evidence = named_operation_lines(history, result.operations),
                  .cause = fmt::format("{}: {}", broken_property_class, result.name),
                  .operations = result.operations};
  if (result.operations.empty()) return finding;
  // The violation is evident once the last of its operations has ended.
  const auto last_event = [&](OperationIndex o) {
    return history.completed(o) == none ? history.invoked(o) : history.completed(o);
  };
  const OperationIndex last = std::ranges::max(result.operations, {}, last_event);
  finding.time = history.time(last_event(last));
  finding.fault_before = fault_phase(history, bands, last);
  if (std::string node = node_text(history, last); !node.empty()) finding.nodes.push_back(std::move(node));
  return finding;
}

}  // namespace

void add_program_results(ReportInput& input, const std::vector<PropertyResult>& results) {
  const Coverage covered = coverage(*input.history);
  const std::vector<FaultBand> bands = fault_bands(*input.history);
  std::vector<Finding> found;
  for (const PropertyResult& result : results) {
    input.properties.push_back(row_of_result(result, covered));
    if (result.state == PropertyResult::State::broken)
      found.push_back(finding_of_result(result, *input.history, bands));
  }
  std::ranges::stable_sort(found, {}, &Finding::time);
  std::ranges::move(found, std::back_inserter(input.observed));
}

void add_program_failure(ReportInput& input, std::string reason) {
  input.properties.push_back({.id = std::string(program_id_prefix),
                              .claim = "The program's properties hold",
                              .is_required = true,
                              .doubt = std::move(reason)});
}

VerdictKind history_verdict(const ReportInput& input) {
  if (std::ranges::any_of(input.observed, &Finding::is_of_program)) return VerdictKind::invalid;
  const auto is_undecided = [](const Property& one) { return is_of_program(one) && one.makes_unknown(); };
  if (std::ranges::none_of(input.properties, is_undecided)) return input.verdict->kind;
  return std::max(input.verdict->kind, VerdictKind::unknown);
}

Anomaly as_anomaly(const Finding& finding) {
  return {.name = finding.signature, .sentence = finding.sentence, .core = finding.operations};
}

}  // namespace faultline::reports
