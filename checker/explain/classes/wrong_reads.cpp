
#include <algorithm>
#include <map>
#include <set>

#include <faultline/certificate.hpp>

#include "checker/wrong_reads.hpp"
#include "engines.hpp"
#include "explain/explain.hpp"
#include "key_reads.hpp"
#include "models/kv_register.hpp"
#include "models/plain.hpp"
#include "prepare.hpp"

namespace faultline {
namespace {

// A history as check() has seen it.
class PreparedAgain {
 public:
  PreparedAgain(const History& history, const AnyModel& named, const CheckOptions& options)
      : model(fitted(named, history, options)),
        rules(rules_of(model)),
        budget{.stop =
                   [&options] {
                     const bool is_late = options.elapsed && options.elapsed() >= options.time_limit;
                     return is_late || (options.cancelled && options.cancelled());
                   },
               .memory_limit = options.memory_limit / 2},
        keys(Preparation::make(history, rules, options, budget)) {}

  [[nodiscard]] std::size_t key_count() const { return keys ? keys.value().keys() : 0; }
  // Empty if the limits do not allow them. Tracing or shrinking takes several times their size.
  [[nodiscard]] Items items(std::size_t key) const {
    return keys.value().items(key, {.stop = budget.stop, .memory_limit = budget.memory_limit / 4}).items;
  }

  const AnyModel model;
  const ModelRules rules;
  const Budget budget;
  const Result<Preparation> keys;
};

std::vector<Value> values_of_failures(const History& history, std::span<const OperationIndex> operations) {
  std::vector<Value> values;
  for (const OperationIndex o : operations) {
    if (history.outcome(o) != Outcome::fail) continue;
    const std::string& f = history.functions()[history.operation_function(o)];
    const Value& input = history.value(history.invoked(o));
    if (f == "cas" && input.is_pair()) values.push_back(input.as_list()[1]);
    if (f == "write" || f == "put" || f == "swap" || f == "append" || f == "add") values.push_back(input);
  }
  return values;
}

// Where values repeat, a later write may happen to have the value of a failed one that took effect.
void prefer_failed_writes(const History& history, std::span<const OperationIndex> operations,
                          std::span<WrongRead> reads) {
  std::map<Value, EventIndex> first_sent;
  for (const OperationIndex o : operations) {
    for (const Value& value : values_of_failures(history, {&o, 1})) first_sent.try_emplace(value, history.invoked(o));
  }
  for (WrongRead& wrong : reads) {
    if (wrong.effect != WrongRead::Effect::future_read) continue;
    const EventIndex answer = history.completed(wrong.read);
    const auto sent = first_sent.find(history.value(answer));
    if (sent != first_sent.end() && sent->second < answer) wrong.effect = WrongRead::Effect::failed_write;
  }
}

// The other wrong reads are relaxed, so that a counterexample has to be about this one.
Focus focus_on(const ReadAnalysis& analysis, const WrongRead& wrong) {
  std::set<OperationIndex> others;
  for (const WrongRead& other : analysis.wrong) others.insert(other.read);
  others.erase(wrong.read);
  for (const OperationIndex needed : wrong.evidence) others.erase(needed);
  return {.relaxed_first = {others.begin(), others.end()}};
}

}  // namespace

bool can_analyse_reads(const Verdict& verdict) {
  constexpr std::string_view known_models[] = {"register", "cas-register", "kv", "set", "append-list"};
  return !verdict.custom_model && !verdict.consistency && !verdict.isolation &&
         std::ranges::count(known_models, verdict.model) > 0;
}

ReadAnalysis analyse_reads(const History& history, const Verdict& verdict, const CheckOptions& options) {
  const auto model = make_model(verdict.model, {.initial = options.initial});
  if (!model || (verdict.model == "kv" && !is_plain_kv(history))) return {};
  std::set<Value> invalid;
  for (const KeyVerdict& key : verdict.by_key) {
    if (key.kind == VerdictKind::invalid) invalid.insert(key.key);
  }
  const PreparedAgain prepared(history, model.value(), options);
  ReadAnalysis all;
  for (std::size_t key = 0; key < prepared.key_count(); ++key) {
    const Preparation& keys = prepared.keys.value();
    const bool is_invalid = invalid.contains(keys.key(key));
    if (!is_invalid && history.notes().empty()) continue;
    ReadAnalysis found = read_analysis::analyse_key(
        verdict.model, {prepared.items(key), values_of_failures(history, keys.operations(key)), options.initial});
    if (is_invalid) {
      prefer_failed_writes(history, keys.operations(key), found.wrong);
      std::ranges::move(found.wrong, std::back_inserter(all.wrong));
    }
    std::ranges::move(found.sources, std::back_inserter(all.sources));
  }
  const auto completion = [&](const auto& entry) { return history.completed(entry.read); };
  std::ranges::stable_sort(all.wrong, {}, completion);
  std::ranges::sort(all.sources, {}, completion);
  return all;
}

std::optional<Anomaly> explain_wrong_read(const History& history, const Verdict& verdict, const CheckOptions& options,
                                          const ReadAnalysis& analysis, const WrongRead& wrong) {
  const PreparedAgain prepared(history, make_model(verdict.model, {.initial = options.initial}).value(), options);
  Items items;
  for (std::size_t key = 0; key < prepared.key_count(); ++key) {
    if (prepared.keys.value().key(key) == history.key(history.invoked(wrong.read))) items = prepared.items(key);
  }
  if (items.empty()) return std::nullopt;
  SearchResult suspected{.kind = VerdictKind::invalid, .died_at = history.completed(wrong.read)};
  for (std::uint32_t i = 0; i < items.size(); ++i) {
    const OperationIndex o = items[i].operation;
    if (o == wrong.read || std::ranges::count(wrong.evidence, o) > 0) suspected.core.push_back(i);
  }
  const Engine engine = make_engine(prepared.model, "auto").value();
  const ModelView view = view_of(prepared.model, std::string(kind_of(prepared.model)), options.initial);
  const Core core = shrink(view, items, suspected, engine, prepared.budget, focus_on(analysis, wrong));
  const auto kept = std::ranges::find(core.items, wrong.read, &Item::operation);
  if (kept == core.items.end() || kept->completed == none) return std::nullopt;
  if (engine(core.items, prepared.budget).kind != VerdictKind::invalid) return std::nullopt;

  Verdict claim{.kind = VerdictKind::invalid, .model = verdict.model};
  claim.anomalies.push_back(explain_core(history, view, items, core, engine, prepared.budget));
  constexpr std::uint64_t bytes_per_step = 512;
  VerifyOptions limits{.stop = prepared.budget.stop};
  limits.max_steps = std::min(limits.max_steps, prepared.budget.memory_limit / bytes_per_step);
  const auto verification = verify(history, claim, options, limits);
  if (!verification || verification.value().outcome != Verification::Outcome::confirmed) return std::nullopt;
  return std::move(claim.anomalies.front());
}

}  // namespace faultline
