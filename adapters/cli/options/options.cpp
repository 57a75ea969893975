#include "options.hpp"

#include <faultline/context.hpp>
#include <faultline/formats.hpp>
#include <faultline/isolation.hpp>
#include <faultline/text.hpp>
#include <faultline/time.hpp>

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <limits>
#include <utility>

#include "catalogue.hpp"
#include "choices.hpp"
#include "maelstrom_flags.hpp"
#include "units.hpp"

namespace faultline::cli {

namespace {

using enum OptionKind;

constexpr const char* formats = "auto|jsonl|jepsen-edn|jepsen-log|jepsen-tsv|kv-log";
constexpr const char* orders = "auto|lines|time";

OptionSpec consistency_option() {
  return {"consistency",  text, "LEVEL", "", "consistency or isolation level to check (default: the strictest)",
          level_choices()};
}

OptionSpec model_program_option(std::string help) {
  return {"model-program", text, "COMMAND", "", std::move(help), ""};
}

// How a history is read and what it means: of every verb that judges one.
std::vector<OptionSpec> meaning_options() {
  return {
      {"model", text, "MODEL", "auto", "model to check the history against", model_choices()},
      model_program_option("check your own model or properties, a program in any language"),
      consistency_option(),
      {"format", choice, "FORMAT", "auto", "file format of the history", formats},
      {"independent", flag, "", "", "read every client value as [key value]; usually detected without this option", ""},
      {"fields", list, "NAME=VALUE,…|FILE", "",
       "how to read the file's fields and words, as in key=input.key,info=timeout; or a file of such entries", ""},
      {"order", choice, "ORDER", "auto", "order the events by line or by timestamp", orders},
      {"initial", value, "VALUE", "nil", "initial state: a value, or a list or map in JSON or EDN", ""},
      {"returns", choice, "WHAT", "ignored",
       "ignore the result of a write, put or cas, or check it as the previous value", "ignored|previous"},
      {"least-first", flag, "", "", "expect a priority queue to return its least element first", ""},
      {"capacity", number, "N", "", "capacity of a queue or stack (default: unbounded)", ""},
      {"failed-cas", choice, "MEANING", "drop", "drop a failed cas, or take it as proof that the value differed",
       "drop|observe"},
      {"nil-read", choice, "MEANING", "auto", "take a nil read as the absent value, or as an unknown one",
       "auto|value|unknown"},
      {"engine", text, "ENGINE", "auto", "force one search engine", ""},
      {"threads", number, "N", "0", "number of threads that check keys in parallel; 0 uses all cores", ""},
      {"memory-limit", size, "SIZE", "", "memory limit of the search (default: half of the free memory)", ""},
  };
}

std::vector<OptionSpec> with_meaning(std::vector<OptionSpec> own) {
  std::vector<OptionSpec> all = meaning_options();
  all.insert(all.end(), own.begin(), own.end());
  return all;
}

std::vector<OptionSpec> check_options() {
  return with_meaning({
      {"time-limit", duration, "DURATION", "", "time limit of the check; the verdict is then unknown", ""},
      {"together", flag, "", "", "merge the files by timestamp into one history", ""},
      {"durable", flag, "", "", "report an acknowledged append that is in no final read, at every level", ""},
      {"stop-at-first", flag, "", "", "stop at the first invalid key, and leave the others undecided", ""},
      {"certificate", text, "FILE", "", "write the certificate of the verdict, for `faultline verify`", ""},
      {"report", text, "FILE", "", "write the HTML report", ""},
      {"minimal", text, "FILE", "", "write the smallest counterexample found, as a history", ""},
  });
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

std::vector<OptionSpec> shrink_options() {
  return with_meaning({
      deterministic_option(),
      {"time-limit", duration, "DURATION", "60s", "time limit for checking and shrinking", ""},
      {"out", text, "FILE", "",
       "output file (default: minimal.jsonl, or scenario.json for a simulated run; for a run, in its directory); with "
       "--faults, a directory",
       ""},
      {"save", text, "FILE", "", "also save the scenario of a simulated run as a regression test", ""},
      {"candidates", number, "N", "2000", "maximum number of smaller schedules to try", ""},
      {"faults", flag, "", "",
       "shrink the faults of a live run, by running it again with fewer; --time-limit is then 10m", ""},
      finding_option(),
      parallel_trials_option(),
  });
}

// Of a cluster that is already running.
std::vector<OptionSpec> access_options() {
  return {
      {"cacert", text, "FILE", "",
       "CA certificate, client certificate and client key for TLS (default: etcdctl's environment variables)", ""},
      {"cert", text, "FILE", "", "", ""},
      {"key", text, "FILE", "", "", ""},
      {"user", text, "NAME[:PASSWORD]", "",
       "user name and password for the cluster (default: the environment variables of etcdctl or redis-cli)", ""},
      {"password-file", text, "FILE", "", "", ""},
  };
}

std::vector<OptionSpec> with_access(std::vector<OptionSpec> own) {
  const std::vector<OptionSpec> access = access_options();
  const auto endpoints =
      std::find_if(own.begin(), own.end(), [](const OptionSpec& option) { return option.name == "endpoints"; });
  own.insert(endpoints + 1, access.begin(), access.end());
  return own;
}

OptionSpec system_option() {
  return {"system", text, "FILE.toml", "", "description of your own system; `faultline init` writes one", ""};
}
OptionSpec compose_option() {
  return {"compose", text, "FILE.yml", "", "with --system: use the containers of this Compose file as nodes", ""};
}
OptionSpec nodes_of_option() {
  return {
      "nodes-of", list, "SERVICE,…", "", "Compose services that are nodes (default: those with the most common image)",
      ""};
}

std::vector<OptionSpec> init_options() {
  return {
      {"client", choice, "LANGUAGE", "python",
       "language of the client; http and lines map operations to requests, without a program", language_choices()},
      {"proto", text, "FILE", "", "with --client grpc: the .proto file of the service", ""},
      {"model", choice, "LANGUAGE", "", "also write a model program in this language", "python|go"},
      {"properties", flag, "", "", "also write a model program with example rules about a whole history", ""},
      {"decoder", flag, "", "", "also write a decoder program for the messages between nodes", ""},
      {"bare", flag, "", "", "omit the example server", ""},
      {"from", text, "SOURCE", "",
       "copy this example or system of the catalogue, or describe the containers of this Compose file", ""},
      nodes_of_option(),
  };
}

OptionSpec yes_option() {
  return {"yes", flag, "", "", "with --inventory, --actions-file or --command: do not ask first", ""};
}

std::vector<OptionSpec> doctor_options() {
  return with_access({
      {"heal", flag, "", "", "clean up after a run that was killed", ""},
      {"upgrade-to", list, "PROGRAM,…", "", "also start this version of the described server", ""},
      system_option(),
      compose_option(),
      nodes_of_option(),
      {"check-client", flag, "", "", "with --system: test only the client, and inject no faults", ""},
      {"nodes", number, "N", "3", "with --system: number of nodes", ""},
      {"operation-timeout", duration, "DURATION", "5s", "with --system: timeout of one operation", ""},
      {"inventory", text, "FILE.toml", "",
       "test the remote nodes of this inventory, and list what a run would change there", ""},
      {"target", choice, "TARGET", "",
       "catalogue system to test; with --inventory, the system on the nodes (default: the inventory's first, or etcd)",
       live_choices().targets},
      yes_option(),
      {"endpoints", list, "URL,…", "",
       "check that this running cluster can be tested; with --heal, remove the keys that killed runs left in it", ""},
  });
}

std::vector<OptionSpec> run_options() {
  const Choices live = live_choices();
  return with_access({
      {"target", choice, "TARGET", target_facts.front().name, "system under test", live.targets},
      system_option(),
      compose_option(),
      nodes_of_option(),
      {"endpoints", list, "URL,…", "",
       "test a cluster that is already running; if no URL follows, $ETCDCTL_ENDPOINTS is used", ""},
      {"cluster", flag, "", "", "with --endpoints: take the endpoints from the member list, and require every member",
       ""},
      {"command", text, "TEXT", "",
       "with --endpoints: test while this shell command runs; also `-- COMMAND…` at the end of the line", ""},
      {"actions-file", text, "FILE", "",
       "with --endpoints: strike with the actions of this file, or with the shipped `kubectl` or `systemctl`", ""},
      {"with", list, "NAME=VALUE,…", "", "parameters of --actions-file", ""},
      {"dry-run", flag, "", "", "print what --actions-file or --command would execute, and contact nothing", ""},
      {"max-outage", duration, "DURATION", "", "with --endpoints: fail if no write succeeds for longer than this", ""},
      {"quiet-for", duration, "DURATION", "",
       "watch until the cluster has been quiet for this long (default: 15s after a command, 2s after each action)", ""},
      {"expect-voters", number, "N", "",
       "with --endpoints: number of voters at the end (default: no fewer than at the start)", ""},
      {"repair", flag, "", "", "start the command although a member is down or differs; all must be sound afterwards",
       ""},
      {"allow-quorum-loss", flag, "", "", "start the command or the actions although the cluster has no voter to spare",
       ""},
      {"allow-no-effect", flag, "", "", "pass although the command, an action or the marks had no visible effect", ""},
      {"workload", choice, "WORKLOAD", "register", "workload that the clients run", live.workloads},
      model_program_option("your own model or properties, a program that may also propose the operations"),
      consistency_option(),
      {"mvcc", list, "NAME=VALUE,…", "", "mvcc: pin settings that are random per seed; also --set mvcc.NAME=VALUE", ""},
      {"maelstrom", list, "NAME=VALUE,…", "",
       "settings of --target maelstrom, such as latency=100ms; also --set maelstrom.NAME=VALUE", ""},
      {"avoid", list, "CLASS,…", "", "mvcc: use settings that avoid these known findings", avoid_choices()},
      {"nemesis", list, "FAULTS", "partition,kill,pause", "fault groups to inject", live.packages},
      {"preset", choice, "PRESET", "",
       "sample dense, nested faults, the load and the settings from the seed; `hunt` takes all faults",
       preset_choices()},
      {"without", list, "FAULTS", "", "with --preset: exclude these fault groups", live.packages},
      {"recovery-time", duration, "DURATION", "",
       "with --preset: duration of a failover, which scales all faults (default: 1s)", ""},
      {"election-time", duration, "DURATION", "",
       "with --preset: time from the loss of a leader to the next one, which scales composed episodes (default: half "
       "of the recovery time)",
       ""},
      {"episode", list, "PART=WORD,…", "", "with --preset: compose only episodes that have these parts", ""},
      {"episodes", number, "N", "",
       "with --preset: end after N composed episodes; 0 takes patterns (default: random per seed)", ""},
      {"experience", text, "FILE", "", "with --preset: the hunt.json whose untried parts and file calls come first",
       ""},
      {"aim", text, "JSON", "",
       "with --preset: also inject a fault at a log line, a file call, an election or an action", ""},
      {"landmarks", flag, "", "", "write landmarks.json, which lists what --aim can wait for", ""},
      {"actions", list, "NAME,…", "",
       "perform only these actions of --actions-file, or of the description, where it adds `actions` to --nemesis", ""},
      {"schedule", text, "FILE", "", "inject the faults of this schedule instead of random ones", ""},
      {"require-faults", choice, "WHICH", "",
       "the result is unknown if one of these did not happen (default: each fault of --schedule, the groups of "
       "--nemesis, otherwise none)",
       "none|groups|each"},
      {"prepare-for", list, "FAULTS", "",
       "with --schedule: set the cluster up for these fault groups, as in the run that the schedule came from",
       live.packages},
      {"mark", text, "FILE", "",
       "show faults that you inject yourself: each line appended to this file starts one, and the line `end` ends it",
       ""},
      {"binary", text, "PROGRAM", "",
       "server program to run for " + cluster_targets(", ") +
           " (default: found in PATH), or a Maelstrom node; also --bin",
       ""},
      {"upgrade-to", list, "PROGRAM,…", "", "the next version of the server program, or several, to test an upgrade",
       ""},
      {"rollback", flag, "", "", "promise that an upgrade can be rolled back, and test that too", ""},
      {"log-entries", number, "N", "",
       "etcd: take a snapshot every N entries and keep N, so that lagging members get snapshots", ""},
      {"server-flags", text, "FLAGS", "", "more flags for the daemon, separated by spaces; also --set etcd.FLAG=VALUE",
       ""},
      {"inventory", text, "FILE.toml", "", "run the nodes on the remote hosts of this inventory, over ssh", ""},
      yes_option(),
      {"nodes", number, "N", "3", "number of nodes", ""},
      {"concurrency", number, "C", "10", "number of concurrent clients", ""},
      {"keys", number, "K", "10", "number of keys", ""},
      {"rate", rate, "RATE", "500/s",
       "operations per second of all clients together; with --endpoints the default is 50/s", ""},
      {"ttl", duration, "DURATION", "10s", "lease TTL of the workloads lock, fenced-lock and lease", ""},
      {"time-limit", duration, "DURATION", "30s",
       "duration of the workload and the faults; with a command, its limit (then 1h by default)", ""},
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
      {"gomaxprocs", number, "N", "", "set GOMAXPROCS for the nodes, unless their description sets it", ""},
      {"recovers-within", duration, "DURATION", "",
       "time allowed for the cluster to serve again after healing (default: 30s)", ""},
      {"fails-over-within", duration, "DURATION", "",
       "time allowed for a connected majority to serve writes again (raftd and etcd: 10s)", ""},
      {"skip-hashkv", flag, "", "", "etcd: compare the members without HashKV, which reads the whole database", ""},
      {"protocol", choice, "PROTOCOL", "", "etcd: use gRPC or the JSON gateway (default: whichever the port serves)",
       "auto|grpc|json"},
      {"reads", choice, "PATH", "", "read path of the target (default: its linearizable one)", reads_choices()},
      {"max-clock-drift", share, "SHARE", "0.01", "clock drift that raftd's lease reads tolerate; 0.01 is 1 %", ""},
      {"fsync", choice, "WHEN", "always", "fsync policy of the nodes: " + fsync_by_target(), fsync_choices()},
      {"network", choice, "KIND", "auto", "connect the nodes through network namespaces or the fault proxy",
       "auto|namespaces|proxy"},
      {"seed", number, "SEED", "", "seed of the workload and the faults (default: random)", ""},
      deterministic_option(),
      {"guest-path", text, "PATH", "",
       "with --deterministic: PATH in the guest (default: yours for a described system)", ""},
      {"online", flag, "", "", "check during the run, and stop it within a second of a proved violation", ""},
      {"keep-going", flag, "", "", "with --online: report a violation, and run to the end", ""},
      {"messages", flag, "", "", "read the messages between the nodes, and check Raft's rules on them", ""},
      {"out", text, "DIR", "runs", "parent directory of the run directories", ""},
      {"check-time-limit", duration, "DURATION", "60s", "time limit of the check; the verdict is then unknown", ""},
      {"memory-limit", size, "SIZE", "", "memory limit of the search (default: half of the free memory)", ""},
      {"threads", number, "N", "0", "number of threads that check keys in parallel; 0 uses all cores", ""},
  });
}

std::vector<OptionSpec> sim_options() {
  const Choices simulated = simulated_choices();
  return {
      {"seeds", text, "A..B", "1..100", "range of seeds to run", ""},
      {"target", choice, "TARGET", simulated_names().front(), "system under test", simulated.targets},
      consistency_option(),
      {"workload", choice, "WORKLOAD", "", "workload that the clients run (default: random per seed)",
       simulated.workloads},
      {"nemesis", list, "FAULTS", "", "fault groups to inject; all of them are enabled", simulated.packages},
      {"preset", choice, "PRESET", "", "named set of fault groups (default: the preset `default`)", preset_choices()},
      {"nodes", number, "N", "", "number of nodes (default: random per seed)", ""},
      {"concurrency", number, "C", "", "number of concurrent clients (default: random per seed)", ""},
      {"keys", number, "K", "", "number of keys (default: random per seed)", ""},
      {"rate", rate, "RATE", "", "operations per second of virtual time (default: random per seed)", ""},
      {"reads", choice, "PATH", "", "read path (default: random per seed, but never local)", "index|lease|local"},
      {"time-limit", duration, "DURATION", "",
       "duration of the workload and the faults, in virtual time (default: random per seed)", ""},
      {"operation-timeout", duration, "DURATION", "", "timeout of one operation (default: random per seed)", ""},
      {"options", list, "KEY=VALUE,…", "", "other options of a simulated run, as in fsync=off,snapshot_entries=16", ""},
      {"detectors", choice, "WHICH", "all", "check invariants, liveness and the history, or only the history",
       "all|history"},
      {"keep-going", flag, "", "", "run all seeds and count the failures", ""},
      {"threads", number, "N", "0", "number of seeds to run in parallel; 0 uses all cores", ""},
      {"out", text, "DIR", "runs", "parent directory of the run directories of failures", ""},
  };
}

std::vector<OptionSpec> replay_options() {
  return {
      {"in", choice, "WORLD", "", "replay in the simulator or live (default: where it was recorded)", "sim|live"},
      deterministic_option(),
      {"system", text, "FILE.toml", "", "the description to test, instead of the recorded one or a bundle's copy", ""},
      {"binary", text, "PROGRAM", "", "the server program to test, instead of the recorded one", ""},
      finding_option(),
      {"tries", number, "N", "",
       "replay a live run up to N times, until the finding recurs (default: 1; with --confirm, --bisect or a saved "
       "finding, as its rate requires)",
       ""},
      {"confirm", flag, "", "", "confirm a fix: replay until the finding recurs, or chance cannot explain its absence",
       ""},
      {"bisect", flag, "", "",
       "as --confirm, with the exit codes of `git bisect run`: 125 if the system cannot be tested", ""},
      {"save", text, "PATH", "",
       "run nothing, and save the finding as a regression test: in FILE.toml, or in a directory", ""},
      parallel_trials_option(),
      {"out", text, "DIR", "runs", "parent directory of the run directories of live runs", ""},
      {"check-time-limit", duration, "DURATION", "60s", "time limit of the check; the verdict is then unknown", ""},
  };
}

std::vector<OptionSpec> campaign_options() {
  return {
      {"out", text, "DIR", "", "output directory; reuse it to resume (default: campaigns/NAME/UTC)", ""},
      {"shard", text, "I/N", "", "run shard I of N (default: from the CI's environment variables, or all runs)", ""},
      {"history", text, "DIR", "",
       "directory that keeps a small file per campaign, for trends (default: from the campaign file)", ""},
      {"budget", duration, "DURATION", "",
       "time after which no run starts (default: budget.total of the campaign file)", ""},
      {"parallel", number, "N", "", "number of parallel runs (default: from the campaign file, or one per core)", ""},
      deterministic_option(),
      {"dry-run", flag, "", "", "print the plan, its time and its disk use, and run nothing", ""},
  };
}

std::vector<OptionSpec> hunt_options() {
  std::vector<OptionSpec> options{
      {"budget", duration, "DURATION", "10m", "how long to hunt; a longer one extends a hunt that --out names", ""},
      {"workload", list, "WORKLOAD,…", "",
       "workloads to run, the main one first (default: all that the system supports)", live_choices().workloads},
      {"nemesis", list, "FAULTS", "", "fault groups to inject (default: all that the system supports)",
       live_choices().packages},
      {"time-limit", duration, "DURATION", "", "duration of one run (default: 80 election times, at least 25s)", ""},
      {"episodes", number, "N", "", "also end once N composed episodes have been played, and make no other runs", ""},
      {"known", text, "FILE.toml", "",
       "[[known]] tables, as in a campaign: these findings do not fail the hunt; `etcd` names the shipped list", ""},
      {"regressions", text, "DIR", "", "regression tests to run first (default: `regressions` beside the description)",
       ""},
      {"seed", number, "SEED", "", "seed from which the seeds of the runs are derived (default: random)", ""},
      {"out", text, "DIR", "", "output directory; reuse it to resume (default: hunts/NAME/UTC)", ""},
      {"shard", text, "I/N", "", "hunt as shard I of N (default: from the CI's environment variables)", ""},
      {"history", text, "DIR", "",
       "directory that keeps a small file per hunt, to distinguish new findings from old ones", ""},
      {"parallel", number, "N", "", "number of parallel runs (default: as many as keep the cores busy)", ""},
  };
  std::vector<OptionSpec> of_runs = run_options();
  std::erase_if(of_runs,
                [](const OptionSpec& option) { return std::ranges::count(options_of_hunted_runs, option.name) == 0; });
  for (OptionSpec& option : of_runs) option.fallback = option.name == "target" ? option.fallback : "";
  options.insert(options.begin(), of_runs.begin(), of_runs.end());
  return options;
}

std::vector<OptionSpec> suite_options() {
  const std::vector<std::string> of_hunts_only = split(
      "compose nodes-of inventory yes deterministic consistency model-program mvcc avoid without actions "
      "recovery-time election-time messages",
      ' ');
  std::vector<OptionSpec> options = run_options();
  std::erase_if(options, [&](const OptionSpec& option) {
    const bool is_passed_on = option.name == "reads" || std::ranges::count(options_of_hunted_runs, option.name) > 0;
    return !is_passed_on || std::ranges::count(of_hunts_only, option.name) > 0;
  });
  for (OptionSpec& option : options) option.fallback = option.name == "target" ? option.fallback : "";
  const std::vector<OptionSpec> own{
      {"list", flag, "", "", "list the tests and their variants, and run nothing", ""},
      {"test", list, "NAME,…", "", "play only these, several times: TEST, TEST:VARIANT or TEST:VARIANT:RESTART", ""},
      {"failed", flag, "", "",
       "play only what failed, was blocked or was not run in the last result, or in that in --out", ""},
      {"workload", choice, "WORKLOAD", "", "requests of the tests (default: the first that the system supports)",
       "kv-append|cas-register|register"},
      {"nemesis", list, "FAULTS", "", "fault groups that tests may use (default: all that the system supports)",
       live_choices().packages},
      {"without", list, "FAULTS", "", "leave out the tests that need these fault groups", live_choices().packages},
      {"known", text, "FILE.toml", "",
       "a campaign file, or only its [[known]] tables: these findings do not fail the suite", ""},
      {"baseline", text, "DIR", "", "an earlier suite's directory or suite.json: fail only for what is new since then",
       ""},
      {"budget", duration, "DURATION", "", "time after which no further test starts; the result says what was left out",
       ""},
      {"shard", text, "I/N", "", "play shard I of N; `faultline merge` joins the results", ""},
      {"seed", number, "SEED", "", "seed from which the seeds of the runs are derived (default: random)", ""},
      {"out", text, "DIR", "", "output directory (default: suites/NAME/UTC)", ""},
      {"parallel", number, "N", "", "number of parallel clusters (default: as many as keep the cores busy)", ""},
  };
  options.insert(options.end(), own.begin(), own.end());
  return options;
}

std::vector<OptionSpec> bundle_options() {
  return {
      {"out", text, "DIR", "finding", "output directory; it must be new or empty", ""},
      {"replace", flag, "", "", "replace the bundle in the output directory, once the new one is complete", ""},
      finding_option(),
  };
}

std::vector<OptionSpec> merge_options() {
  return {
      {"out", text, "DIR", "merged", "output directory", ""},
      {"history", text, "DIR", "",
       "directory that keeps a small file per campaign, for trends (default: from the campaign file)", ""},
  };
}

std::vector<OptionSpec> verify_options() {
  return {
      {"format", choice, "FORMAT", "auto", "file format of the history", formats},
      {"independent", flag, "", "", "read every client value as [key value]", ""},
      {"fields", list, "NAME=VALUE,…|FILE", "", "how to read the file's fields and words, as for `faultline check`",
       ""},
      {"order", choice, "ORDER", "auto", "order the events by line or by timestamp", orders},
      {"together", flag, "", "", "merge the files by timestamp into one history", ""},
      model_program_option("the model program that the certificate was made with"),
  };
}

std::vector<OptionSpec> report_options() {
  return {
      {"check-time-limit", duration, "DURATION", "60s", "time limit of the check; the verdict is then unknown", ""},
      {"memory-limit", size, "SIZE", "", "memory limit of the search (default: half of the free memory)", ""},
      {"threads", number, "N", "0", "number of threads that check keys in parallel; 0 uses all cores", ""},
  };
}

std::vector<OptionSpec> serve_options() {
  return {
      {"port", number, "PORT", "", "port to listen on; 0 takes any free port (default: 7117, or a free one)", ""},
      {"bind", text, "ADDRESS", "127.0.0.1",
       "address to listen on; there is no password, so any address but the loopback exposes all runs", ""},
  };
}

const std::vector<OptionSpec>& common_table() {
  static const std::vector<OptionSpec> table{
      {"json", flag, "", "", "print one JSON object on stdout", ""},
      {"events", choice, "FORMAT", "text", "format of the progress and logs on stderr", "text|jsonl"},
      {"quiet", flag, "", "", "print only the result", ""},
      {"verbose", flag, "", "", "print logs too", ""},
      {"color", choice, "WHEN", "auto", "use colours in the result", "auto|always|never"},
      {"open", flag, "", "", "open the report when it is written", ""},
      {"help", flag, "", "", "print this help", ""},
  };
  return table;
}

const std::vector<VerbSpec>& verb_table() {
  constexpr std::size_t many = 10'000;
  static const std::vector<VerbSpec> table{
      {"run", "[CONFIG.toml]", "run a workload against a live cluster, inject faults, and check the history",
       "faultline run --target etcd --nemesis partition --time-limit 30s", 0, 1, run_options()},
      {"sim", "", "run the same test in the deterministic simulator, for many seeds", "faultline sim --seeds 1..1000",
       0, 0, sim_options()},
      {"replay", "RUN|SCENARIO.json|REGRESSIONS",
       "repeat a run, confirm that a finding is fixed, or run regression tests", "faultline replay runs/latest", 1, 1,
       replay_options()},
      {"check", "HISTORY…", "check a recorded history for linearizability or another consistency level",
       "faultline check history.jsonl --model register", 1, many, check_options()},
      {"shrink", "HISTORY|RUN", "reduce a failing history or run to a minimal counterexample",
       "faultline shrink history.jsonl --model register", 1, 1, shrink_options()},
      {"verify", "HISTORY… CERTIFICATE", "re-check a verdict's certificate with independent code",
       "faultline verify history.jsonl certificate.json", 2, many, verify_options()},
      {"report", "RUN", "check a run directory again, and rewrite its reports", "faultline report runs/latest", 1, 1,
       report_options()},
      {"serve", "[DIR]", "browse the runs in a directory, and watch those in progress", "faultline serve runs --open",
       0, 1, serve_options()},
      {"campaign", "FILE.toml", "run a matrix of tests unattended, and report what broke and since when",
       "faultline campaign tests/campaigns/smoke.toml", 1, 1, campaign_options()},
      {"hunt", "", "look for bugs in a system, unattended and without configuration",
       "faultline hunt --target etcd --budget 10m", 0, 0, hunt_options()},
      {"maelstrom", "test|serve", "test a node written for Jepsen's Maelstrom, with Maelstrom's command line",
       "faultline maelstrom test -w lin-kv --bin ./node --node-count 3 --time-limit 20 --nemesis partition", 1, many,
       maelstrom_flags(maelstrom_choices())},
      {"suite", "", "test a Raft against the counterexample of each of its rules", "faultline suite --target raft", 0,
       0, suite_options()},
      {"bundle", "RUN", "write a failing live run as a directory for the system's maintainers, without secrets",
       "faultline bundle runs/latest --out finding", 1, 1, bundle_options()},
      {"merge", "DIR…", "merge the shards of a campaign, hunt or suite into one result",
       "faultline merge shard-1 shard-2 --out merged", 1, many, merge_options()},
      {"targets",
       "[NAME]",
       "list the systems that --target takes, or the parameters of one",
       "faultline targets postgres",
       0,
       1,
       {}},
      {"init", "[NAME]", "write a description and a client for your own system, ready to run",
       "faultline init mykv --client python", 0, 1, init_options()},
      {"doctor", "", "check what this machine supports, or test a description and its client",
       "faultline doctor --system mykv", 0, 0, doctor_options()},
      {"uninstall",
       "",
       "remove the agent and the uploads from remote nodes",
       "faultline uninstall --inventory nodes.toml",
       0,
       0,
       {{"inventory", text, "FILE.toml", "", "inventory of the nodes", ""}}},
      {"reference",
       "[TOPIC]",
       "print a reference page: options, keys, variables, finding classes, exit codes",
       "faultline reference findings",
       0,
       1,
       {}},
  };
  return table;
}

std::optional<std::string> not_a_choice(const OptionSpec& option, std::string_view text) {
  const auto choices = split(option.choices, '|');
  if (std::find(choices.begin(), choices.end(), text) != choices.end()) return std::nullopt;
  std::string message = fmt::format("'{}' is not one of {}", escape_controls(text), join(choices, ", "));
  const std::vector<std::string_view> views(choices.begin(), choices.end());
  if (const auto near = nearest(text, views); !near.empty()) message += fmt::format("; did you mean '{}'?", near);
  return message;
}

// Of the numbers that something must be left of, and not too much for its addresses or bits.
std::pair<std::uint64_t, std::uint64_t> range_of(std::string_view option) {
  if (option == "nodes" || option == "gomaxprocs") return {1, 100};
  if (option == "concurrency") return {1, static_cast<std::uint64_t>(max_workers)};
  if (option == "keys" || option == "tries") return {1, 1'000'000};
  return {0, std::numeric_limits<std::uint64_t>::max()};
}

}  // namespace

std::span<const VerbSpec> verbs() { return verb_table(); }

std::span<const OptionSpec> common_options() { return common_table(); }

const VerbSpec* find_verb(std::string_view name) {
  for (const VerbSpec& verb : verb_table()) {
    if (verb.name == name) return &verb;
  }
  return nullptr;
}

const OptionSpec* find_option(const VerbSpec& verb, std::string_view name) {
  for (const OptionSpec& option : verb.options) {
    if (option.name == name) return &option;
  }
  for (const OptionSpec& option : common_table()) {
    if (option.name == name) return &option;
  }
  return nullptr;
}

std::optional<std::string> why_not(const OptionSpec& option, std::string_view text) {
  switch (option.kind) {
    case OptionKind::text:
      if (option.name == "consistency" && find_level(text) == nullptr) return not_a_choice(option, text);
      return text.empty() ? std::optional<std::string>("needs a value") : std::nullopt;
    case flag: return text == "true" || text == "false" ? std::nullopt : std::optional<std::string>("is true or false");
    case number: {
      const auto [least, most] = range_of(option.name);
      std::uint64_t parsed = 0;
      const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), parsed);
      const bool fits = error == std::errc{} && end == text.data() + text.size() && parsed >= least && parsed <= most;
      if (fits) return std::nullopt;
      return fmt::format("needs a whole number from {} to {}", least, most);
    }
    case duration:
      return parse_duration(text).ok() ? std::nullopt
                                       : std::optional<std::string>(R"(a duration needs a unit: "30s", "5m")");
    case size:
      return parse_size(text).has_value() ? std::nullopt
                                          : std::optional<std::string>(R"(a size needs a unit: "512MiB", "4GiB")");
    case rate:
      return parse_rate(text).has_value() ? std::nullopt
                                          : std::optional<std::string>(R"(a rate needs a unit: "200/s")");
    case share:
      return parse_share(text).has_value() ? std::nullopt
                                           : std::optional<std::string>("needs a number from 0 to 1, as 0.01");
    case choice: return not_a_choice(option, text);
    case list:
      if (text.empty()) return "is an empty list: remove it";
      if (text.starts_with(',') || text.ends_with(',') || text.find(",,") != std::string_view::npos)
        return "has an empty item";
      if (option.choices.empty()) return std::nullopt;
      for (const std::string& item : split(text, ',')) {
        if (auto problem = not_a_choice(option, item)) return problem;
      }
      return std::nullopt;
    case value:
      if (!opens_collection(text) || !parse_value(text).is_string() || parse_json(text)) return std::nullopt;
      return "is neither JSON nor EDN; to give it as a string, put it in double quotes";
  }
  return std::nullopt;
}

}  // namespace faultline::cli
