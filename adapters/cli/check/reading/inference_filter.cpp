#include "inference_filter.hpp"

#include <functional>
#include <memory>
#include <optional>

#include "adapters/run/model_program/process.hpp"
#include "check/initial_by_key.hpp"

namespace faultline::cli {
namespace {

bool suits_model(Inference inference, const std::string& model, const std::string& level) {
  if (inference == Inference::register_invocations) {
    const bool ignores_time = level == "sequential" || level == "causal" || level == "session";
    return ignores_time && (model == "auto" || is_register_model(model));
  }
  if (inference == Inference::versions) return model == "auto" || model == "register" || model == "cas-register";
  if (inference == Inference::invocations) return model == "auto" || model == transactions_model;
  if (inference == Inference::keys_in_values) return model != "multi-register" && model != mvcc_model;
  return true;
}

// A program gets the history as it was recorded, except where its declaration shows that it could not use that.
// `program` starts it, so it is called only where the declaration matters.
bool suits_program(Inference inference, const std::function<const ProgramAbilities&()>& program) {
  if (inference == Inference::etcd_details) return true;
  if (inference == Inference::keys) return program().is_keyed;
  if (inference == Inference::drains) return program().has_operations && !program().has_drain;
  // A step is not given the other fields of an event.
  return inference == Inference::misplaced_field && program().has_step;
}

}  // namespace

InferenceFilter inferences_for(const std::string& model, const std::string& level, const std::string& program,
                               Duration time_limit) {
  if (program.empty()) return [model, level](Inference inference) { return suits_model(inference, model, level); };
  return [program, time_limit, known = std::make_shared<std::optional<ProgramAbilities>>()](Inference inference) {
    return suits_program(inference, [&]() -> const ProgramAbilities& {
      if (!*known) {
        // A program that does not start is reported by the check.
        const auto asked = model::abilities(program, time_limit);
        *known = asked ? asked.value() : ProgramAbilities();
      }
      return **known;
    });
  };
}

}  // namespace faultline::cli
