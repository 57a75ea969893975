// A refutation of a weaker level as one sentence and the operations that it cites.
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include <faultline/text.hpp>

#include "history/client_names.hpp"
#include "weak.hpp"

namespace faultline::weak {
namespace {

std::string_view past_tense(std::string_view f) {
  constexpr std::pair<std::string_view, std::string_view> words[] = {
      {"read", "read"},           {"get", "read"},         {"append", "appended"},
      {"cas", "swapped"},         {"add", "added"},        {"remove", "removed"},
      {"broadcast", "broadcast"}, {"enqueue", "enqueued"}, {"dequeue", "dequeued"}};
  for (const auto& [function, word] : words) {
    if (function == f) return word;
  }
  return "wrote";
}

std::string_view opening(std::string_view level, const Refutation& wrong) {
  if (level == "regular" && wrong.anomaly == "unwritten-read" && wrong.transactions.size() > 1)
    return "A read returned the value of a change that cannot have found the value it needs";
  if (wrong.anomaly == "unwritten-read") return "A read returned a value that was never written";
  if (level == "regular")
    return wrong.anomaly == "stale-read" ? "A read returned a value that had been replaced before it began"
                                         : "A read returned a value that was only written later";
  if (level == "eventual")
    return wrong.anomaly == "divergence"   ? "Replicas still differ in the end"
           : wrong.transactions.size() > 1 ? "In the end a replica lacks an acknowledged write"
                                           : "In the end a replica has none of the acknowledged writes";
  return level == "sequential" ? "No single order respects the order of every client"
                               : "A client missed a write that causally precedes its read";
}

// Adds the reads without which the cited writes would contradict nothing: one that shows what an append followed, or
// that an indeterminate write happened.
void add_evidence(std::set<OperationIndex>& cited, const Accesses& accesses, const Sources& sources) {
  std::set<OperationIndex> unproven;
  for (const OperationIndex o : std::set(cited)) {
    if (accesses.all[o].shown_by != none) cited.insert(accesses.all[o].shown_by);
    if (!accesses.all[o].is_ok && accesses.all[o].shown_by == none) unproven.insert(o);
  }
  for (const OperationIndex o : cited) unproven.erase(accesses.source(o, sources).value_or(none));
  for (OperationIndex o = 0; o < accesses.all.size() && !unproven.empty(); ++o) {
    if (accesses.all[o].is_ok && unproven.erase(accesses.source(o, sources).value_or(none)) > 0) cited.insert(o);
  }
}

std::set<OperationIndex> cited_by(const Accesses& accesses, const LevelProof& proof) {
  std::vector<OperationIndex> its = proof.refutation->transactions;
  for (const Cycle& cycle : proof.refutation->cycles) {
    for (const Dependency& edge : cycle) {
      its.insert(its.end(), {edge.from, edge.to, edge.via});
      its.insert(its.end(), edge.witnesses.begin(), edge.witnesses.end());
    }
  }
  std::erase(its, none);
  const Sources sources(proof.sources.begin(), proof.sources.end());
  std::set<OperationIndex> cited;
  for (const OperationIndex o : its) cited.insert({o, accesses.source(o, sources).value_or(none)});
  cited.erase(none);
  add_evidence(cited, accesses, sources);
  return cited;
}

}  // namespace

static std::string place_in_file(const History& history, EventIndex event) {
  const std::uint32_t line = history.line(event);
  return fmt::format("({} {})", line != 0 ? "line" : "event", line != 0 ? line : event);
}

std::string client_did(const History& history, OperationIndex o, std::string_view action) {
  const EventIndex invoked = history.invoked(o);
  return fmt::format("client {} {} {}", client_text(history, invoked), action, place_in_file(history, invoked));
}

OperationIndex failed_writer(const History& history, OperationIndex read, const Value& value) {
  for (OperationIndex o = 0; o < history.operation_count() && history.invoked(o) < history.completed(read); ++o) {
    if (history.outcome(o) != Outcome::fail || history.operation_key_id(o) != history.operation_key_id(read)) continue;
    const std::string& f = history.functions()[history.operation_function(o)];
    const Value& asked = history.value(history.invoked(o));
    const bool writes = f == "write" || f == "put" || f == "add" || f == "broadcast" || f == "enqueue";
    if (f == "cas" ? asked.is_pair() && asked.as_list()[1] == value : writes && asked == value) return o;
  }
  return none;
}

std::string deed_text(const History& history, OperationIndex o) {
  const Operation deed = history.operation(o);
  const bool reads = deed.f == "read" || deed.f == "get" || deed.f == "dequeue";
  const std::string key =
      deed.key.is_null()
          ? ""
          : escape_controls(clip(deed.key.is_string() ? std::string(deed.key.as_text()) : deed.key.to_string(), 40)) +
                " = ";
  const std::string place = place_in_file(history, deed.invoked);
  if (deed.f == "dequeue" && (!deed.is_ok() || deed.output.is_null())) return "found the queue empty " + place;
  std::string verb(past_tense(deed.f));
  if (deed.outcome == Outcome::fail) verb = "failed to " + escape_controls(clip(deed.f, 40));
  if (deed.is_open() && deed.f == "cas") verb = "tried to swap";
  return fmt::format("{} {}{} {}", verb, key, clip((reads ? deed.output : deed.input).to_string(), 40), place);
}

Anomaly tell(const Accesses& accesses, const Isolation& claim) {
  constexpr std::size_t most_told = 10;
  const History& history = *accesses.history;
  std::set<OperationIndex> cited;
  for (const LevelProof& proof : claim.proofs) cited.merge(cited_by(accesses, proof));
  const Refutation& wrong = *claim.proofs[0].refutation;
  Anomaly anomaly{
      .name = claim.proofs[0].level == claim.asked && wrong.cycles.empty() ? wrong.anomaly : "not-" + claim.asked,
      .core = {cited.begin(), cited.end()},
      .doubt = "the proof cites these operations"};
  std::vector<Value> keys;
  for (const OperationIndex o : cited) {
    if (accesses.all[o].reads != none && (claim.asked != "regular" || o == wrong.transactions[0])) anomaly.culprit = o;
    if (const Value& key = history.key(history.invoked(o));
        keys.size() < most_told && std::ranges::count(keys, key) == 0)
      keys.push_back(key);
  }
  anomaly.key = keys.size() == 1 ? keys[0] : Value::list(keys);
  std::vector<OperationIndex> told = anomaly.core;
  if (told.size() > most_told) {
    std::ranges::stable_partition(told, [&](OperationIndex o) { return o == anomaly.culprit; });
    told.resize(most_told);
    std::ranges::sort(told);
  }
  if (claim.asked != "regular")
    std::ranges::stable_sort(told, {}, [&](OperationIndex o) { return accesses.all[o].client; });
  anomaly.sentence = opening(claim.asked, wrong);
  for (std::size_t i = 0; i < told.size(); ++i) {
    const bool goes_on = i > 0 && accesses.all[told[i]].client == accesses.all[told[i - 1]].client;
    anomaly.sentence +=
        (goes_on ? ", then "
                 : fmt::format("{} client {} ", i == 0 ? ':' : ';', client_text(history, history.invoked(told[i])))) +
        deed_text(history, told[i]);
  }
  anomaly.sentence += cited.size() > most_told ? fmt::format("; and {} more.", cited.size() - most_told) : ".";
  if (wrong.anomaly != "unwritten-read" || anomaly.culprit == none || !accesses.all[anomaly.culprit].is_ok)
    return anomaly;
  const OperationIndex failed =
      failed_writer(history, anomaly.culprit, history.value(history.completed(anomaly.culprit)));
  if (failed != none) {
    anomaly.sentence +=
        fmt::format(" Client {} {}.", client_text(history, history.invoked(failed)), deed_text(history, failed));
  }
  return anomaly;
}

}  // namespace faultline::weak
