// The verifier: certificate.hpp says what is checked and why that is enough; duties.hpp and bystanders.hpp are its own
// reading of the history and of relaxation. A valid certificate costs one pass over the history, an invalid one a
// bounded search per invalid key.
#include <faultline/certificate.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <unordered_set>

#include "bystanders.hpp"
#include "checker/consistency.hpp"
#include "counting/priced_sweep.hpp"
#include "cumulative/cumulative.hpp"
#include "custom.hpp"
#include "digest.hpp"
#include "duties.hpp"
#include "given_model.hpp"
#include "judged_model.hpp"
#include "models/delete_answers.hpp"
#include "models/set_answers.hpp"
#include "models/words.hpp"
#include "mvcc/verifier/verify.hpp"
#include "old_certificates.hpp"
#include "txn/verifier/verify.hpp"
#include "weak/updates.hpp"
#include "weak/weak.hpp"

namespace faultline {

std::string_view to_string(Verification::Outcome outcome) {
  switch (outcome) {
    case Verification::Outcome::confirmed: return "confirmed";
    case Verification::Outcome::rejected: return "rejected";
    case Verification::Outcome::not_confirmed: return "not confirmed";
  }
  FL_ASSERT(false && "unknown outcome");
}

namespace {

// Why a certificate is refused; none: this part of it holds.
using Objection = std::optional<std::string>;

std::string shown(const Value& value) { return clip(value.to_string(), 200); }

std::string numbered(const Duties& duties, OperationIndex operation) {
  return fmt::format("operation {}, the {}", operation, duties.name(operation));
}

constexpr OperationIndex polls_every = 4096;

class Verifier {
 public:
  Verifier(const History& history, const Certificate& certificate, const VerifyOptions& options,
           const JudgedModel& model)
      : history_(history),
        certificate_(certificate),
        options_(options),
        model_(model),
        duties_(history, certificate, model.functions),
        seen_(history.operation_count(), false) {}

  Verification run() {
    result_.kind = certificate_.kind;
    if (auto objection = duties_.objection()) return refused(*objection);
    if (auto objection = misplaced_keys()) return refused(*objection);
    for (const KeyProof& proof : certificate_.keys) {
      Objection objection;
      if (proof.kind == VerdictKind::valid) objection = judge_valid(proof.key, proof.order);
      if (proof.kind == VerdictKind::invalid) objection = judge_invalid(proof);
      if (stopped_) return unfinished();
      if (objection) return refused(fmt::format("key {}: {}", shown(proof.key), *objection));
    }
    return certificate_.kind == VerdictKind::valid ? conclude_valid() : conclude_invalid();
  }

  // The certificate names no keys: these are they. REQUIRES: all are valid.
  Verification run(std::span<const KeyVerdict> keys) {
    result_.kind = certificate_.kind;
    if (auto objection = duties_.objection()) return refused(*objection);
    for (const KeyVerdict& key : keys) {
      if (key.order.empty()) continue;  // nothing had to be placed, or it will be missed
      const Objection objection = judge_valid(key.key, key.order);
      if (stopped_) return unfinished();
      if (objection) return refused(fmt::format("key {}: {}", shown(key.key), *objection));
    }
    return conclude_valid();
  }

 private:
  Verification refused(std::string reason) {
    result_.outcome = Verification::Outcome::rejected;
    result_.reason = std::move(reason);
    return result_;
  }

  Verification unfinished() {
    result_.outcome = Verification::Outcome::not_confirmed;
    result_.reason = "there was no time to verify it";
    return result_;
  }
  bool stop() { return stopped_ = stopped_ || (options_.stop && options_.stop()); }

  Objection misplaced_keys() const {
    std::unordered_set<Value> keys_seen;  // never iterated
    for (const KeyProof& proof : certificate_.keys) {
      if (!keys_seen.insert(proof.key).second) return fmt::format("key {} is listed twice", shown(proof.key));
      if (certificate_.kind == VerdictKind::valid && proof.kind != VerdictKind::valid) {
        return fmt::format("the verdict is valid, but key {} is {}", shown(proof.key), to_string(proof.kind));
      }
    }
    return std::nullopt;
  }

  Objection out_of_range(OperationIndex operation) const {
    if (operation < history_.operation_count()) return std::nullopt;
    return fmt::format("operation {} is out of range: the history has {}", operation, history_.operation_count());
  }

  // The operation is of this key, means something, and is named for the first time.
  // REQUIRES: it exists.
  Objection admit(const Value& named, OperationIndex operation, const Duty& duty) {
    if (const std::uint32_t id = history_.operation_key_id(operation); id != key_id_) {
      const Value& key = history_.keys()[id];
      if (key != named) return fmt::format("{} belongs to key {}", numbered(duties_, operation), shown(key));
      if (orders_.empty()) orders_.resize(history_.keys().size(), false);
      if (orders_[id]) return "it is listed twice";
      orders_[id] = true;
      key_id_ = id;
    }
    if (duty.obligation == Obligation::nothing) {
      return fmt::format("{} failed: it certainly had no effect", numbered(duties_, operation));
    }
    if (seen_[operation]) return fmt::format("{} is named twice", numbered(duties_, operation));
    seen_[operation] = true;
    return std::nullopt;
  }

  // One step of an order: real time, then the model. `latest`: the operation invoked last among those before.
  Objection advance(const Replay& object, OperationIndex& latest, OperationIndex operation, const Duty& duty) const {
    if (latest != none && duty.returned != none && duty.returned < history_.invoked(latest)) {
      return fmt::format("{} had returned before the {} was invoked, but comes after it in the order",
                         numbered(duties_, operation), duties_.name(latest));
    }
    if (latest == none || duty.invoked > history_.invoked(latest)) latest = operation;
    if (const auto refusal = object(duty.call)) return fmt::format("{} {}", numbered(duties_, operation), *refusal);
    return std::nullopt;
  }

  Objection judge_valid(const Value& key, std::span<const OperationIndex> order) {
    key_id_ = none;
    ++replayed_keys_;
    const Replay object = model_.begin();
    OperationIndex latest = none;
    for (const OperationIndex operation : order) {
      if (++replayed_ % polls_every == 0 && stop()) return std::nullopt;
      if (auto objection = out_of_range(operation)) return objection;
      const Duty duty = duties_.of(operation);
      if (auto objection = admit(key, operation, duty)) return objection;
      if (auto objection = advance(object, latest, operation, duty)) return objection;
    }
    if (order.empty()) return "the order is empty";
    return std::nullopt;
  }

  Verification conclude_valid() {
    std::size_t placed = 0;
    for (OperationIndex o = 0; o < history_.operation_count(); ++o) {
      if (o % polls_every == 0 && stop()) return unfinished();
      if (seen_[o]) {
        ++placed;
      } else if (duties_.of(o).obligation == Obligation::must) {
        return refused(fmt::format("{} (key {}) is missing from the orders", numbered(duties_, o),
                                   shown(history_.key(history_.invoked(o)))));
      }
    }
    if (history_.empty()) return refused("nothing was ordered: an empty history is not valid");
    result_.outcome = Verification::Outcome::confirmed;
    result_.reason = fmt::format("a legal order of {} operations on {} key{} was replayed", placed, replayed_keys_,
                                 replayed_keys_ == 1 ? "" : "s");
    return result_;
  }

  Verification conclude_invalid() {
    if (confirmed_cores_ > 0) {
      result_.outcome = Verification::Outcome::confirmed;
      result_.reason =
          counted_ ? "the core is too large to search, but counting its operations shows that no order explains it"
          : confirmed_cores_ == 1
              ? "the core was searched exhaustively: it has no legal order"
              : fmt::format("{} cores were searched exhaustively: none has a legal order", confirmed_cores_);
    } else if (exhausted_cores_ > 0) {
      result_.outcome = Verification::Outcome::not_confirmed;
      result_.reason =
          too_large_ ? fmt::format("the core has more than {} operations: too many to search", max_brute_force_items)
                     : fmt::format("the core was not confirmed within {} steps", options_.max_steps);
    } else {
      return refused("the verdict is invalid, but no key is");
    }
    return result_;
  }

  // --- invalid
  // ---------------------------------------------------------------------------------------------------------------

  Objection judge_invalid(const KeyProof& proof) {
    if (proof.core.empty()) return "the core is empty";
    key_id_ = none;
    std::vector<OperationIndex> core = proof.core;
    std::sort(core.begin(), core.end());
    for (const OperationIndex operation : core) {
      if (auto objection = out_of_range(operation)) return objection;
      const Duty duty = duties_.of(operation);
      if (auto objection = admit(proof.key, operation, duty)) return objection;
      if (duty.obligation != Obligation::must) {
        return fmt::format("{} is in the core, but may never have happened", numbered(duties_, operation));
      }
    }
    for (const OperationIndex operation : proof.context) {
      if (auto objection = out_of_range(operation)) return objection;
      if (auto objection = admit(proof.key, operation, duties_.of(operation))) return objection;
    }
    if (proof.since != none) {
      if (auto objection = judge_since(proof, core)) return objection;
    }
    if (auto objection = admit_elements(proof)) return objection;
    if (auto objection = judge_context(proof, core)) return objection;
    return search(proof, core);
  }

  // The elements to which a set's proof is restricted include the initial ones, and those of core and context.
  Objection admit_elements(const KeyProof& proof) {
    elements_.reset();
    if (!proof.elements) return std::nullopt;
    if (model_.kind != Set::name) return "only the core of a set can be restricted to some elements";
    elements_.emplace(proof.elements->begin(), proof.elements->end());
    for (const Value& element :
         model_.initial.is_null() ? std::span<const Value>() : models::elements_of(model_.initial)) {
      if (!elements_->contains(element)) return fmt::format("the initial element {} is not listed", shown(element));
    }
    for (const auto* operations : {&proof.core, &proof.context}) {
      for (const OperationIndex operation : *operations) {
        if (is_about_other_element(duties_.of(operation).call))
          return fmt::format("{} is about an element that is not listed", numbered(duties_, operation));
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] bool is_about_other_element(const Call& call) const {
    return elements_ && call.f != "read" && !elements_->contains(call.input);
  }

  // A kept operation, with its result as far as the proof is about it.
  [[nodiscard]] Call kept_call(OperationIndex operation) const {
    Call call = duties_.of(operation).call;
    if (!elements_ || call.f != "read" || !call.result_known) return call;
    std::vector<Value> listed;
    for (const Value& element : models::elements_of(call.output)) {
      if (elements_->contains(element)) listed.push_back(element);
    }
    call.output = Value::list(std::move(listed));
    return call;
  }

  // `since` leaves the same state behind whatever was before it, and is legal at the beginning; what else is kept comes
  // after it in real time, or can be put in front of it.
  Objection judge_since(const KeyProof& proof, const std::vector<OperationIndex>& core) const {
    if (model_.kind.empty()) return "a core of this object cannot begin later than the history";
    // Their writes settle nothing.
    const bool guarded = certificate_.model == "fenced-mutex" || certificate_.model == "fencing";
    const auto blind = [&](const Duty& duty) {
      return !guarded && (duty.call.f == "write" || duty.call.f == "put") && !has_deleted_value(duty.call);
    };
    if (!std::binary_search(core.begin(), core.end(), proof.since)) {
      return fmt::format("operation {}, at which the core begins, is not in the core", proof.since);
    }
    const Duty begin = duties_.of(proof.since);
    const bool removes = begin.call.f == "dequeue" || begin.call.f == "pop";
    const bool settles = blind(begin) || begin.call.f == "acquire" || (removes && begin.call.output.is_null());
    if (!settles || model_.begin()(begin.call)) {
      return fmt::format("{} does not settle the state: the core cannot begin there", numbered(duties_, proof.since));
    }
    for (const OperationIndex operation : core) {
      const Duty duty = duties_.of(operation);
      if (operation != proof.since && duty.invoked < begin.returned && !blind(duty)) {
        return fmt::format("{} did not begin after operation {} had returned: the core cannot begin there",
                           numbered(duties_, operation), proof.since);
      }
    }
    return std::nullopt;
  }

  // Every operation outside the core that may have happened and could make a difference must be in the context.
  Objection judge_context(const KeyProof& proof, const std::vector<OperationIndex>& core) const {
    std::vector<Call> kept;
    EventIndex last_return = 0;
    for (const OperationIndex operation : core) {
      kept.push_back(kept_call(operation));
      last_return = std::max(last_return, duties_.of(operation).returned);
    }
    const EventIndex begin = proof.since == none ? 0 : history_.invoked(proof.since);
    const std::uint32_t key = duties_.key_id(core.front());
    // The call without its result, if the operation is a relaxed change.
    const auto relaxed = [&](OperationIndex o) -> std::optional<Call> {
      if (duties_.key_id(o) != key || std::binary_search(core.begin(), core.end(), o)) return std::nullopt;
      Duty duty = duties_.of(o);
      if (duty.obligation == Obligation::nothing || duty.returned < begin || duty.call.failed) return std::nullopt;
      Call call = without_result(std::move(duty.call));
      if (model_.observer(call) || is_about_other_element(call)) return std::nullopt;
      return call;
    };
    const auto is_in_time = [&](OperationIndex o) {
      return o < history_.operation_count() && history_.invoked(o) < last_return;
    };
    // A long key has millions of writes or elements, and Bystanders looks only at which types of values they have.
    std::vector<Call> calls;
    std::set<std::pair<std::string_view, Value::Kind>> written;
    std::vector<bool> is_relaxed;
    for (OperationIndex o = 0; is_in_time(o); ++o) {
      std::optional<Call> call = relaxed(o);
      is_relaxed.push_back(call.has_value());
      if (!call) continue;
      const bool is_plain =
          std::ranges::count(std::array{"write", "put", "enqueue", "dequeue", "push", "pop"}, call->f) > 0;
      if (!is_plain || written.emplace(call->f, call->input.kind()).second) calls.push_back(std::move(*call));
    }
    const Bystanders bystanders(model_.kind, certificate_.initial, kept, calls);
    const std::set<OperationIndex> context(proof.context.begin(), proof.context.end());
    std::map<std::pair<std::string_view, Value>, std::size_t> used;
    for (OperationIndex o = 0; o < is_relaxed.size(); ++o) {
      if (!is_relaxed[o]) continue;
      const Call recorded = duties_.of(o).call, call = without_result(recorded);
      // In the context it may take anything, and so stands for another removal.
      if (bystanders.took_other_element(recorded) && !context.contains(o)) continue;
      const std::size_t uses = bystanders.uses(call);
      if (uses == 0 || used[bystanders.kind(call)]++ >= uses || context.contains(o)) continue;
      return fmt::format("{} may have happened and could make a difference, but is not in the context",
                         numbered(duties_, o));
    }
    return std::nullopt;
  }

  Objection search(const KeyProof& proof, const std::vector<OperationIndex>& core) {
    Items items;
    for (const OperationIndex operation : core) {
      const Duty duty = duties_.of(operation);
      items.push_back(
          {.operation = operation, .invoked = duty.invoked, .completed = duty.returned, .call = kept_call(operation)});
    }
    for (const OperationIndex operation : proof.context) {
      const Duty duty = duties_.of(operation);
      items.push_back(
          {.operation = operation, .invoked = duty.invoked, .completed = none, .call = without_result(duty.call)});
    }
    std::sort(items.begin(), items.end(), [](const Item& a, const Item& b) { return a.invoked < b.invoked; });
    if (auto objection = judge_prefix(proof, items)) return objection;
    if (!proof.prices.empty()) return search_with_prices(proof, items);
    constexpr std::uint64_t few_steps = 10'000;
    const bool evident = proof.order.empty() && model_.proves_itself(items);
    const std::uint64_t max_steps = evident ? std::min(few_steps, options_.max_steps) : options_.max_steps;
    const BruteForceResult found = model_.search(items, max_steps, options_.stop);
    result_.steps += found.steps;
    if (found.kind == VerdictKind::unknown && evident) {
      ++confirmed_cores_;
      counted_ = true;
      return std::nullopt;
    }
    if (found.kind == VerdictKind::unknown) ++exhausted_cores_;
    too_large_ = too_large_ || (items.size() > max_brute_force_items && !is_cumulative(certificate_.model));
    if (found.kind == VerdictKind::valid) {
      std::string order;
      for (const std::uint32_t i : found.order)
        order += fmt::format("{}{}", order.empty() ? "" : ", ", items[i].operation);
      return fmt::format("the core admits a legal order: {}", order);
    }
    if (found.kind != VerdictKind::invalid) return std::nullopt;
    ++confirmed_cores_;
    if (proof.order.empty() || found.order.empty()) return std::nullopt;  // There are no two prefixes to compare.
    const auto completed = [&](OperationIndex o) { return std::binary_search(core.begin(), core.end(), o); };
    const auto claimed = std::count_if(proof.order.begin(), proof.order.end(), completed);
    const auto longest = std::count_if(found.order.begin(), found.order.end(),
                                       [&](std::uint32_t i) { return completed(items[i].operation); });
    // The claimed prefix has been replayed. It may be longer, since a sweep counts only those that reach its end.
    if (claimed >= longest) return std::nullopt;
    return fmt::format("the longest legal prefix places {} operations of the core, not {}", longest, claimed);
  }

  Objection search_with_prices(const KeyProof& proof, const Items& items) {
    if (!proof.order.empty()) return "a core with prices claims no longest prefix";
    std::vector<PricedCall> prices;
    for (const auto& [operation, price] : proof.prices) {
      const auto item = std::ranges::lower_bound(items, operation, {}, &Item::operation);
      if (item == items.end() || item->operation != operation || item->completed != none)
        return fmt::format("operation {} has a price, but is not in the context", operation);
      prices.push_back({.call = item->call, .price = price});
    }
    const auto found = sweep_with_prices(items, model_.kind, model_.initial, prices, options_.max_steps, options_.stop);
    if (!found) return "only the core of a register can have prices";
    result_.steps += found->steps;
    if (found->kind == VerdictKind::valid) return "an order of the core stays within the price of its context";
    ++(found->kind == VerdictKind::invalid ? confirmed_cores_ : exhausted_cores_);
    return std::nullopt;
  }

  // The prefix names operations of core and context, each once, in a legal order.
  Objection judge_prefix(const KeyProof& proof, const Items& items) const {
    const Replay object = model_.begin();
    OperationIndex latest = none;
    std::set<OperationIndex> placed;
    for (const OperationIndex operation : proof.order) {
      const auto it = std::ranges::lower_bound(items, operation, {}, &Item::operation);
      if (it == items.end() || it->operation != operation)
        return fmt::format("operation {} of the prefix is neither in the core nor in the context", operation);
      if (!placed.insert(operation).second)
        return fmt::format("{} is twice in the prefix", numbered(duties_, operation));
      const Duty duty{
          .obligation = Obligation::must, .invoked = it->invoked, .returned = it->completed, .call = it->call};
      if (auto objection = advance(object, latest, operation, duty)) return objection;
    }
    for (const Item& item : items) {
      if (latest == none || placed.contains(item.operation) || item.completed >= history_.invoked(latest)) continue;
      return fmt::format("{} had returned before the {} was invoked, but is not in the prefix before it",
                         numbered(duties_, item.operation), duties_.name(latest));
    }
    return std::nullopt;
  }

  const History& history_;
  const Certificate& certificate_;
  const VerifyOptions& options_;
  const JudgedModel& model_;
  const Duties duties_;
  std::vector<bool> seen_;
  std::uint32_t key_id_ = none;              // of the proof at hand, once it is known
  std::vector<bool> orders_;                 // by key id: there was a proof of it
  std::optional<std::set<Value>> elements_;  // to which the proof at hand is restricted
  std::uint64_t replayed_ = 0;               // operations
  std::size_t replayed_keys_ = 0;
  bool stopped_ = false;
  std::size_t confirmed_cores_ = 0;
  std::size_t exhausted_cores_ = 0;
  bool too_large_ = false;
  bool counted_ = false;
  Verification result_;
};

// A certificate that was made for something else.
Objection mistaken_identity(const History& history, const Certificate& certificate) {
  const std::uint64_t events = history.size() - history.notes().size();
  if (certificate.events != events || certificate.operations != history.operation_count()) {
    return fmt::format("the certificate is about {} events and {} operations, the history has {} and {}",
                       certificate.events, certificate.operations, events, history.operation_count());
  }
  const auto is_about = [&](const History& one) { return certificate.history_digest == digest_of(one); };
  if (!is_about(history) && !(certificate.mvcc && is_about(stored::as_first_converted(history))))
    return "the certificate belongs to another history: the digests of the events differ";
  if (certificate.claim_digest != claim_digest_of(certificate)) {
    return "the verdict, the model or its options are not those the certificate was made for";
  }
  return std::nullopt;
}

// Verifies the claim's own proofs, or else these orders. `given` is the model if its name cannot make it, or null.
Result<Verification> verify_orders(const History& history, const Certificate& claim, const VerifyOptions& options,
                                   const GivenModel* given, const std::vector<KeyVerdict>* orders = nullptr) {
  if (const auto plain = given == nullptr ? with_plain_answers(history, claim.returns) : std::nullopt)
    return verify_orders(*plain, claim, options, given, orders);
  const auto model = given != nullptr ? judged_model(*given, history) : judged_model(claim, history);
  if (!model) return model.error();
  const auto run_on = [&](const History& events) {
    Verifier verifier(events, claim, options, model.value());
    return orders != nullptr ? verifier.run(*orders) : verifier.run();
  };
  if (claim.model != versioned_kv_model) return run_on(history);
  const auto versioned = with_versions_in_values(history, claim.nil_read);
  if (!versioned) return versioned.error();
  return run_on(versioned.value().history);
}

Result<Verification> verify_claim(const History& history, const Certificate& claim, const VerifyOptions& options,
                                  const GivenModel* given) {
  if (claim.mvcc && claim.model == mvcc_model) return mvcc::verifier::verify(history, *claim.mvcc, claim.kind, options);
  if (claim.isolation &&
      (has_weaker_levels(claim.model) || weak::has_updates(claim.model) || weak::has_messages(claim.model)))
    return weak::verify(history, claim.model, meaning_of(claim, options), *claim.isolation, claim.kind, options);
  if (claim.isolation && claim.model == transactions_model)
    return txn::verifier::verify(history, *claim.isolation, claim.kind, claim.initial, /*all=*/true, options);
  return verify_orders(history, claim, options, given);
}

Result<Verification> verify_certificate(const History& history, const Certificate& certificate,
                                        const VerifyOptions& options, const GivenModel* given) {
  Verification result{.kind = certificate.kind, .reason = {}};
  if (auto objection = mistaken_identity(history, certificate)) {
    result.outcome = Verification::Outcome::rejected;
    result.reason = *objection;
    return result;
  }
  if (certificate.kind == VerdictKind::unknown) {
    result.reason = "the verdict is unknown: there is nothing to verify";
    return result;
  }
  if (given != nullptr) return verify_claim(history, certificate, options, given);
  return stored::verify_upgraded(history, certificate, options, [&](const History& events, const Certificate& claim) {
    return verify_claim(events, claim, options, nullptr);
  });
}

Result<Verification> verify_verdict(const History& history, const Verdict& verdict, const CheckOptions& reached_with,
                                    const VerifyOptions& options, const GivenModel* given) {
  if (verdict.mvcc && verdict.kind != VerdictKind::unknown)
    return mvcc::verifier::verify(history, *verdict.mvcc, verdict.kind, options);
  if (verdict.consistency && verdict.kind != VerdictKind::unknown)
    return weak::verify(history, verdict.model, reached_with, *verdict.consistency, verdict.kind, options);
  if (verdict.isolation && verdict.kind != VerdictKind::unknown)
    return txn::verifier::verify(history, *verdict.isolation, verdict.kind, reached_with.initial, /*all=*/false,
                                 options);
  std::vector<KeyProof> proofs;
  if (verdict.kind == VerdictKind::invalid) {
    for (const Anomaly& anomaly : verdict.anomalies) proofs.push_back(proof_of(anomaly));
  }
  const bool claims = verdict.kind == VerdictKind::valid || !proofs.empty();
  if (!claims) {
    return Verification{.kind = verdict.kind,
                        .reason = verdict.kind == VerdictKind::unknown
                                      ? "the verdict is unknown: there is nothing to verify"
                                      : "no core was found that could be verified"};
  }
  const Certificate claim = make_claim(history, verdict.model, reached_with, verdict.kind, std::move(proofs));
  return verify_orders(history, claim, options, given, verdict.kind == VerdictKind::valid ? &verdict.by_key : nullptr);
}

}  // namespace

Result<Verification> verify(const History& history, const Certificate& certificate, const VerifyOptions& options) {
  return verify_certificate(history, certificate, options, nullptr);
}

Result<Verification> verify(const History& history, const Verdict& verdict, const CheckOptions& reached_with,
                            const VerifyOptions& options) {
  if (verdict.custom_model) return verify_custom(history, verdict, reached_with, options);
  return verify_verdict(history, verdict, reached_with, options, nullptr);
}

Result<Verification> verify_with(const GivenModel& model, const History& history, const Certificate& certificate,
                                 const VerifyOptions& options) {
  return verify_certificate(history, certificate, options, &model);
}

Result<Verification> verify_with(const GivenModel& model, const History& history, const Verdict& verdict,
                                 const CheckOptions& reached_with, const VerifyOptions& options) {
  return verify_verdict(history, verdict, reached_with, options, &model);
}

}  // namespace faultline
