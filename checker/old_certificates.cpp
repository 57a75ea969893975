#include "old_certificates.hpp"

#include <algorithm>
#include <numeric>

#include "consistency.hpp"
#include "models/delete_answers.hpp"
#include "models/kv_register.hpp"
#include "models/set_answers.hpp"
#include "mvcc/log.hpp"
#include "proof/duties.hpp"
#include "proof/judged_model.hpp"
#include "register/prices/refuter.hpp"
#include "txn/excerpt.hpp"
#include "weak/updates.hpp"
#include "weak/weak.hpp"

namespace faultline::stored {
namespace {

Value without_later_fields(const Value& value) {
  if (value.is_list()) {
    return Value::list(value.as_list(), without_later_fields);
  }
  if (!value.is_map()) return value;
  std::vector<Value::Entry> entries;
  for (const auto& [name, field] : value.as_map()) {
    if (name != Value("update") && name != Value("ttl")) entries.emplace_back(name, without_later_fields(field));
  }
  return Value::map(std::move(entries));
}

bool has_outcome(const Result<Verification>& result, Verification::Outcome outcome) {
  return result && result.value().outcome == outcome;
}

class CertificateUpgrade {
 public:
  CertificateUpgrade(const History& history, const Certificate& certificate, const VerifyOptions& options,
                     const VerifyClaim& verify_claim)
      : history_(history), stored_(certificate), options_(options), verify_(verify_claim) {}

  [[nodiscard]] Result<Verification> run() const {
    auto result = verify_(history_, stored_);
    if (has_outcome(result, rejected) && stored_.model == mvcc_model && stored_.has_partial_causes && is_valid())
      return with_causes().value_or(result);
    const bool is_of_accesses =
        has_weaker_levels(stored_.model) && !weak::has_updates(stored_.model) && !weak::has_messages(stored_.model);
    if (has_outcome(result, rejected) && stored_.isolation && is_of_accesses) return with_new_proofs().value_or(result);
    if (stored_.mvcc || stored_.isolation) return result;
    if (has_outcome(result, not_confirmed) && !is_valid() && !is_stopped()) return with_prices().value_or(result);
    if (has_outcome(result, rejected)) result = with_answers().value_or(result);
    if (has_outcome(result, rejected) && stored_.model == Kv::name && !is_plain_kv(history_))
      result = with_new_orders().value_or(result);
    return result;
  }

 private:
  using enum Verification::Outcome;
  using Upgraded = std::optional<Result<Verification>>;  // nullopt: the result of the stored certificate stands

  [[nodiscard]] bool is_valid() const { return stored_.kind == VerdictKind::valid; }
  [[nodiscard]] bool is_stopped() const { return options_.stop && options_.stop(); }

  // A valid `mvcc` certificate of version 1 names no cause for the revisions of unknown content.
  [[nodiscard]] Upgraded with_causes() const {
    const mvcc::Operations all = mvcc::Operations::of(history_).value();
    if (all.scope.is_partial) return std::nullopt;
    std::vector<OperationIndex> operations(all.requests.size());
    std::iota(operations.begin(), operations.end(), 0);
    mvcc::Log log(all, all.scope, operations);
    const bool is_finished = mvcc::analyse(log, [this] { return is_stopped(); });
    if (!log.violations.empty()) {
      const std::string name(mvcc::name_of(log.violations.begin()->first));
      return Verification{rejected, stored_.kind, "the history is invalid (" + name + "); `faultline check` shows why"};
    }
    if (!is_finished || !log.undecided.empty()) {
      return Verification{not_confirmed, stored_.kind,
                          "version 1 leaves the causes of revisions open, and none were found"};
    }
    Certificate upgraded = stored_;
    upgraded.mvcc = MvccProof{.causes = std::move(log.causes)};
    auto result = verify_(history_, upgraded);
    if (result) result.value().reason += " (version 1 leaves causes open, so they were searched for anew)";
    return result;
  }

  // A proof of a weaker level may hold only if a timeout ends a session, as it once did. One of `regular` may have taken a
  // cas for a source where only another write can be one.
  [[nodiscard]] Upgraded with_new_proofs() const {
    const Isolation& claim = *stored_.isolation;
    CheckOptions meaning = meaning_of(stored_, options_);
    meaning.consistency = claim.asked;
    const auto accesses = weak::Accesses::of(history_, stored_.model, meaning).value();
    const auto is_conditional = [](const auto& access) { return access.reads != none && access.writes != none; };
    const bool may_trust_cas =
        claim.asked == "regular" && is_valid() && std::ranges::any_of(accesses.all, is_conditional);
    if (!may_trust_cas &&
        weak::verify(accesses.with_sessions_cut(), claim, stored_.kind, options_).outcome != confirmed)
      return std::nullopt;
    Certificate upgraded = stored_;
    upgraded.isolation = {claim.asked,
                          weak::decide(accesses, claim.asked, weak::full_effort, [this] { return is_stopped(); })};
    const auto result = verify_(history_, upgraded);
    return has_outcome(result, confirmed) ? Upgraded(result) : std::nullopt;
  }

  // Version 0.6 counted the changes in the core of a register that is too large to search, and stored no prices.
  [[nodiscard]] Upgraded with_prices() const {
    const auto plain = with_plain_answers(history_, stored_.returns);
    const History& history = plain ? *plain : history_;
    const JudgedModel model = judged_model(stored_, history).value();
    if (model.kind != Register::name && model.kind != CasRegister::name && model.kind != Kv::name) return std::nullopt;
    const Duties duties(history, stored_, model.functions);
    Certificate upgraded = stored_;
    for (KeyProof& proof : upgraded.keys) {
      if (proof.kind == VerdictKind::invalid && proof.order.empty() && proof.prices.empty())
        proof.prices = prices_for(proof, duties, model);
    }
    if (upgraded == stored_) return std::nullopt;
    const auto result = verify_(history_, upgraded);
    return has_outcome(result, confirmed) ? Upgraded(result) : std::nullopt;
  }

  [[nodiscard]] decltype(KeyProof::prices) prices_for(const KeyProof& proof, const Duties& duties,
                                                      const JudgedModel& model) const {
    Items items;
    for (const OperationIndex o : proof.core) {
      const Duty duty = duties.of(o);
      items.push_back({.operation = o, .invoked = duty.invoked, .completed = duty.returned, .call = duty.call});
    }
    for (const OperationIndex o : proof.context) {
      const Duty duty = duties.of(o);
      const Call open{.f = duty.call.f, .input = duty.call.input, .output = {}, .result_known = false};
      items.push_back({.operation = o, .invoked = duty.invoked, .call = open});
    }
    std::ranges::sort(items, {}, &Item::invoked);
    const bool is_store = model.kind == Kv::name;
    if (is_store && !kv_is_register(items)) return {};
    const RegisterProblem problem = compile(items, model.initial, {}, is_store ? EmptyText::nil : EmptyText::value);
    std::uint64_t polls = 0;
    const Budget budget{.stop = [&] { return ++polls > options_.max_steps / 100 || is_stopped(); }};
    registers::Meter meter(budget, [&problem] { return problem.bytes(); });
    // The core has to be refuted from its beginning.
    auto refutation = registers::find_refutation(problem, /*stuck_at=*/0, meter);
    decltype(KeyProof::prices) prices;
    for (const RegisterOperation& op : problem.operations) {
      if (refutation && op.open() && op.kind != RegisterKind::nothing)
        prices.emplace_back(op.operation, refutation->prices[registers::OpenClass::of(op)]);
    }
    return prices;
  }

  // An order may ignore what add, remove and delete answered, as earlier versions did. A core holds anyway.
  [[nodiscard]] Upgraded with_answers() const {
    const bool is_set = stored_.model == Set::name;
    if (!std::ranges::contains(history_.functions(), "delete") && !(is_set && has_set_answers(history_)))
      return std::nullopt;
    History unanswered;
    for (EventIndex i = 0; i < history_.size(); ++i) {
      Event event = history_.event(i);
      const bool is_answer = event.type == EventType::ok && event.process >= 0;
      const bool changes_set = is_answer && is_set && (event.f == "add" || event.f == "remove");
      if (changes_set && !set_answer(history_, history_.operation_of(i)).is_null()) event.value = {};
      if (is_answer && event.f == "delete") event.value = {};
      FL_ASSERT(unanswered.append(std::move(event)).ok());
    }
    const auto result = verify_(unanswered, stored_);
    if (!has_outcome(result, confirmed)) return std::nullopt;
    return is_valid() ? with_new_orders() : result;
  }

  // The orders of a kv store may also put a call after an expiry that it cannot have seen, or take "" for a missing key.
  // A core needs no order, and a valid verdict gets new ones.
  [[nodiscard]] Upgraded with_new_orders() const {
    Certificate upgraded = stored_;
    for (KeyProof& proof : upgraded.keys) proof.order.clear();
    std::erase_if(upgraded.keys, [](const KeyProof& proof) { return proof.kind != VerdictKind::invalid; });
    if (!is_valid()) return verify_(history_, upgraded);
    CheckOptions meaning = meaning_of(stored_, options_);
    meaning.certify = true;
    const auto renewed = check(history_, stored_.model, meaning);
    if (!renewed || renewed.value().kind != VerdictKind::valid) return std::nullopt;
    upgraded.keys = make_certificate(history_, renewed.value(), meaning).keys;
    return verify_(history_, upgraded);
  }

  const History& history_;
  const Certificate& stored_;
  const VerifyOptions& options_;
  const VerifyClaim& verify_;
};

}  // namespace

Result<Verification> verify_upgraded(const History& history, const Certificate& certificate,
                                     const VerifyOptions& options, const VerifyClaim& verify_claim) {
  return CertificateUpgrade(history, certificate, options, verify_claim).run();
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

}  // namespace faultline::stored
