#include "option_tables.hpp"

#include <algorithm>
#include <utility>

#include "catalogue.hpp"
#include "choices.hpp"
#include "maelstrom_flags.hpp"

namespace faultline::cli::option_tables {
namespace {

using enum OptionKind;
using enum Use;
using enum Parents;
using enum Heirs;

constexpr const char* formats = "auto|jsonl|jepsen-edn|jepsen-log|jepsen-tsv|kv-log";
constexpr const char* orders = "auto|lines|time";

// Removes the headings from the rows, and gives each option the one before it.
std::vector<OptionSpec> in_sections(const std::vector<OptionSpec>& rows) {
  std::vector<OptionSpec> options;
  std::string_view section;
  for (const OptionSpec& row : rows) {
    if (row.name.empty()) {
      section = row.section;
    } else {
      options.emplace_back(row).section = section;
    }
  }
  return options;
}

std::vector<OptionSpec> joined(std::vector<OptionSpec> first, const std::vector<OptionSpec>& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

OptionSpec with_role(OptionSpec option, Use use, Parents parents = run_only, Heirs heirs = planned_runs) {
  option.use = use;
  option.parents = parents;
  option.heirs = heirs;
  return option;
}

OptionSpec consistency_option() {
  return {"consistency",  text, "LEVEL", "", "consistency or isolation level to check (default: the strictest)",
          level_choices()};
}

OptionSpec model_program_option(std::string help) {
  return {"model-program", text, "COMMAND", "", std::move(help), ""};
}

OptionSpec deterministic_option() {
  return {"deterministic",
          flag,
          "",
          "",
          "run the daemons in a guest kernel with virtual time, where a seed repeats exactly",
          ""};
}

OptionSpec finding_option() {
  return {"finding", text, "CAUSE", "", "select one of the findings of a live run, by its cause or class", ""};
}

OptionSpec parallel_trials_option() {
  return {"parallel", number, "N", "", "number of live runs side by side (default: two per core, at most 8)", ""};
}

OptionSpec system_option() {
  return {"system", text, "FILE.toml", "", "description of your own system, or its directory; see `faultline init`",
          ""};
}

OptionSpec compose_option() {
  return {"compose", text, "FILE.yml", "", "with --system: use the containers of this Compose file as nodes", ""};
}

OptionSpec nodes_of_option() {
  return {
      "nodes-of", list, "SERVICE,…", "", "Compose services that are nodes (default: those with the most common image)",
      ""};
}

OptionSpec yes_option() { return {"yes", flag, "", "", "with --inventory or --endpoints: do not ask first", ""}; }

std::vector<OptionSpec> access_options() {
  return in_sections({
      heading("Access to a cluster that is already running"),
      {"cacert", text, "FILE", "",
       "CA certificate, client certificate and client key for TLS (default: etcdctl's environment variables)", ""},
      {"cert", text, "FILE", "", "", ""},
      {"key", text, "FILE", "", "", ""},
      {"user", text, "NAME[:PASSWORD]", "",
       "user name and password for the cluster (default: the environment variables of etcdctl or redis-cli); in an "
       "etcd that faultline starts, it turns authentication on",
       "", rare, hunt_and_suite, all_runs},
      {"password-file", text, "FILE", "", "", ""},
      {"prefix", text, "TEXT", "", "etcd: put the run's keys under TEXT/faultline/, where the user has rights", ""},
  });
}

// How a history is read and what it means: of every verb that judges one.
std::vector<OptionSpec> meaning_options() {
  return in_sections({
      heading("What the operations mean"),
      {"model", text, "MODEL", "auto", "model to check the history against", model_choices(), usual},
      with_role(consistency_option(), usual),
      model_program_option("check your own model or properties, a program in any language"),
      {"initial", value, "VALUE", "nil", "initial state: a value, or a list or map in JSON or EDN", "", usual},
      {"returns", choice, "WHAT", "ignored", "ignore the result of a change, or check it as the previous value or sum",
       "ignored|previous"},
      {"least-first", flag, "", "", "expect a priority queue to return its least element first", ""},
      {"capacity", number, "N", "", "capacity of a queue or stack (default: unbounded)", ""},
      {"failed-cas", choice, "MEANING", "drop", "drop a failed cas, or take it as proof that the value differed",
       "drop|observe"},
      {"nil-read", choice, "MEANING", "auto", "take a nil read as the absent value, or as an unknown one",
       "auto|value|unknown"},
      heading("Reading the file"),
      {"format", choice, "FORMAT", "auto", "file format of the history", formats, usual},
      {"fields", list, "NAME=VALUE,…|FILE", "",
       "how to read the file's fields and words, as in key=input.key,info=timeout; or a file of such entries", "",
       usual},
      {"order", choice, "ORDER", "auto", "order the events by line or by timestamp", orders},
      {"independent", flag, "", "", "read every client value as [key value]; usually detected without this option", ""},
      heading("The search"),
      {"engine", text, "ENGINE", "auto",
       "force one search engine: wgl (also called depth-first), frontier, generic, zones, monitor or versioned", ""},
      {"threads", number, "N", "0", "number of threads that check keys in parallel; 0 uses all cores", ""},
      {"memory-limit", size, "SIZE", "", "memory limit of the search (default: half of the free memory)", ""},
  });
}

std::vector<OptionSpec> system_and_client_options() {
  const Choices live = live_choices();
  return in_sections({
      heading("The system"),
      {"target", choice, "TARGET", target_facts.front().name, "system under test", live.targets, usual, hunt_and_suite,
       all_runs},
      with_role(system_option(), usual, hunt_and_suite, all_runs),
      {"nodes", number, "N", "3", "number of nodes", "", usual, hunt_and_suite},
      {"binary", text, "PROGRAM", "",
       "server program to run for " + cluster_targets(", ") +
           " (default: found in PATH), or a Maelstrom node; also --bin",
       "", rare, hunt_and_suite, all_runs},
      {"server-flags", text, "FLAGS", "",
       "more flags for the daemon, separated by spaces; also --set etcd.FLAG=VALUE, as in etcd.config-file=FILE", "",
       rare, hunt_and_suite},
      {"upgrade-to", list, "PROGRAM,…", "", "the next version of the server program, or several, to test an upgrade",
       "", rare, hunt_and_suite},
      {"rollback", flag, "", "", "promise that an upgrade can be rolled back, and test that too", "", rare,
       hunt_and_suite},
      {"fsync", choice, "WHEN", "always", "fsync policy of the nodes: " + fsync_by_target(), fsync_choices()},
      {"log-entries", number, "N", "",
       "etcd: take a snapshot every N entries and keep N, so that lagging members get snapshots", ""},
      {"max-clock-drift", share, "SHARE", "0.01", "clock drift that raftd's lease reads tolerate; 0.01 is 1 %", ""},
      {"gomaxprocs", number, "N", "", "set GOMAXPROCS for the nodes whose description does not set it", "", rare,
       hunt_and_suite},
      {"maelstrom", list, "NAME=VALUE,…", "",
       "settings of --target maelstrom, such as latency=100ms; also --set maelstrom.NAME=VALUE", "", rare,
       hunt_and_suite},
      heading("The clients"),
      {"workload", choice, "WORKLOAD", "register", "workload that the clients run", live.workloads, usual},
      {"concurrency", number, "C", "10", "number of concurrent clients", "", usual},
      {"rate", rate, "RATE", "500/s",
       "operations per second of all clients together; with --endpoints the default is 50/s", "", usual},
      {"keys", number, "K", "10", "number of keys", ""},
      {"reads", choice, "PATH", "", "read path of the target (default: its linearizable one)", reads_choices(), rare,
       hunt_and_suite},
      {"protocol", choice, "PROTOCOL", "", "etcd: use gRPC or the JSON gateway (default: whichever the port serves)",
       "auto|grpc|json"},
      {"operation-timeout", duration, "DURATION", "5s", "timeout of one operation", ""},
      {"replace-after", duration, "DURATION", "",
       "replace a client that has waited this long; 0s turns that off (default: a quarter of the timeout, at least 1s)",
       ""},
      {"silence", duration, "DURATION", "",
       "send operations in bursts, with silences of about this length between them", ""},
      {"cold-keys", choice, "USE", "",
       "also use keys that are written once and then only read; with `delete`, half of them are deleted in time",
       "none|read|delete"},
      {"value-size", size, "SIZE", "",
       "send each value as a text of this size, up to 1MiB; the history keeps the short value", ""},
      {"ttl", duration, "DURATION", "10s", "lease TTL of the workloads lock, fenced-lock and lease", ""},
      {"mvcc", list, "NAME=VALUE,…", "", "mvcc: pin settings that are random per seed; also --set mvcc.NAME=VALUE", "",
       rare, hunt_too, mvcc_runs},
      {"avoid", list, "CLASS,…", "", "mvcc: use settings that avoid these known findings", avoid_choices(), rare,
       hunt_too, mvcc_runs},
  });
}

std::vector<OptionSpec> fault_and_check_options() {
  const Choices live = live_choices();
  return in_sections({
      heading("Faults"),
      {"nemesis", list, "FAULTS", "partition,kill,pause,clock", "faults to inject", live.packages, usual,
       hunt_and_suite, free_faults},
      {"clock-skew", text, "SIZE", "",
       "size of the jumps of clocks, such as 10s; `auto`: 1h at a leader that is cut off, otherwise random; `random`: "
       "only random faults (default: auto if --nemesis is given, otherwise random; with --endpoints, steps back of up "
       "to 10s)",
       ""},
      {"actions", list, "NAME,…", "",
       "perform only these actions of --actions-file, or of the description, where it adds `actions` to --nemesis", "",
       rare, hunt_too, free_faults},
      {"schedule", text, "FILE", "", "inject the faults of this schedule instead of random ones", ""},
      {"prepare-for", list, "FAULTS", "",
       "with --schedule: set the cluster up for these fault groups, as in the run that the schedule came from",
       live.packages},
      {"require-faults", choice, "WHICH", "",
       "the result is unknown if one of these did not happen (default: each fault of --schedule, the groups of "
       "--nemesis, otherwise none)",
       "none|groups|each"},
      {"mark", text, "FILE", "",
       "show faults that you inject yourself: each line appended to this file starts one, and the line `end` ends it",
       ""},
      heading("The run"),
      {"time-limit", duration, "DURATION", "30s",
       "duration of the workload and the faults; with a command, its limit (then 1h by default)", "", usual, hunt_too},
      {"seed", number, "SEED", "", "seed of the workload and the faults (default: random)", "", usual, run_only,
       no_runs},
      writing(Output::runs,
              {"out", text, "DIR", "runs", "parent directory of the run directories", "", usual, run_only, no_runs}),
      {"ignore-unused", flag, "", "", "leave out the options that this run would not use, instead of exiting with 64",
       "", rare, run_only, no_runs},
      heading("Checking"),
      {"online", flag, "", "", "check the history during the run, and stop as soon as it is invalid", "", usual},
      {"keep-going", flag, "", "", "with --online: report the finding, and run to the end", "", rare, run_only,
       no_runs},
      with_role(consistency_option(), rare, hunt_too),
      {"model", text, "MODEL", "", "another model of the workload, such as bank-total-overdraft for bank", ""},
      {"messages", flag, "", "", "read the messages between the nodes, and check Raft's rules on them", "", rare,
       hunt_too, outside_suite},
      with_role(model_program_option("your own model or properties, a program that may also propose the operations"),
                rare, hunt_too),
      {"recovers-within", duration, "DURATION", "",
       "time allowed for the cluster to serve again after healing (default: 30s)", "", rare, hunt_and_suite},
      {"fails-over-within", duration, "DURATION", "",
       "time allowed for a connected majority to serve writes again (local raftd and etcd: 10s)", "", rare,
       hunt_and_suite},
      {"skip-hashkv", flag, "", "", "etcd, raftd: compare the members without HashKV, which reads the whole database",
       ""},
      {"check-time-limit", duration, "DURATION", "60s", "time limit of the check; the verdict is then unknown", ""},
      {"memory-limit", size, "SIZE", "", "memory limit of the search (default: half of the free memory)", ""},
      {"threads", number, "N", "0", "number of threads that check keys in parallel; 0 uses all cores", "", rare,
       run_only, no_runs},
      heading("Sampled faults"),
      {"preset", choice, "PRESET", "",
       "sample frequent, overlapping faults, the load and the settings from the seed; `hunt` takes all faults",
       preset_choices()},
      {"without", list, "FAULTS", "", "with --preset: exclude these fault groups", live.packages, rare, hunt_and_suite,
       preset_runs},
      {"episodes", number, "N", "",
       "with --preset: end after N episodes, which are scripted sequences of faults; 0 injects timed "
       "faults instead (default: random per seed)",
       ""},
      {"recovery-time", duration, "DURATION", "",
       "with --preset: duration of a failover, which scales all faults (default: 1s)", "", rare, hunt_too, preset_runs},
      {"election-time", duration, "DURATION", "",
       "with --preset: time from the loss of a leader to the next one, which scales episodes (default: half "
       "of the recovery time)",
       "", rare, hunt_too, preset_runs},
      {"episode", list, "PART=WORD,…", "", "with --preset: play only episodes that have these parts", "", rare,
       run_only, preset_runs},
      {"experience", text, "FILE", "", "with --preset: the hunt.json whose untried parts and file calls come first",
       ""},
      {"aim", text, "JSON", "",
       "with --preset: also inject a fault at a log line, a file call, an election or an action", ""},
      {"landmarks", flag, "", "", "write landmarks.json, which lists what --aim can wait for", ""},
  });
}

std::vector<OptionSpec> cluster_options() {
  return in_sections({
      heading("Where the nodes run"),
      {"network", choice, "KIND", "auto", "connect the nodes through network namespaces or the fault proxy",
       "auto|namespaces|proxy", rare, hunt_and_suite, all_runs},
      with_role(compose_option(), rare, hunt_too, all_runs),
      with_role(nodes_of_option(), rare, hunt_too, all_runs),
      {"inventory", text, "FILE.toml", "",
       "run the nodes on the remote hosts of this inventory, over ssh; with --endpoints, it overrides the logins to "
       "the members' hosts",
       "", rare, hunt_too, all_runs},
      with_role(yes_option(), rare, hunt_too, all_runs),
      with_role(deterministic_option(), rare, hunt_too, all_runs),
      {"guest-path", text, "PATH", "",
       "with --deterministic: PATH in the guest (default: yours for a described system)", ""},
      heading("A cluster that is already running"),
      {"endpoints", list, "URL,…", "",
       "test a cluster that is already running; if no URL follows, $ETCDCTL_ENDPOINTS is used", "", usual},
      {"cluster", flag, "", "", "with --endpoints: take the endpoints from the member list, and require every member",
       ""},
      {"command", text, "TEXT", "",
       "with --endpoints: test while this shell command runs; also `-- COMMAND…` at the end of the line", ""},
      {"actions-file", text, "FILE", "",
       "with --endpoints: perform the actions of this file, or with the shipped `kubectl` or `systemctl`", ""},
      {"via", choice, "RUNTIME", "",
       "with --endpoints and --nemesis: reach members in containers or pods through this program, instead of ssh",
       "docker|podman|kubectl"},
      {"with", list, "NAME=VALUE,…", "", "parameters of --actions-file or --via", ""},
      {"dry-run", flag, "", "",
       "with --endpoints: only print the plan; for faults, that finds each member on its host or in its container", "",
       rare, run_only, no_runs},
      {"max-outage", duration, "DURATION", "", "with --endpoints: fail if no write succeeds for longer than this", ""},
      {"quiet-for", duration, "DURATION", "",
       "watch until the cluster has been quiet for this long (default: 15s after a command, 2s after each action or "
       "fault)",
       ""},
      {"expect-voters", number, "N", "",
       "with --endpoints: number of voters at the end (default: no fewer than at the start)", ""},
      {"repair", flag, "", "", "start the command although a member is down or differs; all must be sound afterwards",
       ""},
      {"allow-quorum-loss", flag, "", "",
       "start the command, the actions or the faults although the cluster may lose its quorum", ""},
      {"allow-no-effect", flag, "", "", "pass although the command, an action or the marks had no visible effect", ""},
  });
}

// Adds the options of `run` that a hunt or a suite passes on. An option among `own` keeps the text that it has there.
std::vector<OptionSpec> with_options_of_runs(Parents parents, const std::vector<OptionSpec>& own) {
  constexpr std::string_view condition = "with --preset: ";
  std::vector<OptionSpec> options = run_options();
  std::erase_if(options, [&](const OptionSpec& option) {
    const bool is_passed_on = option.parents == parents || option.parents == hunt_and_suite;
    return !is_passed_on || std::ranges::count(own, option.name, &OptionSpec::name) > 0;
  });
  for (OptionSpec& option : options) {
    // The parent samples what is not given, and adds --preset itself.
    if (option.name != "target") option.fallback = "";
    if (option.help.starts_with(condition)) option.help.erase(0, condition.size());
  }
  const auto is_of_system = [&](const OptionSpec& option) { return option.section == options.front().section; };
  options.insert(std::ranges::find_if_not(options, is_of_system), own.begin(), own.end());
  return options;
}

}  // namespace

std::vector<OptionSpec> check_options() {
  const std::vector<OptionSpec> own = in_sections({
      heading("The check"),
      {"time-limit", duration, "DURATION", "", "time limit of the check; the verdict is then unknown", "", usual},
      {"together", flag, "", "", "merge the files by timestamp into one history", ""},
      {"durable", flag, "", "", "report an acknowledged append that is in no final read, at every level", ""},
      {"stop-at-first", flag, "", "", "stop at the first invalid key, and leave the others undecided", ""},
      heading("Files to write"),
      writing(Output::page, {"report", text, "FILE", "", "write the HTML report", "", usual}),
      writing(Output::minimal_history,
              {"minimal", text, "FILE", "", "write the smallest counterexample found, as a history", "", usual}),
      writing(Output::certificate,
              {"certificate", text, "FILE", "", "write the certificate of the verdict, for `faultline verify`", ""}),
  });
  return joined(meaning_options(), own);
}

std::vector<OptionSpec> shrink_options() {
  const std::vector<OptionSpec> own = in_sections({
      heading("Shrinking"),
      {"faults", flag, "", "",
       "shrink the faults of a live run, by running it again with fewer; --time-limit is then 10m", "", usual},
      {"time-limit", duration, "DURATION", "60s", "time limit for checking and shrinking", "", usual},
      writing(
          Output::checked_later,
          {"out", text, "FILE", "",
           "output file (default: minimal.jsonl); a simulated run gets scenario.json, the file of a run goes into its "
           "directory, and with --faults it is a directory",
           "", usual}),
      finding_option(),
      {"candidates", number, "N", "2000", "maximum number of smaller schedules to try", ""},
      parallel_trials_option(),
      writing(Output::scenario,
              {"save", text, "FILE", "", "also save the scenario of a simulated run as a regression test", ""}),
      deterministic_option(),
  });
  return joined(own, meaning_options());
}

std::vector<OptionSpec> init_options() {
  return in_sections({
      heading("A description and a client"),
      {"client", choice, "LANGUAGE", "python",
       "language of the client; http and lines map operations to requests, without a program", language_choices(),
       usual},
      {"from", text, "SOURCE", "",
       "copy this example or shipped system, or describe the containers of this Compose file", "", usual},
      {"bare", flag, "", "", "omit the example server", "", usual},
      {"proto", text, "FILE", "", "with --client grpc: the .proto file of the service", ""},
      {"model", choice, "LANGUAGE", "", "also write a model program in this language", "python|go"},
      {"properties", flag, "", "", "also write a model program with example rules about a whole history", ""},
      {"decoder", flag, "", "", "also write a decoder program for the messages between nodes", ""},
      nodes_of_option(),
      heading("A nightly job"),
      {"ci", choice, "SERVICE", "", "write a campaign and the workflow that runs it, at the top of your repository",
       "github|gitlab", usual},
      {"system", text, "FILE.toml", "", "with --ci: test this description, or the one in this directory", "", usual},
      {"target", choice, "TARGET", "", "with --ci: test the etcd of the runner's distribution", "etcd", usual},
      {"binary", text, "PROGRAM", "", "with --ci: test this etcd", "", usual},
      {"endpoints", list, "URL,…", "", "with --ci: test a cluster that is already running", "", usual},
      {"nemesis", list, "FAULTS", "", "with --endpoints: faults to inject, over SSH or --via (default: none)",
       "none|partition|clock-skew|kill|pause|packet", usual},
      {"via", choice, "RUNTIME", "", "with --nemesis: reach members in containers or pods through this program",
       "docker|podman|kubectl"},
      {"with", list, "NAME=VALUE,…", "", "parameters of --via", ""},
      {"build", text, "COMMAND", "",
       "with --ci: shell command that builds or fetches the system, run at the top of the repository", "", usual},
      {"package", text, "URL", "",
       "with --ci: where the job gets Faultline; git+URL[@COMMIT], or a static archive (default: the origin and commit "
       "of this build)",
       "", usual},
  });
}

std::vector<OptionSpec> doctor_options() {
  const std::vector<OptionSpec> own = in_sections({
      heading("What to test"),
      with_role(system_option(), usual),
      {"target", choice, "TARGET", "",
       "shipped system to test; with --inventory, the system on the nodes (default: the inventory's first, or etcd)",
       live_choices().targets, usual},
      {"heal", flag, "", "", "clean up after a run that was killed", "", usual},
      heading("Testing a description"),
      {"check-client", flag, "", "", "with --system: test only the client, and inject no faults", "", usual},
      {"upgrade-to", list, "PROGRAM,…", "", "also start this version of the described server", ""},
      {"nodes", number, "N", "3", "with --system: number of nodes", ""},
      {"operation-timeout", duration, "DURATION", "5s", "with --system: timeout of one operation", ""},
      compose_option(),
      nodes_of_option(),
      heading("Other machines"),
      {"inventory", text, "FILE.toml", "",
       "test the remote nodes of this inventory, and list what a run would change there", "", usual},
      yes_option(),
      {"endpoints", list, "URL,…", "",
       "check that this running cluster can be tested; with --heal, remove the keys that killed runs left in it", "",
       usual},
  });
  return joined(own, access_options());
}

std::vector<OptionSpec> run_options() {
  return joined(joined(system_and_client_options(), fault_and_check_options()),
                joined(cluster_options(), access_options()));
}

std::vector<OptionSpec> sim_options() {
  const Choices simulated = simulated_choices();
  return in_sections({
      heading("The simulation"),
      {"target", choice, "TARGET", simulated_names().front(), "system under test", simulated.targets, usual},
      {"seeds", text, "A..B", "1..100", "range of seeds to run", "", usual, run_only, no_runs},
      {"keep-going", flag, "", "", "run all seeds, and count those with a finding", "", usual, run_only, no_runs},
      {"threads", number, "N", "0", "number of seeds to run in parallel; 0 uses all cores", "", rare, run_only,
       no_runs},
      writing(Output::runs, {"out", text, "DIR", "runs", "parent directory of the runs that have a finding", "", usual,
                             run_only, no_runs}),
      heading("Each run"),
      {"workload", choice, "WORKLOAD", "", "workload that the clients run (default: random per seed)",
       simulated.workloads, usual},
      {"nemesis", list, "FAULTS", "", "faults to inject; all of them are enabled", simulated.packages, usual},
      {"preset", choice, "PRESET", "", "named set of fault groups (default: the preset `default`)", preset_choices()},
      {"nodes", number, "N", "", "number of nodes (default: random per seed)", "", usual},
      {"concurrency", number, "C", "", "number of concurrent clients (default: random per seed)", ""},
      {"keys", number, "K", "", "number of keys (default: random per seed)", ""},
      {"rate", rate, "RATE", "", "operations per second of virtual time (default: random per seed)", ""},
      {"reads", choice, "PATH", "", "read path (default: random per seed, but never local)", "index|lease|local"},
      {"time-limit", duration, "DURATION", "",
       "duration of the workload and the faults, in virtual time (default: random per seed)", "", usual},
      {"operation-timeout", duration, "DURATION", "", "timeout of one operation (default: random per seed)", ""},
      {"options", list, "KEY=VALUE,…", "", "other options of a simulated run, as in fsync=off,snapshot_entries=16", ""},
      heading("Checking"),
      consistency_option(),
      {"detectors", choice, "WHICH", "all", "check invariants, liveness and the history, or only the history",
       "all|history"},
  });
}

std::vector<OptionSpec> replay_options() {
  return in_sections({
      heading("What is replayed"),
      {"system", text, "FILE.toml", "",
       "the description to test, instead of the recorded one; it also replaces the copy in a bundle", "", usual},
      {"binary", text, "PROGRAM", "", "the server program to test, instead of the recorded one", "", usual},
      finding_option(),
      {"in", choice, "WORLD", "", "replay in the simulator or live (default: where it was recorded)", "sim|live"},
      deterministic_option(),
      heading("How it runs"),
      {"confirm", flag, "", "", "confirm a fix: replay until the finding recurs, or chance cannot explain its absence",
       "", usual},
      {"tries", number, "N", "",
       "replay a live run up to N times, until the finding recurs (default: 1); with --confirm, --bisect or a saved "
       "finding, the default is what its rate requires",
       "", usual},
      writing(Output::checked_later,
              {"save", text, "PATH", "",
               "run nothing, and save the finding as a regression test: in FILE.toml, or in a directory", "", usual}),
      {"bisect", flag, "", "",
       "as --confirm, with the exit codes of `git bisect run`: 125 if the system cannot be tested", ""},
      parallel_trials_option(),
      writing(Output::runs, {"out", text, "DIR", "runs", "parent directory of the run directories of live runs", ""}),
      {"check-time-limit", duration, "DURATION", "60s", "time limit of the check; the verdict is then unknown", ""},
  });
}

std::vector<OptionSpec> campaign_options() {
  return {
      writing(Output::campaign,
              {"out", text, "DIR", "", "output directory, or an earlier one to resume (default: campaigns/NAME/UTC)",
               "", usual}),
      {"shard", text, "I/N", "", "run shard I of N (default: from the CI's environment variables, or all runs)", "",
       usual},
      writing(
          Output::nights,
          {"history", text, "DIR", "",
           "directory that keeps a small file per campaign, for trends (default: from the campaign file)", "", usual}),
      {"budget", duration, "DURATION", "",
       "time after which no run starts (default: budget.total of the campaign file)", "", usual},
      {"parallel", number, "N", "", "number of parallel runs (default: from the campaign file, or one per core)", "",
       usual},
      {"dry-run", flag, "", "", "print the plan, its time and its disk use, and run nothing", "", usual},
      deterministic_option(),
  };
}

std::vector<OptionSpec> hunt_options() {
  const std::vector<OptionSpec> own = in_sections({
      heading("The hunt"),
      {"budget", duration, "DURATION", "10m", "how long to hunt; a longer one extends a hunt that --out names", "",
       usual},
      {"workload", list, "WORKLOAD,…", "",
       "workloads to run, the main one first (default: all that the system supports)", live_choices().workloads, usual},
      {"nemesis", list, "FAULTS", "", "faults to inject (default: all that the system supports)",
       live_choices().packages, usual},
      {"known", text, "FILE.toml", "",
       "findings that do not fail the hunt, as [[known]] tables of a campaign; `etcd` names the shipped list", "",
       usual},
      writing(Output::campaign, {"out", text, "DIR", "",
                                 "output directory, or an earlier one to resume (default: hunts/NAME/UTC)", "", usual}),
      {"parallel", number, "N", "", "number of parallel runs (default: as many as keep the cores busy)", "", usual},
      {"seed", number, "SEED", "", "seed from which the seeds of the runs are derived (default: random)", ""},
      {"time-limit", duration, "DURATION", "", "duration of one run (default: 80 election times, at least 25s)", ""},
      {"episodes", number, "N", "", "also end once N composed episodes have been played, and make no other runs", ""},
      {"regressions", text, "DIR", "", "regression tests to run first (default: `regressions` beside the description)",
       ""},
      heading("In CI"),
      {"shard", text, "I/N", "", "hunt as shard I of N (default: from the CI's environment variables)", ""},
      writing(Output::nights,
              {"history", text, "DIR", "",
               "directory that keeps a small file per hunt, to distinguish new findings from old ones", ""}),
  });
  return with_options_of_runs(hunt_too, own);
}

std::vector<OptionSpec> suite_options() {
  const std::vector<OptionSpec> own = in_sections({
      heading("The suite"),
      {"list", flag, "", "", "list the tests, and run nothing", "", usual},
      {"test", list, "NAME,…", "",
       "run only these tests, several times each; a name is TEST, TEST:VARIANT or TEST:VARIANT:RESTART", "", usual},
      {"failed", flag, "", "",
       "run again what failed or was not tested last time; it reads the last result, or that in --out", "", usual},
      writing(Output::suite, {"out", text, "DIR", "", "output directory (default: suites/NAME/UTC)", "", usual}),
      {"parallel", number, "N", "", "number of parallel clusters (default: as many as keep the cores busy)", "", usual},
      {"seed", number, "SEED", "", "seed from which the seeds of the runs are derived (default: random)", ""},
      {"workload", choice, "WORKLOAD", "", "requests of the tests (default: the first that the system supports)",
       "kv-append|cas-register|register"},
      {"nemesis", list, "FAULTS", "", "faults that tests may use (default: all that the system supports)",
       live_choices().packages},
      {"without", list, "FAULTS", "", "leave out the tests that need these faults", live_choices().packages},
      heading("In CI"),
      {"known", text, "FILE.toml", "",
       "findings that do not fail the suite: a campaign file, or only its [[known]] tables", "", usual},
      {"baseline", text, "DIR", "", "an earlier suite's directory or suite.json: fail only for what is new since then",
       "", usual},
      {"budget", duration, "DURATION", "", "time after which no further test starts; the result says what was left out",
       "", usual},
      {"shard", text, "I/N", "", "run shard I of N; `faultline merge` joins the results", ""},
  });
  return with_options_of_runs(hunt_and_suite, own);
}

std::vector<OptionSpec> bundle_options() {
  return {
      writing(Output::checked_later,
              {"out", text, "DIR", "finding", "output directory; it must be new or empty", "", usual}),
      {"replace", flag, "", "", "replace what the output directory has, once the new copy is complete", "", usual},
      with_role(finding_option(), usual),
  };
}

std::vector<OptionSpec> merge_options() {
  return {
      writing(Output::checked_later, {"out", text, "DIR", "merged", "output directory", "", usual}),
      writing(
          Output::nights,
          {"history", text, "DIR", "",
           "directory that keeps a small file per campaign, for trends (default: from the campaign file)", "", usual}),
  };
}

std::vector<OptionSpec> verify_options() {
  return {
      {"format", choice, "FORMAT", "auto", "file format of the history", formats, usual},
      {"fields", list, "NAME=VALUE,…|FILE", "", "how to read the file's fields and words, as for `faultline check`", "",
       usual},
      {"order", choice, "ORDER", "auto", "order the events by line or by timestamp", orders},
      {"independent", flag, "", "", "read every client value as [key value]", ""},
      {"together", flag, "", "", "merge the files by timestamp into one history", "", usual},
      with_role(model_program_option("the model program that the certificate was made with"), usual),
  };
}

std::vector<OptionSpec> report_options() {
  return {
      {"check-time-limit", duration, "DURATION", "60s", "time limit of the check; the verdict is then unknown", "",
       usual},
      {"memory-limit", size, "SIZE", "", "memory limit of the search (default: half of the free memory)", "", usual},
      {"threads", number, "N", "0", "number of threads that check keys in parallel; 0 uses all cores", "", usual},
  };
}

std::vector<OptionSpec> serve_options() {
  return {
      {"port", number, "PORT", "", "port to listen on (default: 7117, or a free one); 0 takes any free port", "",
       usual},
      {"bind", text, "ADDRESS", "127.0.0.1",
       "address to listen on: there is no password, so any address but the loopback exposes all runs", "", usual},
  };
}

std::vector<OptionSpec> maelstrom_options() { return in_sections(maelstrom_flags(maelstrom_choices())); }

std::vector<OptionSpec> output_options() {
  std::vector<OptionSpec> options = in_sections({
      heading("Output"),
      {"json", flag, "", "", "print the result as JSON", "", usual},
      {"events", choice, "FORMAT", "text", "format of the progress and logs on stderr", "text|jsonl"},
      {"quiet", flag, "", "", "print only the result", ""},
      {"verbose", flag, "", "", "print details and logs too", "", usual},
      {"color", choice, "WHEN", "auto", "use colours in the result", "auto|always|never"},
      {"open", flag, "", "", "open the report when it is written", ""},
      {"help", flag, "", "", "print the usual options", ""},
      {"help-all", flag, "", "", "print all options", ""},
  });
  // A parent reads the output of its runs.
  for (OptionSpec& option : options) option.heirs = no_runs;
  return options;
}

}  // namespace faultline::cli::option_tables
