// faultline hunt: turns the command line into a campaign file with [hunt], asks what the system offers, and runs the hunt.
#include "hunt_command.hpp"

#include <faultline/formats.hpp>
#include <faultline/text.hpp>

#include <fmt/format.h>

#include "adapters/cli/commands.hpp"
#include "adapters/cli/run/features.hpp"
#include "adapters/features/campaign/commands/preparation.hpp"
#include "adapters/features/campaign/commands/print.hpp"
#include "adapters/features/campaign/commands/tested_build.hpp"
#include "adapters/features/campaign/nights.hpp"
#include "adapters/features/guest/kernel.hpp"
#include "adapters/features/suite/feature.hpp"
#include "adapters/features/suite/hunt/hunt_engine.hpp"
#include "adapters/features/suite/playing/playing.hpp"
#include "adapters/features/suite/presets/episode_options.hpp"
#include "adapters/platform/toml_text.hpp"
#include "adapters/run/missing_faults.hpp"
#include "adapters/run/schedule_file.hpp"
#include "known_option.hpp"
#include "regressions.hpp"
#include "suite_offer.hpp"
#include "tested_target.hpp"

namespace faultline::cli {
namespace {

namespace fs = std::filesystem;

toml::table table_of_target(const campaign::Subject& target) {
  constexpr std::string_view parameter_prefix = "parameters.";
  toml::table table, keys, parameters;
  for (const auto& [name, text] : target.options) {
    if (name.starts_with(parameter_prefix)) {
      parameters.insert(name.substr(parameter_prefix.size()), text);
    } else {
      (name.find('.') == std::string::npos ? table : keys).insert(name, text);
    }
  }
  if (!keys.empty()) table.insert("set", std::move(keys));
  if (!parameters.empty()) table.insert("parameters", std::move(parameters));
  return table;
}

// A hunt stores this file, from which `merge` learns its plan.
// The known findings come first, so that their errors have the lines of the user's file.
Result<std::string> campaign_file_of(const Request& asked) {
  const auto target = tested_target(asked);
  if (!target) return target.error();
  const std::string& name = target.value().name;
  const auto known = known_tables(asked, name);
  if (!known) return known.error();
  const campaign::Hunt chosen = chosen_runs(asked);
  toml::table hunt{{"target", name}};
  toml::array workloads;
  for (const std::string& workload : chosen.workloads) workloads.push_back(workload);
  if (!workloads.empty()) hunt.insert("workloads", std::move(workloads));
  if (!chosen.regressions.empty()) hunt.insert("regressions", chosen.regressions);
  if (chosen.seed) hunt.insert("seed", static_cast<std::int64_t>(*chosen.seed));
  const toml::table file{{"hunt", std::move(hunt)},
                         {"targets", toml::table{{name, table_of_target(target.value())}}},
                         {"budget", toml::table{{"total", asked.budget.text()}}}};
  return known.value() + "\n" + toml_text(file);
}

std::vector<std::string> delicate_actions_of(const runner::RunConfig& config) {
  std::vector<std::string> names;
  for (const NamedAction& action : runner::possible_actions(config)) {
    if (action.is_delicate) names.push_back(action.name);
  }
  return names;
}

// Everything that can be wrong with the options or the machine is reported before anything is made. Sets Matrix::build.
Result<campaign::HuntOffer> offer_of(campaign::Matrix& matrix, const SavedFindings& regressions, Console& console) {
  const campaign::Subject& target = matrix.targets[matrix.hunt->target];
  if (target.simulated) return Error::bad_input("a hunt requires a live target", "use `faultline sim --preset hunt`");
  const campaign::RunSpec run = run_without_faults(matrix);
  const auto asked = settings_of(matrix, run);
  const auto config = asked ? resolve(asked.value(), console) : asked.error();
  if (!config) return config.error();
  const runner::SystemConfig& system = config.value().system;
  matrix.build = tested_build(matrix, {config.value()});
  campaign::HuntOffer offer{hunted_workloads(matrix, config.value()), delicate_actions_of(config.value())};
  if (system.description) offer.avoided_groups = system.description->untolerated;
  offer.sampled_values = open_parameters(target.options, system);
  offer.longest_failover = runner::longest_failover(system);
  offer.recovery_limit = system.recovery_limit;
  offer.usual_nodes = system.nodes;
  std::vector<ConfiguredRun> runs;
  for (const std::string& workload : offer.workloads) {
    campaign::RunSpec sampled{.target = run.target,
                              .options = campaign::HuntPlanner::sampled_options(matrix, workload)};
    sampled.options.insert(target.options.begin(), target.options.end());  // so that those it lacks count as unused
    const auto fine = possible(matrix, sampled, console);
    if (!fine) return fine.error();
    runs.emplace_back(sampled, fine.value().value_or(runner::RunConfig()));
  }
  runs.emplace_back(run, config.value());
  // The run with the usual faults, which is not among these, may use --clock-skew.
  if (campaign::run_with_skew(matrix, offer))
    runs.push_back({{.target = run.target, .options = {{"clock-skew", ""}}}, {}});
  if (const auto unused = option_unused_by_all(matrix, runs)) return unused->error;
  std::vector<runner::RunConfig> with_given_faults{with_named_faults(matrix, config.value())};
  for (const auto& [name, reproducer] : regressions) {
    runner::RunConfig& test = with_given_faults.emplace_back(config.value());
    test.faults.packages = runner::packages_of(reproducer.schedule());
    test.faults.uses_disk_images = reproducer.uses_disk_images();
    if (auto fine = runner::refuse_missing_faults(test); !fine)
      return Error::bad_input(fmt::format("the regression test {}: {}", escape_controls(name), fine.error().message),
                              fine.error().remedy);
  }
  const SuiteSubject subject = suite_subject(target.options, asked.value(), config.value(), offer.workloads);
  if (subject.offer.lack.empty()) offer.suite = enumerate_cases(campaign::choose_variants({}).value(), subject.offer);
  offer.suite_options = subject.options;
  offer.to_walks = subject.offer;
  if (system.placement.exists_once) offer.most_at_once = 1;
  if (auto agreed = consent().ask(config.value(), asked.value().yes(), console); !agreed) return agreed.error();
  if (auto tried = consent().try_logins(with_given_faults); !tried) return tried.error();
  if (auto built = config.value().is_deterministic ? deterministic::build_kernel_once(console) : Result<void>(); !built)
    return built.error();
  return offer;
}

fs::path directory_of(const campaign::Matrix& matrix, const campaign::Shard& shard, const Request& asked) {
  if (asked.out.is_given()) return asked.out();
  const fs::path parent = fs::path("hunts") / matrix.name;
  if (const auto unfinished = unfinished_hunt_in(parent, matrix, shard)) return *unfinished;
  const std::string name = utc_compact() + (shard.whole() ? "" : fmt::format("-{}", shard.index + 1));
  return campaign::new_directory_in(parent, name);
}

Result<campaign::HuntState> state_in(const campaign::CampaignFolder& folder, const campaign::Matrix& matrix,
                                     const campaign::Shard& shard) {
  auto stored = campaign::read_hunt_state(folder.path());
  if (!stored) return stored.error();
  campaign::HuntState state = stored.value().value_or(
      campaign::HuntState{.seed = Rng(matrix.hunt->seed.value_or(random_seed())).fork(shard.index).seed()});
  state.runs_begun = std::max<std::uint64_t>(state.runs_begun, folder.done_count());
  return state;
}

}  // namespace

int hunt(campaign::Matrix matrix, const std::string& toml, const Request& asked, Console& console) {
  if (asked.parallel.is_given()) matrix.budget.parallel = asked.parallel();
  if (asked.deterministic()) matrix.targets[matrix.hunt->target].options["deterministic"] = "true";
  warn_of_expired_failures(matrix, console);
  const auto shard = shard_in(asked);
  const auto regressions = shard ? read_regressions(matrix, console) : shard.error();
  auto offer = regressions ? offer_of(matrix, regressions.value(), console) : regressions.error();
  if (!offer) return fail(offer.error(), console);
  if (asked.episodes.is_given()) offer.value().most_episodes = asked.episodes();
  const std::string plan = fmt::format("{} of {}", to_text(matrix.budget.total), join(offer.value().workloads, ", "));
  if (asked.dry_run.is_asked_for()) {
    console.result(console.json()
                       ? to_json(Value::map({{"schema", 1}, {"campaign", matrix.name}, {"hunt", plan}})) + "\n"
                       : fmt::format("a hunt of {} with the workloads {}; it plans its runs as it goes\n",
                                     to_text(matrix.budget.total), join(offer.value().workloads, ", ")));
    return 0;
  }
  const fs::path out = directory_of(matrix, shard.value(), asked);
  auto folder = campaign::CampaignFolder::open(out, matrix, toml, shard.value(), utc_text());
  auto state = folder ? state_in(folder.value(), matrix, shard.value()) : folder.error();
  if (!state) return fail(state.error(), console);
  if (auto offered = offer_regressions(regressions.value(), matrix, out, offer.value()); !offered)
    return fail(offered.error(), console);
  console.note(fmt::format("hunt {}  {}{}", matrix.name, out.string(),
                           shard.value().whole() ? "" : "  shard " + shard.value().text()));
  const std::size_t done = folder.value().done_count();
  console.note(done == 0 ? plan : fmt::format("resuming after {} runs in {:.0f} s", done, state.value().seconds));
  campaign::CampaignPages pages{
      .out = out,
      .history = asked.history.is_given() ? asked.history() : matrix.history,
      .circumstances = {.shard = shard.value(), .going_on = true, .takes_options_of_run = asked.arguments.empty()}};
  matrix.baseline = baseline_of(nights_before(folder.value().header(), pages.history, matrix.name));
  const auto names_tests = [](const KnownFinding& table) { return !table.tests.empty(); };
  offer.value().is_night = !pages.history.empty() || std::ranges::any_of(matrix.known, names_tests);
  const auto own_tests = tests_of_shard(shard.value());
  std::erase_if(offer.value().suite, [&](const campaign::SuiteCase& one) { return !own_tests.contains(one.test); });
  for (campaign::Record record : folder.value().earlier_records()) add_planned_run(matrix, record);
  // What cannot be written now is reported when the pages are written for the last time.
  const auto publish = [&] { (void)write_hunt_pages(matrix, state.value(), pages, console).ok(); };
  const auto end = campaign::HuntEngine(matrix, state.value(), offer.value(), folder.value(), console, publish).run();
  console.phase("report");
  pages.circumstances.going_on = false;
  pages.circumstances.interrupted = end.interrupted;
  pages.circumstances.stopped = end.stopped;
  const auto report = write_hunt_pages(matrix, state.value(), pages, console);
  return conclude_campaign(report, out, asked, console, end.failure, folder.value().done_count() == done);
}

int hunt_command(const Request& asked, Console& console) {
  if (asked.budget() <= Duration())
    return fail(Error::bad_input("--budget must be more than 0s", "try --budget 10m"), console);
  const auto toml = campaign_file_of(asked);
  if (!toml) return fail(toml.error(), console);
  auto matrix = campaign::read_matrix(asked.known.is_given() ? asked.known() : "hunt", toml.value());
  return matrix ? hunt(std::move(matrix).value(), toml.value(), asked, console) : fail(matrix.error(), console);
}

}  // namespace faultline::cli
