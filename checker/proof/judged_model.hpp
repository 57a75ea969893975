// JudgedModel: what the verifier asks of a model, without the type of its state; so that the verifier is compiled once, not per model.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <faultline/certificate.hpp>
#include <faultline/models.hpp>

#include "../problem.hpp"
#include "brute_force.hpp"
#include "given_model.hpp"

namespace faultline {

// An object that has just been made. It takes one call after the other, or says, as a fragment of a sentence, why it could not have answered
// so: then it is of no use any more.
using Replay = std::function<std::optional<std::string>(const Call&)>;

struct JudgedModel {
  std::string_view kind;  // see kind_of() in plain.hpp
  std::span<const FunctionSpec> functions;
  std::function<Replay()> begin;
  std::function<bool(const Call&)> observer;
  std::function<BruteForceResult(const Items&, std::uint64_t max_steps, const Stop&)> search;
  // Cores of some objects hold all that may have changed them: often too much to search, never too much to count.
  std::function<bool(const Items&)> proves_itself;
  Value initial = {};  // of a register, or of a key of a kv store
};

// The model a certificate is about, as it judges this history (plain.hpp). The error is bad_input: there is none of that name.
Result<JudgedModel> judged_model(const Certificate& certificate, const History& history);
// The same for a model that is given.
JudgedModel judged_model(const GivenModel& given, const History& history);

// The options that give a history the meaning that it had for this certificate.
CheckOptions meaning_of(const Certificate& certificate, const VerifyOptions& options);

}  // namespace faultline
