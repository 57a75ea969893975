#include <faultline/verified.hpp>

#include <fmt/format.h>

#include <algorithm>

#include "cumulative/cumulative.hpp"
#include "custom.hpp"
#include "models/plain.hpp"
#include "parallel.hpp"
#include "proof/given_model.hpp"

namespace faultline {
namespace {

// Proofs of every key that was decided the way the whole verdict was.
std::optional<Certificate> certificate_of_verdict(const History& history, std::string_view model,
                                                  const CheckOptions& options, const Verdict& verdict) {
  if ((verdict.isolation || verdict.consistency || verdict.mvcc) && verdict.kind != VerdictKind::unknown)
    return make_certificate(history, verdict, options);
  std::vector<KeyProof> proofs;
  if (verdict.kind == VerdictKind::valid) {
    for (const KeyVerdict& key : verdict.by_key) {
      if (!key.order.empty()) proofs.push_back({.key = key.key, .kind = VerdictKind::valid, .order = key.order});
    }
  } else if (verdict.kind == VerdictKind::invalid) {
    for (const Anomaly& anomaly : verdict.anomalies) proofs.push_back(proof_of(anomaly));
    if (proofs.empty()) return std::nullopt;
  } else {
    return std::nullopt;
  }
  return make_certificate(history, model, options, verdict.kind, std::move(proofs));
}

Result<Verification> verify_by_its_model(const History& history, const Verdict& verdict, const CheckOptions& options,
                                         const GivenModel* given, const VerifyOptions& limits) {
  if (given != nullptr) return verify_with(*given, history, verdict, options, limits);
  return verify(history, verdict, options, limits);
}

Result<void> confirm_verdict(const History& history, const CheckOptions& options, const GivenModel* given,
                             VerifiedVerdict& checked) {
  Verdict& verdict = checked.verdict;
  if (verdict.kind == VerdictKind::unknown) return {};
  constexpr std::uint64_t most_steps = 1'000'000;  // to confirm that a core has no legal order
  constexpr std::uint64_t bytes_per_step = 512;    // what the search for an order of a core holds
  const std::uint64_t steps = std::min<std::uint64_t>(most_steps, options.memory_limit / bytes_per_step);
  const auto stop = [&] {
    return (options.cancelled && options.cancelled()) || (options.elapsed && options.elapsed() >= options.time_limit);
  };
  const VerifyOptions limits{.max_steps = steps, .stop = stop};
  const auto verification = verify_by_its_model(history, verdict, options, given, limits);
  if (!verification) return verification.error();
  const std::string& reason = verification.value().reason;
  switch (verification.value().outcome) {
    case Verification::Outcome::confirmed: checked.certificate_verified = true; return {};
    case Verification::Outcome::rejected:
      return Error::environment(
          fmt::format("the verdict '{}' is withdrawn, because its certificate failed verification: {}",
                      to_string(verdict.kind), reason),
          verdict.model == program_model || verdict.custom_model
              ? "a model must give equal answers to equal calls; if yours does, keep the history and report this bug"
              : "this is a bug in the checker; keep the history and report it");
    case Verification::Outcome::not_confirmed: break;
  }
  if (verdict.kind == VerdictKind::valid) {
    verdict.kind = VerdictKind::unknown;
    verdict.reason = fmt::format("A legal order was found, but {}.", reason);
    return {};
  }
  const std::string remark =
      fmt::format("the violation was found by one search and not confirmed by a second: {}", reason);
  verdict.ignored.push_back(remark);
  checked.warnings.push_back(remark);
  return {};
}

// `given` is the model that verifies if neither its name nor the verdict can make it, or null.
Result<VerifiedVerdict> check_then_verify(const History& history, std::string_view model,
                                          const std::function<Result<Verdict>(const CheckOptions&)>& search,
                                          const GivenModel* given, CheckOptions options, bool wants_certificate,
                                          const std::function<void(const Verdict&)>& before_verifying = {}) {
  options = with_clock(std::move(options));
  options.certify = options.explain = true;  // without an order or a core there is nothing to verify
  auto verdict = search(options);
  if (!verdict) return verdict.error();
  VerifiedVerdict checked{.verdict = std::move(verdict).value()};
  for (const std::string& part : checked.verdict.unchecked) checked.warnings.push_back("not checked: " + part);
  if (before_verifying && checked.verdict.kind != VerdictKind::unknown) before_verifying(checked.verdict);
  if (auto confirmed = confirm_verdict(history, options, given, checked); !confirmed) return confirmed.error();
  if (wants_certificate) {
    checked.certificate = certificate_of_verdict(history, model, options, checked.verdict);
  } else {
    for (KeyVerdict& key : checked.verdict.by_key) key.order = {};
  }
  return checked;
}

}  // namespace

Result<VerifiedVerdict> check_and_verify(const History& history, std::string_view model, CheckOptions options,
                                         bool wants_certificate) {
  const auto search = [&](const CheckOptions& given) { return check(history, model, given); };
  return check_then_verify(history, model, search, nullptr, std::move(options), wants_certificate);
}

Result<VerifiedVerdict> check_and_verify(const History& history, const AnyModel& model, CheckOptions options,
                                         bool wants_certificate) {
  if (const auto* plain_model = std::get_if<PlainModel>(&model))
    return check_and_verify_with({.model = *plain_model}, history, std::move(options), wants_certificate, {});
  return check_and_verify(history, kind_of(model), options_of(model, std::move(options)), wants_certificate);
}

Result<VerifiedVerdict> check_and_verify(const History& history, const CustomModel& model, CheckOptions options,
                                         bool wants_certificate) {
  const auto search = [&](const CheckOptions& given) { return check(history, model, given); };
  return check_then_verify(history, model.name, search, nullptr, std::move(options), wants_certificate);
}

Result<VerifiedVerdict> check_and_verify_with(const GivenModel& model, const History& history, CheckOptions options,
                                              bool wants_certificate,
                                              const std::function<void(const Verdict&)>& before_verifying) {
  const auto search = [&](const CheckOptions& given) { return check_with(model, history, given); };
  return check_then_verify(history, model.model.name, search, &model, std::move(options), wants_certificate,
                           before_verifying);
}

}  // namespace faultline
