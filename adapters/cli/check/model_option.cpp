#include "model_option.hpp"

#include <faultline/workload.hpp>

#include <fmt/format.h>

#include "adapters/run/model_program/command.hpp"
#include "adapters/run/model_program/process.hpp"
#include "checker/cumulative/cumulative.hpp"

namespace faultline::cli {

Request settings_of_model(Request given) {
  const bool names_built_in = given.model.is_given() ? given.model() != program_model : given.consistency.is_given();
  if (!names_built_in || !given.model_program.is_given()) return given;
  const auto abilities = model::abilities(given.model_program(), given.time_limit.maybe().value_or(Duration::max()));
  // check_model_options() refuses a second model. A program that does not start is reported with its properties.
  if (!abilities || !abilities.value().has_step) given.model_program.unset();
  return given;
}

Result<void> check_model_options(const Request& asked) {
  const bool is_named = asked.model() == program_model;
  if (!asked.model_program.is_given()) {
    if (!is_named) return {};
    return Error::bad_input("--model program requires --model-program",
                            R"(give its command, as in --model-program "python3 model.py")");
  }
  for (const Option& option :
       OptionList{asked.model, asked.consistency, asked.initial, asked.returns, asked.capacity, asked.least_first}) {
    if (option.is_asked_for() && !(option.name() == "model" && is_named)) {
      return Error::bad_input(
          fmt::format("--{} cannot be used with --model-program", option.name()),
          "remove it: the program alone defines the model, unless it has no `state` and --model names one");
    }
  }
  const auto words = model::words_of(asked.model_program());
  return words ? Result<void>() : words.error();
}

Request with_model_of_run(Request given, const Request& run) {
  if (!given.consistency.is_given() && !given.model.is_given() && run.consistency.is_given())
    given.consistency.set(run.consistency());
  if (given.model.is_given() || given.model_program.is_given()) return given;
  if (run.model_program.is_given()) given.model_program.set(model_command(run));
  const std::string_view usual = find_workload(run.workload()).value().model;
  given.model.set(run.model.is_given() ? run.model() : std::string(usual));
  return given;
}

}  // namespace faultline::cli
