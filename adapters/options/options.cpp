#include "options.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "option_tables.hpp"

namespace faultline::cli {
namespace {

OptionSpec set_option(std::string_view placeholder, std::string help, std::string_view section) {
  return {"set",      OptionKind::text,  placeholder,         "",     std::move(help), "",
          Use::usual, Parents::run_only, Heirs::planned_runs, section};
}

OptionSpec set_key_option(std::string_view section) {
  return set_option("KEY=VALUE",
                    "set a parameter of the description, or a key such as nemesis.kill.target=all; `faultline "
                    "reference settings` lists the keys",
                    section);
}

OptionSpec set_parameter_option(std::string_view section) {
  return set_option("NAME=VALUE", "set a parameter of the description", section);
}

constexpr std::size_t many_arguments = 10'000;

std::vector<VerbSpec> testing_verbs() {
  constexpr std::string_view task = "Test a system";
  return {
      {"run",
       task,
       "[CONFIG.toml]",
       "run a workload against a live cluster, inject faults, and check the history",
       {{"faultline run --target etcd --nemesis partition --time-limit 30s", "partition a cluster of three etcd nodes"},
        {"faultline run --system mykv --open", "test your own system, and open the report"}},
       0,
       1,
       option_tables::run_options(),
       set_key_option("The run")},
      {"suite",
       task,
       "",
       "test a Raft against the counterexample of each of its rules",
       {{"faultline suite --system mykv", "run all tests on your own Raft"},
        {"faultline suite --target raft --test figure-8", "run one test on the built-in Raft"}},
       0,
       0,
       option_tables::suite_options(),
       set_parameter_option("The suite")},
      {"campaign",
       task,
       "FILE.toml",
       "make many runs unattended, and report what broke and since when",
       {{"faultline campaign nightly.toml --dry-run", "see what the file would run"},
        {"faultline campaign nightly.toml --history nights", "run it, and tell new findings from earlier ones"}},
       1,
       1,
       option_tables::campaign_options()},
      {"check",
       task,
       "HISTORY…",
       "check a recorded history for linearizability or another consistency level",
       {{"faultline check history.jsonl --model register", "check that reads and writes are linearizable"},
        {"faultline check history.edn --consistency serializable --report report.html",
         "check transactions, and write a report"}},
       1,
       many_arguments,
       option_tables::check_options()},
  };
}

std::vector<VerbSpec> setup_verbs() {
  constexpr std::string_view task = "Set up";
  return {
      {"init",
       task,
       "[NAME]",
       "write a description and a client for your own system, or a nightly job",
       {{"faultline init mykv --client python", "begin with a client in Python and a small server"},
        {"faultline init mykv --from etcd-raft", "copy a complete server on etcd-io/raft"},
        {"faultline init --ci github --system mykv", "test it every night"}},
       0,
       1,
       option_tables::init_options()},
      {"doctor",
       task,
       "",
       "check what this machine supports, or test a description and its client",
       {{"faultline doctor", "list the faults that work on this machine"},
        {"faultline doctor --system mykv", "test your description and its client"}},
       0,
       0,
       option_tables::doctor_options(),
       set_parameter_option("Testing a description")},
      {"targets",
       task,
       "[NAME]",
       "list the systems that --target takes, or the parameters of one",
       {{"faultline targets postgres", "show the workloads and parameters of PostgreSQL"}},
       0,
       1},
      {"uninstall",
       task,
       "",
       "remove the agent and the uploads from remote nodes",
       {{"faultline uninstall --inventory nodes.toml", "clean the hosts that this file lists"}},
       0,
       0,
       {{"inventory", OptionKind::text, "FILE.toml", "", "inventory of the nodes", "", Use::usual}}},
  };
}

std::vector<VerbSpec> searching_verbs() {
  constexpr std::string_view task = "Other ways to find bugs";
  return {
      {"hunt",
       task,
       "",
       "look for bugs in a system, unattended and without configuration",
       {{"faultline hunt --system mykv --budget 30m", "hunt in your own system for half an hour"},
        {"faultline hunt --target etcd --known etcd", "fail only on bugs that etcd is not known to have"}},
       0,
       0,
       option_tables::hunt_options(),
       set_key_option("The hunt")},
      {"sim",
       task,
       "",
       "test a protocol in the deterministic simulator, for many seeds",
       {{"faultline sim --seeds 1..1000", "simulate the built-in Raft a thousand times"},
        {"faultline sim --reads local --nemesis partition", "find the stale reads of a Raft that reads locally"}},
       0,
       0,
       option_tables::sim_options()},
      {"maelstrom",
       task,
       "test|serve",
       "test a node written for Jepsen's Maelstrom, with Maelstrom's command line",
       {{"faultline maelstrom test -w lin-kv --bin ./node --node-count 3 --time-limit 20 --nemesis partition",
         "test a key-value store under partitions"}},
       1,
       many_arguments,
       option_tables::maelstrom_options()},
  };
}

std::vector<VerbSpec> finding_verbs() {
  constexpr std::string_view task = "Work on a finding";
  return {
      {"replay",
       task,
       "RUN|SCENARIO.json|REGRESSIONS",
       "repeat a run, confirm that a finding is fixed, or run regression tests",
       {{"faultline replay runs/latest", "repeat the faults of the last run"},
        {"faultline replay finding --system mykv --confirm", "confirm that a finding is fixed"}},
       1,
       1,
       option_tables::replay_options(),
       set_option("KEY=VALUE", "change an option or a parameter of the recorded run", "What is replayed")},
      {"shrink",
       task,
       "HISTORY|RUN",
       "reduce a failing history or run to a minimal counterexample",
       {{"faultline shrink history.jsonl --model register", "keep only the operations that make a history invalid"},
        {"faultline shrink runs/latest --faults", "find the faults that a live run needs to fail"}},
       1,
       1,
       option_tables::shrink_options()},
      {"bundle",
       task,
       "RUN",
       "write a failing live run as a directory for the system's maintainers, without secrets",
       {{"faultline bundle runs/latest --out finding", "prepare the last run for a bug report"}},
       1,
       1,
       option_tables::bundle_options()},
  };
}

std::vector<VerbSpec> reading_verbs() {
  constexpr std::string_view task = "Results and reference";
  return {
      {"serve",
       task,
       "[DIR]",
       "browse the runs in a directory, and watch those in progress",
       {{"faultline serve runs --open", "open the list of runs in a browser"}},
       0,
       1,
       option_tables::serve_options()},
      {"report",
       task,
       "RUN",
       "check a run directory again, and rewrite its reports",
       {{"faultline report runs/latest --open", "open a new report of the last run"}},
       1,
       1,
       option_tables::report_options()},
      {"merge",
       task,
       "DIR…",
       "merge the shards of a campaign, hunt or suite into one result",
       {{"faultline merge shard-1 shard-2 --out merged", "join the results of two CI jobs"}},
       1,
       many_arguments,
       option_tables::merge_options()},
      {"verify",
       task,
       "HISTORY… CERTIFICATE",
       "re-check a verdict's certificate with independent code",
       {{"faultline verify history.jsonl certificate.json", "confirm what `faultline check --certificate` wrote"}},
       2,
       many_arguments,
       option_tables::verify_options()},
      {"reference",
       task,
       "[TOPIC]",
       "print a reference page: options, keys, variables, finding classes, exit codes",
       {{"faultline reference", "list the pages"}, {"faultline reference findings", "explain each class of finding"}},
       0,
       1},
  };
}

std::vector<VerbSpec> verb_table() {
  std::vector<VerbSpec> table;
  for (const auto of_task : {testing_verbs, setup_verbs, searching_verbs, finding_verbs, reading_verbs})
    std::ranges::move(of_task(), std::back_inserter(table));
  return table;
}

}  // namespace

std::span<const VerbSpec> verbs() {
  static const std::vector<VerbSpec> table = verb_table();
  return table;
}

std::span<const OptionSpec> common_options() {
  static const std::vector<OptionSpec> table = option_tables::output_options();
  return table;
}

const VerbSpec* find_verb(std::string_view name) {
  for (const VerbSpec& verb : verbs()) {
    if (verb.name == name) return &verb;
  }
  return nullptr;
}

const OptionSpec* find_option(const VerbSpec& verb, std::string_view name) {
  for (const OptionSpec& option : verb.options) {
    if (option.name == name) return &option;
  }
  for (const OptionSpec& option : common_options()) {
    if (option.name == name) return &option;
  }
  return nullptr;
}

std::vector<OptionSpec> options_with_set(const VerbSpec& verb) {
  std::vector<OptionSpec> options = verb.options;
  if (verb.set_option) options.push_back(*verb.set_option);
  return options;
}

}  // namespace faultline::cli
