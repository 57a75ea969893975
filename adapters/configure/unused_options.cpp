// Finds each option that the user has chosen, and no stage has used. The advice only words that: an option without any
// is refused too.
#include <fmt/format.h>

#include <ranges>

#include "adapters/options/choices.hpp"
#include "stages.hpp"

namespace faultline::cli {
namespace {

struct Advice {
  OptionList options;
  std::string reason;
  const char* remedy = "add that, or remove it";
};

std::vector<Advice> advice_for_options(const Request& asked) {
  return {
      {{asked.keep_going}, "requires --online", "add --online, or remove it"},
      {{asked.prepare_for}, "requires --schedule"},
      {{asked.require_faults}, "has no effect in a run without faults", "name them with --nemesis, or remove it"},
      {{asked.reads, asked.keys}, "has no effect on this workload", "choose another one, or remove it"},
      {{asked.guest_path}, "requires --deterministic"},
      {{asked.preset}, "cannot be used with --schedule or --endpoints", "remove one of them"},
      {{asked.aim, asked.recovery_time, asked.election_time, asked.episodes, asked.experience, asked.without},
       "requires --preset",
       "add --preset hunt"},
      {{asked.episode},
       "requires --preset and a run that plays episodes, so neither --aim nor --episodes 0",
       "add --preset hunt and remove those two, or remove --episode"},
      {{asked.clock_skew},
       "has no effect without random jumps of clocks, which presets, schedules, replays and short hunts lack",
       "remove it, or give it to a run with --nemesis clock"},
      {{asked.mvcc, asked.avoid}, "requires the workload mvcc", "add --workload mvcc, or remove it"},
      {{asked.ttl}, "requires the workload lock, fenced-lock or lease", "choose one of them, or remove it"},
      {{asked.maelstrom}, "requires --target maelstrom"},
      {{asked.log_entries},
       "requires --target etcd on this machine, no --server-flags, and a workload other than mvcc",
       "remove it; mvcc has the settings snapshot-count and catch-up-entries"},
      {{asked.server_flags},
       "and --set etcd.FLAG apply only to a built-in target that faultline starts",
       "remove them"},
      {{asked.binary},
       "applies only to daemons of " + cluster_targets(" or ") + " that faultline starts",
       "remove it; a description or an inventory names its own program"},
      {{asked.upgrade_to},
       "has no effect unless faultline starts the nodes of a cluster, and upgrade is among the faults",
       "add upgrade to --nemesis, or to --test in a suite; or remove it"},
      {{asked.rollback},
       "has no effect in a run without an upgrade",
       "name the next version with --upgrade-to and allow the fault upgrade, or remove it"},
      {{asked.protocol, asked.skip_hashkv}, "applies only to etcd, and to raftd's JSON gateway", "remove it"},
      {{asked.gomaxprocs},
       "applies only to etcd and your own servers, if faultline starts them and no description sets GOMAXPROCS",
       "remove it"},
      {{asked.max_clock_drift},
       "applies only to a raftd that faultline starts with --reads lease",
       "remove it; a description has the key max-clock-drift"},
      {{asked.actions},
       "requires --actions-file, or a description whose nodes faultline starts",
       "add --actions-file, or remove it"},
      {{asked.compose, asked.nodes_of},
       "needs --system, and cannot be used with --endpoints, --inventory or [node] start",
       "choose one source of nodes; `faultline init NAME --from FILE` describes containers"},
      {{asked.user},
       "applies only to etcd, and to a cluster that is already running",
       "add --target etcd or --endpoints, or remove it"},
      {{asked.prefix}, "applies only to an etcd that is already running", "name it with --endpoints, or remove it"},
      {{asked.cacert, asked.cert, asked.key, asked.password_file},
       "applies only to a cluster that is already running",
       "name it with --endpoints, or remove it"},
      {{asked.command, asked.actions_file, asked.max_outage}, "requires --endpoints"},
      {{asked.cluster, asked.expect_voters}, "requires --endpoints, and applies only to etcd and described systems"},
      {{asked.repair}, "requires --command"},
      {{asked.with}, "requires --actions-file or --via"},
      {{asked.allow_no_effect}, "requires --command or --actions-file or --mark"},
      {{asked.via},
       "requires --endpoints and faults to inject",
       "give both, as in --endpoints URL --nemesis partition,clock-skew"},
      {{asked.quiet_for, asked.allow_quorum_loss, asked.dry_run},
       "requires --command or --actions-file, or --endpoints with --nemesis"},
      {{asked.inventory},
       "cannot be used with --endpoints unless there are faults to inject",
       "add --nemesis, or remove one of them"},
      {{asked.yes}, "applies only to --inventory and --endpoints", "remove it"},
      {{asked.fails_over_within},
       "has no effect on one node, or with --endpoints",
       "remove it, or use --max-outage with --endpoints"}};
}

}  // namespace

std::vector<runner::UnusedOption> unused_options(const RunBasis& run, const OptionList& returned) {
  const Request& asked = run.asked;
  std::vector<runner::UnusedOption> unused;
  const auto add_if_unused = [&](const Option& option, const std::string& reason, const char* remedy) {
    auto same = returned | std::views::filter([&](const Option& one) { return one.name() == option.name(); });
    // A file may be a copy of a run.toml, so it asks only for values that the run would not have anyway.
    const bool is_own_value = same.empty() || (!asked.is_stored && std::ranges::any_of(same, &Option::is_chosen));
    const bool is_demanded = asked.is_typed(option) || (option.is_chosen() && is_own_value);
    const bool is_listed = std::ranges::contains(std::views::keys(unused), option.name());
    if (is_demanded && !is_listed && std::ranges::all_of(same, &Option::is_idle))
      unused.emplace_back(option.name(), Error::bad_input(fmt::format("--{} {}", option.name(), reason), remedy));
  };
  for (const auto& [options, reason, remedy] : advice_for_options(asked)) {
    for (const Option& option : options) add_if_unused(option, reason, remedy);
  }
  const runner::Placement& placement = run.placed.placement;
  const std::string where = placement.is_default() ? "in this run" : "with " + placement.name;
  for (const OptionSpec& row : asked.verb->options)
    add_if_unused(asked[row.name], "has no effect " + where, "remove it");
  return unused;
}

}  // namespace faultline::cli
