// A replica that lags and a store that has forgotten give the same three operations. What was read afterwards tells them apart.
#include <fmt/format.h>

#include <algorithm>

#include <faultline/report.hpp>

#include "faults.hpp"
#include "words.hpp"

namespace faultline {
namespace {

using reports::FaultBand;

const Value& product_of(const Operation& write) {
  return write.f == "cas" && write.input.is_pair() ? write.input.as_list()[1] : write.input;
}

bool has_seen(const Operation& later, const Value& value) {
  if (later.f == "cas") return later.input.is_pair() && later.input.as_list()[0] == value;
  if (!reports::only_observes(later.f)) return false;
  const Value& seen = later.output.is_tagged() ? later.output.tagged_value() : later.output;
  if (seen.is_string() && value.is_string()) return seen.as_text().find(value.as_text()) != std::string_view::npos;
  return seen == value || (seen.is_list() && std::ranges::count(seen.as_list(), value) > 0);
}

// What was contradicted; if that is a read, the write that it saw.
OperationIndex missed_write(const History& history, const Anomaly& anomaly) {
  const Operation contradicted = history.operation(anomaly.contradicted);
  if (!reports::only_observes(contradicted.f)) return anomaly.contradicted;
  for (OperationIndex o = anomaly.culprit; o-- > 0;) {
    if (history.key(history.invoked(o)) != contradicted.key) continue;
    if (const Operation write = history.operation(o);
        !reports::only_observes(write.f) && product_of(write) == contradicted.output)
      return o;
  }
  return none;
}

// Since the loss nobody has seen the write, nor one that had replaced it when it was missed. A value that is written anew says nothing.
bool stays_away(const History& history, OperationIndex missed, EventIndex loss, EventIndex noticed) {
  constexpr std::size_t most_values = 1000;
  const Operation write = history.operation(missed);
  std::vector<Value> gone{product_of(write)};
  for (OperationIndex o = missed + 1; o < history.operation_count(); ++o) {
    if (history.key(history.invoked(o)) != write.key || history.outcome(o) == Outcome::fail) continue;
    const Operation later = history.operation(o);
    if (later.is_ok() && later.invoked > loss &&
        std::ranges::any_of(gone, [&](const Value& value) { return has_seen(later, value); }))
      return false;
    if (reports::only_observes(later.f)) continue;
    std::erase(gone, product_of(later));
    const bool replaces = later.f == "write" || later.f == "put" || later.f == "cas";
    if (replaces && later.is_ok() && later.completed < noticed && gone.size() < most_values)
      gone.push_back(product_of(later));
  }
  return true;
}

bool name_loss(const History& history, const std::vector<FaultBand>& losses, Anomaly& anomaly) {
  const bool misses = anomaly.name == "stale-read" || anomaly.name == "inversion" || anomaly.name == "lost-write" ||
                      anomaly.name == "lost-element";
  const OperationIndex missed = misses && anomaly.contradicted != none ? missed_write(history, anomaly) : none;
  if (missed == none || history.outcome(missed) != Outcome::ok) return false;
  const auto after = std::ranges::upper_bound(losses, history.completed(anomaly.culprit), {}, &FaultBand::from);
  if (after == losses.begin()) return false;
  const FaultBand& loss = after[-1];
  if (loss.applied < history.invoked(missed) ||
      !stays_away(history, missed, std::max(loss.applied, history.completed(missed)), history.invoked(anomaly.culprit)))
    return false;
  if (anomaly.name != "lost-element") anomaly.name = "lost-write";
  anomaly.sentence =
      fmt::format("Acknowledged {} is gone after {}. {}", reports::operation_text(history, missed, false, 40),
                  loss.in_words(), anomaly.sentence);
  return true;
}

}  // namespace

void name_lost_data(const History& history, Verdict& verdict) {
  constexpr std::size_t most_looked_at = 100;
  if (verdict.anomalies.empty()) return;
  std::vector<FaultBand> losses = reports::fault_bands(history);
  std::erase_if(losses, [](const FaultBand& band) { return !band.may_lose_data(); });
  auto named = verdict.anomalies.begin();
  for (Anomaly& anomaly :
       std::span(verdict.anomalies).first(losses.empty() ? 0 : std::min(verdict.anomalies.size(), most_looked_at))) {
    if (!name_loss(history, losses, anomaly)) continue;
    std::rotate(&*named++, &anomaly, &anomaly + 1);
    verdict.reason = verdict.anomalies.front().sentence;
  }
}

}  // namespace faultline
