#include "old_certificates.hpp"

#include <numeric>

#include "log.hpp"
#include "txn/excerpt.hpp"
#include "verifier/verify.hpp"

namespace faultline::mvcc {
namespace {

Value without_later_fields(const Value& value) {
  if (value.is_list()) {
    std::vector<Value> items;
    for (const Value& item : value.as_list()) items.push_back(without_later_fields(item));
    return Value::list(std::move(items));
  }
  if (!value.is_map()) return value;
  std::vector<Value::Entry> entries;
  for (const auto& [name, field] : value.as_map()) {
    if (name != Value("update") && name != Value("ttl")) entries.emplace_back(name, without_later_fields(field));
  }
  return Value::map(std::move(entries));
}

}  // namespace

Result<Verification> verify_partial_causes(const History& history, const MvccProof& proof,
                                           const VerifyOptions& options) {
  using enum Verification::Outcome;
  constexpr VerdictKind valid = VerdictKind::valid;
  auto as_stored = verifier::verify(history, proof, valid, options);
  if (!as_stored || as_stored.value().outcome != rejected) return as_stored;
  const Operations all = Operations::of(history).value();
  if (all.scope.is_partial) return as_stored;
  std::vector<OperationIndex> operations(all.requests.size());
  std::iota(operations.begin(), operations.end(), 0);
  Log log(all, all.scope, operations);
  const bool is_finished = analyse(log, [&] { return options.stop && options.stop(); });
  if (!log.violations.empty()) {
    const std::string name(name_of(log.violations.begin()->first));
    return Verification{rejected, valid, "the history is invalid (" + name + "); `faultline check` shows why"};
  }
  if (!is_finished || !log.undecided.empty())
    return Verification{not_confirmed, valid, "version 1 leaves the causes of revisions open, and none were found"};
  auto completed = verifier::verify(history, {.causes = std::move(log.causes)}, valid, options);
  if (completed) completed.value().reason += " (version 1 leaves causes open, so they were searched for anew)";
  return completed;
}

History as_first_converted(const History& history) {
  std::vector<Event> events;
  for (EventIndex at = 0; at < history.size(); ++at) {
    Event& event = events.emplace_back(history.event(at));
    const bool begins_report = event.f == "begin" && event.value.get("values_repeat") == Value(true);
    if (begins_report) event.value = Value::map({{"others_write", true}, {"others_compact", true}});
    if (event.f == "watch" || event.f == "grant") event.value = without_later_fields(event.value);
  }
  return txn::history_of(events);
}

}  // namespace faultline::mvcc
