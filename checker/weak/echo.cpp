// The model `echo`: each reply holds the payload of its request.
#include <fmt/format.h>

#include <faultline/text.hpp>

#include "history/finding_classes.hpp"
#include "input_error.hpp"
#include "weak.hpp"

namespace faultline::weak {
namespace {

// Maelstrom records the whole body of the reply.
const Value& payload_in(const Value& reply) {
  if (!reply.is_map()) return reply;
  for (const auto& [key, value] : reply.as_map()) {
    if ((key.is_string() || key.is_keyword()) && key.as_text() == "echo") return value;
  }
  return reply;
}

}  // namespace

Result<Decision> decide_echo(const History& history) {
  Decision decision{VerdictKind::unknown, "Nothing was tested: no echo was answered."};
  for (OperationIndex o = 0; o < history.operation_count(); ++o) {
    const Operation echo = history.operation(o);
    if (echo.f != "echo") {
      return input_error(history, echo.invoked, "model echo does not support " + escape_controls(clip(echo.f, 40)),
                         "it supports only echo");
    }
    if (echo.input.is_null())
      return input_error(history, echo.invoked, "echo has no payload", "record it as the value of the invocation");
    if (!echo.is_ok() || decision.refutation) continue;
    const Value& payload = payload_in(echo.output);
    if (echo.output == echo.input || payload == echo.input) {
      decision = {VerdictKind::valid};
      continue;
    }
    const std::string exchange =
        fmt::format("sent {} and got {}", clip(echo.input.to_string(), 60), clip(payload.to_string(), 60));
    decision = {VerdictKind::invalid, "A reply differs from its request: " + client_did(history, o, exchange) + ".",
                Refutation{ClassName("wrong-echo"), {}, {o}}};
  }
  return decision;
}

}  // namespace faultline::weak
