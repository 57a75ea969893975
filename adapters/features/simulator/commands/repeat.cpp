#include "repeat.hpp"

#include <fmt/format.h>

#include "adapters/cli/judge.hpp"
#include "adapters/platform/spelling.hpp"

namespace faultline::cli {
namespace {

using sim::SimResult;
using sim::SimRun;

// The last lines of the run's own report; its pages are written only where they lie already.
int tell(const SimResult& result, const ScenarioFile& expected, const std::string& source,
         const std::vector<std::string>& how, Console& console) {
  if (result.failure) return fail(*result.failure, console);
  const bool same = !expected.hash || *expected.hash == result.hash;
  const std::string signature = result.signature();
  ReportInput input = simulated_input(result);
  input.run->directory = source;
  input.run->repeat = {"replay", whole_path(source), how};
  if (!same) {
    input.ending = Ending::harness_failure;
    input.failure = fmt::format(
        "the run differs from the recorded one: hash {:016x}, expected {:016x}; the cause is another build of "
        "faultline, or a bug in the simulator",
        result.hash, *expected.hash);
  }
  describe_tool(input);
  if (console.json()) {
    console.result(render_verdict_json(input) + "\n");
    return same ? exit_code_of(result) : 3;
  }
  if (!same) console.error(input.failure);
  std::string text;
  for (const std::string& line : input.story) text += line + "\n";
  text += same ? fmt::format("{}hash {:016x}, {} events{}\n", expected.hash ? "repeated exactly: " : "", result.hash,
                             result.steps,
                             expected.signature && *expected.signature != signature
                                 ? fmt::format("; expected {}, found {}",
                                               expected.signature->empty() ? "no failure" : *expected.signature,
                                               signature.empty() ? "no failure" : signature)
                                 : "")
               : "";
  const std::string report = render_terminal(input, console.style());
  // The report of a replay is the run's own, where there is one.
  std::error_code ignored;
  const bool has_page = how.empty() && std::filesystem::exists(std::filesystem::path(source) / "report.html", ignored);
  for (std::size_t at = 0; at < report.size();) {
    const std::size_t end = std::min(report.find('\n', at), report.size() - 1) + 1;
    const std::string line = report.substr(at, end - at);
    if (has_page || line.find("report:") == std::string::npos) text += line;
    at = end;
  }
  console.result(text);
  return same ? exit_code_of(result) : 3;
}

}  // namespace

Result<Recorded> open_recorded(const std::string& argument) {
  Recorded recorded;
  std::error_code ignored;
  if (!std::filesystem::is_directory(argument, ignored)) {
    auto scenario = read_scenario(argument);
    if (!scenario) return scenario.error();
    recorded.scenario = std::move(scenario).value();
    return recorded;
  }
  auto directory = RunDirectory::open(argument);
  if (!directory) return directory.error();
  recorded.directory = directory.value();
  if (is_simulated(directory.value())) {
    auto scenario = read_scenario(directory.value().file("simulation.json"));
    if (!scenario) return scenario.error();
    recorded.scenario = std::move(scenario).value();
    return recorded;
  }
  auto asked = Request::from_file(directory.value().file("run.toml").string());
  if (!asked) return asked.error();
  recorded.live = std::move(asked).value();
  return recorded;
}

int simulate(SimRun run, const ScenarioFile& expected, const std::string& source, const std::vector<std::string>& how,
             Console& console) {
  console.note(fmt::format("seed {}  {}", run.seed, source));
  console.phase("sim");
  run.trace = run.explain = true;
  return tell(run_simulation(run), expected, source, how, console);
}

int report_simulation(const RunDirectory& directory, Console& console) {
  const auto scenario = read_scenario(directory.file("simulation.json"));
  if (!scenario) return fail(scenario.error(), console);
  sim::SimRun run = scenario.value().run;
  run.trace = run.explain = true;
  sim::SimResult result = run_simulation(run);
  if (scenario.value().hash && *scenario.value().hash != result.hash) {
    console.note("this build does not repeat the run, so its report is made from the stored history");
    const auto stored = report_from_files(directory, result, console);
    if (!stored) return fail(stored.error(), console);
    print_result(stored.value(), console);
    return exit_code(stored.value());
  }
  ReportInput input = report_input_of(result, directory);
  write_simulation(directory, result, input, console);
  print_result(input, console);
  const int code = exit_code_of(result);
  return code == 0 ? exit_code(input) : code;
}

}  // namespace faultline::cli
