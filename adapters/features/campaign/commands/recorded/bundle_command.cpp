// faultline bundle: hands a failing live run to triage::write_bundle(), and prints the result.
#include <faultline/formats.hpp>

#include "adapters/features/campaign/feature.hpp"
#include "adapters/features/campaign/triage/bundle/bundle.hpp"
#include "adapters/features/simulator/commands/simulated.hpp"

namespace faultline::cli {

int bundle_command(const Request& asked, Console& console) {
  const auto run = RunDirectory::open(asked.arguments[0]);
  if (!run) return fail(run.error(), console);
  if (is_simulated(run.value()))
    return fail(Error::bad_input("this run was simulated",
                                 "hand over its directory as it is: it has no secrets, and replays exactly"),
                console);
  const std::string out = asked.out();
  const auto bundle = triage::write_bundle(
      {.run = run.value().path(), .out = out, .finding = asked.finding(), .replaces = asked.replace()}, console);
  if (!bundle) return fail(bundle.error(), console);
  const auto& [finding, faults, steps] = bundle.value();
  const Value object = Value::map({{"schema", 1},
                                   {"directory", out},
                                   {"class", finding.detector},
                                   {"cause", finding.cause},
                                   {"sentence", finding.sentence},
                                   {"schedule", faults},
                                   {"steps", Value::list({steps.begin(), steps.end()})}});
  console.result(console.json()
                     ? to_json(object) + "\n"
                     : out + "/README.md describes what happened. Read the files before you hand them over.\n");
  return 0;
}

}  // namespace faultline::cli
