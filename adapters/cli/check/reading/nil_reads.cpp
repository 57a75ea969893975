#include "nil_reads.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <vector>

#include "checker/explain/facts.hpp"
#include "checker/hinges.hpp"
#include "checker/models/plain.hpp"
#include "history/mapping/vocabulary.hpp"

namespace faultline::cli {
namespace {

bool has_read_nil(const History& history, OperationIndex o, std::string_view model, Returns returns) {
  if (history.outcome(o) != Outcome::ok) return false;
  const std::string& f = history.functions()[history.operation_function(o)];
  const Value& result = history.value(history.completed(o));
  if (model == "multi-register" && !result.is_null()) {
    const auto steps = micro_operations(result, f == "write");
    return steps &&
           std::ranges::any_of(*steps, [](const MicroOperation& step) { return !step.writes && step.value.is_null(); });
  }
  const bool tells_previous = f == "swap" || (returns == Returns::previous && (f == "write" || f == "put"));
  return result.is_null() && (mapped::is_read(f) || tells_previous);
}

// Whether each of these reads can be moved to the beginning of a legal order, where the register does hold nil. It can if
// whatever completed before it is legal there too. That is the usual case, and spares a second check.
bool are_initial_reads(const History& history, const std::vector<OperationIndex>& nil_reads) {
  std::vector<EventIndex> first_other(history.keys().size(), none);
  for (OperationIndex o = 0; o <= nil_reads.back(); ++o) {
    const bool is_read = history.functions()[history.operation_function(o)] == "read";
    const Value& asked = history.value(history.invoked(o));
    const bool expected_value = asked.is_pair() && !asked.as_list()[0].is_null();
    EventIndex& first = first_other[history.operation_key_id(o)];
    if (std::ranges::binary_search(nil_reads, o)) {
      if (!is_read || first < history.invoked(o)) return false;
    } else if (history.outcome(o) == Outcome::ok || (history.outcome(o) == Outcome::fail && !expected_value)) {
      first = std::min(first, history.completed(o));
    }
  }
  return true;
}

// The read of nil that a counterexample needs, or none.
OperationIndex refuted_read(const Verdict& strict, const std::vector<OperationIndex>& nil_reads) {
  for (const Anomaly& anomaly : strict.anomalies) {
    if (std::ranges::binary_search(nil_reads, anomaly.culprit)) return anomaly.culprit;
    for (auto o = anomaly.core.rbegin(); o != anomaly.core.rend(); ++o) {
      if (std::ranges::binary_search(nil_reads, *o)) return *o;
    }
  }
  return none;
}

}  // namespace

bool refuses_nil_reads(std::string_view model, const CheckOptions& options) {
  const bool is_strict = options.consistency.empty() || options.consistency == "linearizable";
  return is_strict && mapped::is_listed(" counter counter-with-total bank ", model);
}

std::string nil_read_proviso(const History& history, const Certificate& claim) {
  if (claim.kind != VerdictKind::valid || claim.nil_read != NilRead::unknown || claim.model == transactions_model)
    return {};
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (has_read_nil(history, o, claim.model, claim.returns))
      return fmt::format("; the certificate takes a read of nil for any value, first in {}",
                         place(history, history.completed(o)));
  }
  return {};
}

std::string nil_read_caveat(const ReadResult& read, const Verdict& verdict, const Settings& settings,
                            const Limits& limits) {
  const History& history = read.history;
  CheckOptions options = recheck_options(settings, read.format, limits);
  if (options.nil_read != NilRead::unknown || verdict.isolation || verdict.mvcc) return {};
  std::vector<OperationIndex> nil_reads;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (has_read_nil(history, o, verdict.model, options.returns)) nil_reads.push_back(o);
  }
  if (nil_reads.empty()) return {};
  if (refuses_nil_reads(verdict.model, options)) {
    return fmt::format(
        "That depends on Knossos's rule that a read of nil matches any value: {} read nil ({}), which the model {} "
        "cannot return.",
        client(history, history.invoked(nil_reads.front())), place(history, history.completed(nil_reads.front())),
        verdict.model);
  }
  const bool is_register = verdict.model == "register" || verdict.model == "cas-register";
  if (is_register && !verdict.consistency && options.initial.is_null() && are_initial_reads(history, nil_reads))
    return {};
  options.nil_read = NilRead::value;
  const VerdictKind kind = check_briefly(history, verdict.model, options, verdict.cost.configurations);
  if (kind == VerdictKind::valid) return {};
  OperationIndex needed = none;
  if (kind == VerdictKind::invalid) {
    options.explain = options.explain_briefly = options.stop_at_first = true;
    if (const auto strict = check(history, verdict.model, options)) needed = refuted_read(strict.value(), nil_reads);
  }
  const OperationIndex named = needed == none ? nil_reads.front() : needed;
  const std::string who = client(history, history.invoked(named)), where = place(history, history.completed(named));
  if (needed == none) {
    return fmt::format("That {} on Knossos's rule that a read of nil matches any value: {} first read nil ({}).",
                       kind == VerdictKind::invalid ? "depends" : "may depend", who, where);
  }
  return fmt::format(
      "That depends on Knossos's rule that a read of nil matches any value: {} read nil ({}), which is a violation "
      "with --nil-read value.",
      who, where);
}

}  // namespace faultline::cli
