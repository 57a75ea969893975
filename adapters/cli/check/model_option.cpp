#include "model_option.hpp"

#include <faultline/workload.hpp>

#include <fmt/format.h>

#include "adapters/run/model_program/command.hpp"
#include "adapters/run/model_program/process.hpp"
#include "checker/cumulative/cumulative.hpp"

namespace faultline::cli {

Settings settings_of_model(Settings given) {
  const bool names_built_in = given.given("model") ? given.text("model") != program_model : given.given("consistency");
  if (!names_built_in || !given.given("model-program")) return given;
  const auto abilities =
      model::abilities(given.text("model-program"), given.optional_duration("time-limit").value_or(Duration::max()));
  // check_model_options() refuses a second model. A program that does not start is reported with its properties.
  if (!abilities || !abilities.value().has_step) given.unset("model-program");
  return given;
}

Result<void> check_model_options(const Settings& settings) {
  const bool is_named = settings.text("model") == program_model;
  if (!settings.given("model-program")) {
    if (!is_named) return {};
    return Error::bad_input("--model program requires --model-program",
                            R"(give its command, as in --model-program "python3 model.py")");
  }
  for (const std::string_view name :
       option_names("model", "consistency", "initial", "returns", "capacity", "least-first")) {
    if (settings.asks_for(name) && !(name == "model" && is_named)) {
      return Error::bad_input(
          fmt::format("--{} cannot be used with --model-program", name),
          "remove it: the program alone defines the model, unless it has no `state` and --model names one");
    }
  }
  const auto words = model::words_of(settings.text("model-program"));
  return words ? Result<void>() : words.error();
}

Settings with_model_of_run(Settings given, const Settings& run) {
  if (!given.given("consistency") && !given.given("model") && run.given("consistency"))
    given.set("consistency", run.text("consistency"));
  if (given.given("model") || given.given("model-program")) return given;
  if (run.given("model-program")) given.set("model-program", model_command(run));
  const std::string_view usual = find_workload(run.text("workload")).value().model;
  given.set("model", run.given("model") ? run.text("model") : std::string(usual));
  return given;
}

std::filesystem::path model_directory(const Settings& run) {
  if (!run.is_described()) return {};
  std::error_code ignored;
  const std::filesystem::path description = std::filesystem::absolute(run.description_path(), ignored);
  return std::filesystem::is_directory(description, ignored) ? description : description.parent_path();
}

std::string model_command(const Settings& run) {
  return run.given("model-program") ? model::located(run.text("model-program"), model_directory(run)) : "";
}

}  // namespace faultline::cli
