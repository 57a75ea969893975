// A replica that lags and a store that has forgotten give the same three operations. What was read afterwards tells them apart.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>

#include <faultline/report.hpp>

#include "faults.hpp"
#include "words.hpp"

namespace faultline {
namespace {

using reports::FaultBand;

const Value& product_of(const Operation& write) {
  return write.f == "cas" && write.input.is_pair() ? write.input.as_list()[1] : write.input;
}

// A token that ends with a separator starts behind one: "12," does not hold "2,".
bool holds_token(std::string_view text, std::string_view token) {
  const bool has_separator = !token.empty() && std::isalnum(static_cast<unsigned char>(token.back())) == 0;
  if (!has_separator) return text.find(token) != std::string_view::npos;
  return text.starts_with(token) || text.find(token.back() + std::string(token)) != std::string_view::npos;
}

bool replaces(const Operation& write) { return write.f == "write" || write.f == "put" || write.f == "cas"; }

bool has_seen(const Operation& later, const Value& value) {
  if (later.f == "cas") return later.input.is_pair() && later.input.as_list()[0] == value;
  if (!reports::only_observes(later.f)) return false;
  const Value& seen = later.output.is_tagged() ? later.output.tagged_value() : later.output;
  if (seen.is_string() && value.is_string()) return holds_token(seen.as_text(), value.as_text());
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
    if (replaces(later) && later.is_ok() && later.completed < noticed && gone.size() < most_values)
      gone.push_back(product_of(later));
  }
  return true;
}

// How many clients read the key once the faults had ended, and saw neither the write nor one that may have replaced it. 0 if
// any of them saw one.
std::size_t final_misses(const History& history, OperationIndex missed, const std::vector<FaultBand>& bands) {
  constexpr std::size_t most_values = 1000;
  const Operation write = history.operation(missed);
  EventIndex healed = write.completed;
  for (const FaultBand& band : bands) healed = std::max(healed, band.to);
  std::vector<Value> explaining;
  std::set<Process> readers;
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    if (history.key(history.invoked(o)) != write.key || history.outcome(o) == Outcome::fail) continue;
    const Operation other = history.operation(o);
    if (!reports::only_observes(other.f)) {
      if (o == missed || (replaces(other) && !(other.is_ok() && other.completed < write.invoked)))
        explaining.push_back(product_of(other));
      if (explaining.size() > most_values) return 0;
    } else if (other.is_ok() && other.invoked > healed) {
      if (std::ranges::any_of(explaining, [&](const Value& value) { return has_seen(other, value); })) return 0;
      readers.insert(history.process(other.invoked));
    }
  }
  return readers.size();
}

// The fault after which the write was gone; null if it may only have been stale.
const FaultBand* cause_of_loss(const History& history, const std::vector<FaultBand>& bands, OperationIndex missed,
                               OperationIndex culprit) {
  const FaultBand *crash = nullptr, *last = nullptr;
  for (const FaultBand& band : bands) {
    if (band.from > history.completed(culprit)) break;
    if (band.may_lose_data() && band.applied >= history.invoked(missed)) crash = &band;
    if (!band.is_idle && band.to >= history.invoked(missed)) last = &band;
  }
  const EventIndex noticed = history.invoked(culprit);
  if (crash != nullptr && stays_away(history, missed, std::max(crash->applied, history.completed(missed)), noticed)) {
    // Nothing overwrites an element, so a final read can say whether it is gone.
    return history.operation(missed).f != "add" || final_misses(history, missed, bands) > 0 ? crash : nullptr;
  }
  // Any other fault may as well have left one replica behind.
  const bool is_gone =
      last != nullptr && stays_away(history, missed, noticed, noticed) && final_misses(history, missed, bands) > 1;
  return is_gone ? last : nullptr;
}

bool name_loss(const History& history, const std::vector<FaultBand>& bands, Anomaly& anomaly) {
  const bool misses = anomaly.name == "stale-read" || anomaly.name == "inversion" || anomaly.name == "lost-write" ||
                      anomaly.name == "lost-element";
  const OperationIndex missed = misses && anomaly.contradicted != none ? missed_write(history, anomaly) : none;
  if (missed == none || history.outcome(missed) != Outcome::ok) return false;
  const FaultBand* loss = cause_of_loss(history, bands, missed, anomaly.culprit);
  if (loss == nullptr) {
    const EventIndex noticed = history.completed(anomaly.culprit);
    if (history.operation(missed).f == "add" && !stays_away(history, missed, noticed, noticed))
      anomaly.sentence += " A later read shows it, so it was stale and is not lost.";
    return false;
  }
  if (anomaly.name != "lost-element") anomaly.name = "lost-write";
  anomaly.sentence =
      fmt::format("Acknowledged {} is gone after {}. {}", reports::operation_text(history, missed, false, 40),
                  loss->in_words(), anomaly.sentence);
  return true;
}

}  // namespace

void name_lost_data(const History& history, Verdict& verdict) {
  constexpr std::size_t most_looked_at = 100;
  if (verdict.anomalies.empty() || verdict.mvcc) return;
  const std::vector<FaultBand> bands = reports::fault_bands(history);
  auto named = verdict.anomalies.begin();
  for (Anomaly& anomaly :
       std::span(verdict.anomalies).first(bands.empty() ? 0 : std::min(verdict.anomalies.size(), most_looked_at))) {
    if (!name_loss(history, bands, anomaly)) continue;
    std::rotate(&*named++, &anomaly, &anomaly + 1);
    verdict.reason = verdict.anomalies.front().sentence;
  }
}

}  // namespace faultline
