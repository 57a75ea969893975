// faultline campaign: a TOML file of targets, workloads, mixes of faults and seeds, run unattended, and the page of the morning after.
//
// Order of safety: everything that can be wrong with the file or the machine is said before anything is made; the folder is printed first
// and last; what is finished is on disk as it happens (folder.hpp); the pages are written when a failure is proved, and at every end,
// also of an interrupted one.

#include <fmt/format.h>
#include <nlohmann/json.hpp>

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <set>

#include "adapters/cli/commands.hpp"
#include "adapters/cli/run/features.hpp"
#include "adapters/features/campaign/engine.hpp"
#include "adapters/features/campaign/feature.hpp"
#include "adapters/features/campaign/nights.hpp"
#include "adapters/features/campaign/pages.hpp"
#include "adapters/features/guest/kernel.hpp"
#include "adapters/options/secret_options.hpp"
#include "adapters/options/server_flags.hpp"
#include "adapters/platform/read_file.hpp"
#include "adapters/platform/system.hpp"
#include "preparation.hpp"
#include "print.hpp"
#include "tested_build.hpp"

namespace faultline::cli {

namespace {

namespace fs = std::filesystem;
using campaign::Matrix;
using campaign::RunSpec;

void locate_descriptions(const std::string& campaign_file, campaign::Options& options) {
  const auto beside_campaign = [&campaign_file](const std::string& file) { return beside(campaign_file, file); };
  // A bare name is looked up in PATH. Released campaigns may have a path that starts at the working directory.
  const auto program_at = [&](const std::string& name) {
    return name.contains('/') && ::access(name.c_str(), X_OK) != 0 ? beside_campaign(name) : name;
  };
  for (auto& [name, text] : options) {
    if (name == "system" || name == "compose" || name == "etcd.config-file" ||
        (name == "actions-file" && text.ends_with(".toml")))
      text = beside_campaign(text);
    if (name == "server-flags" && text.contains("config-file")) text = with_config_file_at(text, beside_campaign);
    if (name == "binary") text = program_at(text);
    if (name == "upgrade-to") text = join({std::from_range, split(text, ',') | std::views::transform(program_at)}, ",");
  }
}

void check_versions(const std::string& path, const Matrix& matrix, std::vector<std::string>& problems) {
  for (const campaign::Subject& target : matrix.targets) {
    for (const campaign::Version& version : target.versions) {
      if (::access(version.path.c_str(), X_OK) != 0)
        problems.push_back(
            fmt::format("{}:{}:{}: error: version {} of target '{}': there is no program or directory {}", path,
                        target.place.line, target.place.column, version.name, target.name, version.path));
    }
  }
}

// Every such run would be broken off. A deterministic run's time limit is virtual time.
Result<std::optional<runner::RunConfig>> possible_in_budget(const Matrix& matrix, const RunSpec& run,
                                                            Console& console) {
  auto config = possible(matrix, run, console);
  // With a command, the time limit only bounds the wait for it.
  const bool may_end_sooner = run.options.contains("command") || run.options.contains("actions-file");
  if (!config || !config.value() || config.value()->is_deterministic || may_end_sooner) return config;
  const Duration time_limit = config.value()->time_limit;
  if (time_limit < matrix.budget.run) return config;
  return Error::bad_input(fmt::format("a run with the time-limit {} cannot end within budget.run, which is {}",
                                      to_text(time_limit), to_text(matrix.budget.run)),
                          "raise budget.run, or lower time-limit");
}

// All problems at once; bad input counts before what the machine lacks. Returns the distinct configurations of live runs.
Result<std::vector<runner::RunConfig>> check_runs(const std::string& path, const Matrix& matrix, Console& console) {
  std::vector<std::string> problems;
  check_versions(path, matrix, problems);
  std::vector<ConfiguredRun> live;
  bool bad_input = false;
  const auto add_problem = [&](const TargetError& problem) {
    const auto& [target, place, error] = problem;
    bad_input = bad_input || error.kind == ErrorKind::bad_input;
    std::string text =
        fmt::format("{}:{}:{}: error: target '{}': {}{}", path, place.line, place.column, matrix.targets[target].name,
                    error.message, error.remedy.empty() ? "" : "; " + error.remedy);
    if (std::find(problems.begin(), problems.end(), text) == problems.end()) problems.push_back(std::move(text));
  };
  std::set<std::tuple<std::size_t, campaign::Options, decltype(RunSpec::places)>> asked;  // many seeds share them
  for (const RunSpec& run : matrix.runs) {
    if (!asked.emplace(run.target, run.options, run.places).second) continue;
    const auto fine = possible_in_budget(matrix, run, console);
    if (!fine) add_problem({run.target, matrix.targets[run.target].place, fine.error()});
    if (const auto config = fine ? fine.value() : std::nullopt) live.emplace_back(run, *config);
  }
  if (const auto unused = option_unused_by_all(matrix, live); unused && problems.empty()) add_problem(*unused);
  if (problems.empty()) return std::vector(std::from_range, std::views::values(live));
  return bad_input ? Error::bad_input(join(problems, "\n")) : Error::environment(join(problems, "\n"));
}

class CampaignVerb {
 public:
  CampaignVerb(const Request& request, Console& console) : request_(request), console_(console) {}

  int go(const Hunter& hunt) {
    if (request_.deterministic()) deterministic::ask_launcher_for_guest();
    const std::string& file = request_.arguments[0];
    auto toml = read_file(file);
    if (!toml)
      return fail(
          Error::bad_input(toml.error().message, "give the path of a campaign, e.g. tests/campaigns/smoke.toml"),
          console_);
    toml = concealed_toml(toml.value());
    auto matrix = campaign::read_matrix(file, toml.value());
    if (!matrix) return fail(matrix.error(), console_);
    matrix_ = std::move(matrix).value();
    for (campaign::Subject& target : matrix_.targets) locate_descriptions(file, target.options);
    for (RunSpec& run : matrix_.runs) locate_descriptions(file, run.options);
    if (request_.parallel.is_given()) matrix_.budget.parallel = request_.parallel();
    if (request_.budget.is_given()) {
      matrix_.budget.total = request_.budget();
      if (matrix_.budget.total <= Duration())
        return fail(Error::bad_input("--budget must be more than 0s", "try --budget 10m"), console_);
    }
    if (auto named = require_systems(file, matrix_); !named) return fail(named.error(), console_);
    if (matrix_.hunt && !matrix_.hunt->regressions.empty())
      matrix_.hunt->regressions = beside(file, matrix_.hunt->regressions);
    if (matrix_.hunt) return hunt(std::move(matrix_), toml.value());
    auto shard = shard_in(request_);
    if (!shard) return fail(shard.error(), console_);
    shard_ = std::move(shard).value();
    warn_of_expired_failures(matrix_, console_);
    const auto configs = check_runs(file, matrix_, console_);
    if (auto ready = configs ? prepare_deployments(configs.value()) : configs.error(); !ready)
      return fail(ready.error(), console_);
    if (auto tried = request_.dry_run() ? Result<void>() : consent().try_logins(configs.value()); !tried)
      return fail(tried.error(), console_);
    matrix_.build = tested_build(matrix_, configs.value());
    if (auto ready = prepare_guests(); !ready) return fail(ready.error(), console_);
    history_ = request_.history.is_given() ? request_.history() : matrix_.history;
    if (const auto earlier = campaign::nights_before({.began = utc_text()}, history_, matrix_.name, &console_);
        !earlier.empty())
      pace_ = {.simulated = earlier.back().seconds_per_simulated, .beside_live = earlier.back().seconds_beside_live};
    return request_.dry_run() ? dry_run() : run(toml.value());
  }

 private:
  [[nodiscard]] std::string estimate_text(const campaign::CampaignEstimate& estimated) const {
    const bool is_short = estimated.seconds < 119.5;
    return fmt::format("{} runs ({} live, {} simulated), about {} {}", estimated.live + estimated.simulated,
                       estimated.live, estimated.simulated, std::lround(estimated.seconds / (is_short ? 1 : 60)),
                       is_short ? "s" : "min");
  }
  [[nodiscard]] std::string disk_text(const campaign::CampaignEstimate& estimated) const {
    return fmt::format("disk: at most {} by runs in progress, {} for runs that pass, {} for failures",
                       bytes_text(estimated.working_bytes), bytes_text(estimated.kept_bytes),
                       bytes_text(matrix_.budget.disk));
  }

  // Two runs that strike one cluster at once could take its quorum. A finding there is not shrunk, and no run is retried.
  Result<void> prepare_deployments(const std::vector<runner::RunConfig>& configs) {
    const auto strikes = [](const RunSpec& run) {
      const auto& options = run.options;
      const bool has_faults =
          options.contains("schedule") || (options.contains("nemesis") && options.at("nemesis") != "none");
      return options.contains("command") || options.contains("actions-file") ||
             (options.contains("endpoints") && has_faults);
    };
    if (std::ranges::none_of(matrix_.runs, strikes)) return {};
    if (shard_.count > 1)
      return Error::bad_input("a campaign that strikes a running cluster cannot be sharded", "run it whole");
    matrix_.budget.parallel_live = 1;
    matrix_.budget.retries = 0;
    matrix_.budget.shrink_live = {};
    const bool says_yes = std::ranges::all_of(matrix_.runs, [&](const RunSpec& run) {
      return !strikes(run) || (run.options.contains("yes") && run.options.at("yes") == "true");
    });
    std::set<std::string> plans;
    for (const runner::RunConfig& config : configs) {
      const std::string plan = consent().plan(config);
      if (plan.empty() || !plans.insert(plan).second) continue;
      if (request_.dry_run()) {
        console_.note(plan);
      } else if (auto agreed = consent().ask(config, says_yes, console_); !agreed) {
        return Error::bad_input(agreed.error().message, "confirm with `yes = true` in the target, or FAULTLINE_YES=1");
      }
    }
    for (RunSpec& run : matrix_.runs) {
      if (strikes(run)) run.options["yes"] = "true";
    }
    return {};
  }

  // In virtual time a busy machine disturbs no run, so they may have all cores.
  Result<void> prepare_guests() {
    std::size_t live = 0, guests = 0;
    for (RunSpec& run : matrix_.runs) {
      if (matrix_.simulated(run)) continue;
      if (request_.deterministic()) run.options["deterministic"] = "true";
      ++live;
      guests += is_deterministic(run) ? 1 : 0;
    }
    if (guests > 0 && guests == live && matrix_.budget.parallel_live == 0)
      matrix_.budget.parallel_live = parallel_of(matrix_.budget).all;
    return guests == 0 || request_.dry_run() ? Result<void>() : deterministic::build_kernel_once(console_);
  }

  int dry_run() {
    const campaign::CampaignEstimate estimated = estimate_campaign(matrix_, shard_, nullptr, pace_);
    const campaign::Parallel parallel = parallel_of(matrix_.budget);
    std::vector<std::size_t> runs(matrix_.cells.size(), 0);
    for (const RunSpec& run : matrix_.runs) runs[run.cell] += shard_.takes(run.index) ? 1 : 0;
    nlohmann::ordered_json cells = nlohmann::ordered_json::array();
    std::string text;
    for (std::size_t c = 0; c < matrix_.cells.size(); ++c) {
      const campaign::Cell& cell = matrix_.cells[c];
      const campaign::Subject& target = matrix_.targets[cell.target];
      const std::string canary = cell.canary == campaign::none ? "" : matrix_.canaries[cell.canary].name;
      text += fmt::format("{:>5}  {} {} × {} × {}{}\n", runs[c], target.simulated ? "sim " : "live", target.name,
                          cell.workload, cell.nemesis, canary.empty() ? "" : "  expects: " + canary);
      cells.push_back({{"runs", runs[c]},
                       {"target", target.name},
                       {"simulated", target.simulated},
                       {"workload", cell.workload},
                       {"nemesis", cell.nemesis},
                       {"canary", canary}});
    }
    text += fmt::format("{}{}, {} at once ({} live)\n{}\n", shard_.whole() ? "" : "shard " + shard_.text() + ": ",
                        estimate_text(estimated), parallel.all, parallel.live, disk_text(estimated));
    if (console_.json()) {
      const nlohmann::ordered_json object{{"schema", 1},
                                          {"campaign", matrix_.name},
                                          {"plan", matrix_.hash},
                                          {"shard", shard_.text()},
                                          {"runs", estimated.live + estimated.simulated},
                                          {"live", estimated.live},
                                          {"simulated", estimated.simulated},
                                          {"seconds", estimated.seconds},
                                          {"parallel", parallel.all},
                                          {"parallel_live", parallel.live},
                                          {"bytes_working", estimated.working_bytes},
                                          {"bytes_passed", estimated.kept_bytes},
                                          {"bytes_failures", matrix_.budget.disk},
                                          {"cells", cells}};
      text = object.dump(2, ' ', false, nlohmann::json::error_handler_t::replace) + "\n";
    }
    console_.result(text);
    return 0;
  }

  // Before anything is made.
  static Result<void> check_room(const fs::path& out, const campaign::CampaignEstimate& estimated) {
    std::error_code ignored;
    fs::path there = fs::absolute(out, ignored);
    while (!fs::exists(there, ignored) && there.has_relative_path()) there = there.parent_path();
    const std::uint64_t free = campaign::free_bytes(there), needed = estimated.working_bytes + estimated.kept_bytes;
    if (free >= needed) return {};
    return Error::environment(
        fmt::format("{}: {} is free, and the runs need {}", out.string(), bytes_text(free), bytes_text(needed)),
        "free disk space, lower budget.parallel, or choose another directory with --out");
  }

  int run(const std::string& toml) {
    const fs::path out = request_.out.is_given()
                             ? fs::path(request_.out())
                             : campaign::new_directory_in(fs::path("campaigns") / matrix_.name, utc_compact());
    if (!fs::exists(out)) {
      if (auto enough = check_room(out, estimate_campaign(matrix_, shard_, nullptr, pace_)); !enough)
        return fail(enough.error(), console_);
    }
    auto opened = campaign::CampaignFolder::open(out, matrix_, toml, shard_, utc_text());
    if (!opened) return fail(opened.error(), console_);
    campaign::CampaignFolder& folder = opened.value();
    const campaign::CampaignEstimate estimated = estimate_campaign(matrix_, shard_, &folder, pace_);
    const auto is_done_live = [&](const RunSpec& run) { return !matrix_.simulated(run) && folder.done(run); };
    const bool is_stale = estimated.live + estimated.simulated == 0 && std::ranges::any_of(matrix_.runs, is_done_live);
    console_.note(fmt::format("campaign {}  {}{}", matrix_.name, out.string(),
                              shard_.whole() ? "" : fmt::format("  shard {} ({})", shard_.text(), shard_.origin)));
    if (folder.done_count() > 0)
      console_.note(fmt::format("{} of {} runs are already done", folder.done_count(), matrix_.runs.size()));
    console_.note(estimate_text(estimated));
    console_.note(fmt::format("{}; {} is free", disk_text(estimated), bytes_text(campaign::free_bytes(out))));
    if (auto enough = check_room(out, estimated); !enough) return fail(enough.error(), console_);
    // What cannot be written now is told when they are written for the last time.
    campaign::CampaignPages pages{out, history_, {.shard = shard_, .going_on = true}};
    const auto publish = [&] { (void)write_campaign_pages(matrix_, pages, console_).ok(); };
    const campaign::PoolEnd end = campaign::CampaignEngine(matrix_, shard_, folder, pace_, console_, publish).run();
    console_.phase("report");
    pages.circumstances = {.shard = shard_, .interrupted = end.interrupted, .stopped = end.stopped};
    return conclude_campaign(write_campaign_pages(matrix_, pages, console_), out, request_, console_, end.failure,
                             is_stale);
  }

  const Request& request_;
  Console& console_;
  Matrix matrix_;
  campaign::Shard shard_;
  std::string history_;
  campaign::Pace pace_;
};

}  // namespace

int campaign_command(const Request& request, Console& console, const Hunter& hunt) {
  return CampaignVerb(request, console).go(hunt);
}

}  // namespace faultline::cli
