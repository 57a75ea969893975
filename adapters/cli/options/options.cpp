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
#include "units.hpp"

namespace faultline::cli {

namespace {

using enum OptionKind;

constexpr const char* formats = "auto|jsonl|jepsen-edn|jepsen-log|jepsen-tsv|kv-log";
constexpr const char* orders = "auto|lines|time";

OptionSpec consistency_option() {
  return {"consistency", text, "LEVEL", "", "the level that has to hold; default: the strictest", level_choices()};
}

// How a history is read and what it means: of every verb that judges one.
std::vector<OptionSpec> meaning_options() {
  return {
      {"model", text, "MODEL", "auto", "what the object should behave as", model_choices()},
      consistency_option(),
      {"format", choice, "FORMAT", "auto", "how the history is written", formats},
      {"independent", flag, "", "", "every client value is [key value]; usually recognised without this", ""},
      {"fields", list, "FIELD=NAME,…", "",
       "names that the file gives to fields: value=arg,result=ret,key=k,process=client", ""},
      {"order", choice, "ORDER", "auto", "events happened in the order of lines, or of their times", orders},
      {"initial", value, "VALUE", "nil",
       "the state before the first operation: a value, or a list or map in JSON or EDN", ""},
      {"returns", choice, "WHAT", "ignored",
       "what a write, put or cas returned: nothing to judge, or the value it replaced", "ignored|previous"},
      {"least-first", flag, "", "", "a priority queue gives the least element first, not the greatest", ""},
      {"capacity", number, "N", "", "a queue holds so many elements at most; default: any number", ""},
      {"failed-cas", choice, "MEANING", "drop", "a failed cas says nothing, or proves value != expected",
       "drop|observe"},
      {"nil-read", choice, "MEANING", "auto", "a nil read saw the absent value, or may have seen anything",
       "auto|value|unknown"},
      {"engine", text, "ENGINE", "auto", "force one search engine", ""},
      {"threads", number, "N", "0", "search keys in parallel; 0: all cores", ""},
      {"memory-limit", size, "SIZE", "", "most memory the search may hold; default: half of what is free", ""},
  };
}

std::vector<OptionSpec> with_meaning(std::vector<OptionSpec> own) {
  std::vector<OptionSpec> all = meaning_options();
  all.insert(all.end(), own.begin(), own.end());
  return all;
}

std::vector<OptionSpec> check_options() {
  return with_meaning({
      {"time-limit", duration, "DURATION", "", "stop judging after this long: unknown", ""},
      {"together", flag, "", "", "the files are one history, recorded by several clients: merge them by time", ""},
      {"durable", flag, "", "", "an acknowledged append that is in no final read is a finding, at every level", ""},
      {"stop-at-first", flag, "", "", "leave other keys undecided once one is invalid", ""},
      {"certificate", text, "FILE", "", "write the proof of the verdict, for `faultline verify`", ""},
      {"report", text, "FILE", "", "write the page that explains the verdict", ""},
      {"minimal", text, "FILE", "", "write the smallest counterexample found, as a history", ""},
  });
}

OptionSpec deterministic_option() {
  return {"deterministic",
          flag,
          "",
          "",
          "live runs go into a small kernel with virtual time, where a seed repeats exactly",
          ""};
}

OptionSpec finding_option() {
  return {"finding", text, "CLASS", "", "of a live run with several findings: only this one", ""};
}

std::vector<OptionSpec> shrink_options() {
  return with_meaning({
      deterministic_option(),
      {"time-limit", duration, "DURATION", "60s", "judge and shrink for this long at most", ""},
      {"out", text, "FILE", "",
       "where the result goes [minimal.jsonl; of a run into its directory; of a simulated one scenario.json]; with "
       "--faults a directory",
       ""},
      {"save", text, "FILE", "", "of a simulated run: keep the scenario as a regression, too", ""},
      {"candidates", number, "N", "2000", "of a run's faults: try so many smaller schedules at most", ""},
      {"faults", flag, "", "",
       "of a live run: shrink its faults instead, by running it again and again with fewer (--time-limit 10m)", ""},
      finding_option(),
  });
}

// Of a cluster that is already running.
std::vector<OptionSpec> access_options() {
  return {
      {"cacert", text, "FILE", "",
       "https: the authority of the nodes, the certificate to show, and its key; default: the variables of etcdctl",
       ""},
      {"cert", text, "FILE", "", "", ""},
      {"key", text, "FILE", "", "", ""},
      {"user", text, "NAME[:PASSWORD]", "",
       "who to be there, and where the password is; default: the variables of etcdctl or redis-cli", ""},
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
  return {"system", text, "FILE.toml", "", "your own system, by its description; `faultline init` writes one", ""};
}
OptionSpec compose_option() {
  return {"compose", text, "FILE.yml", "", "with --system: the nodes are containers of this Compose file", ""};
}
OptionSpec nodes_of_option() {
  return {"nodes-of", list, "SERVICE,…", "", "which services are nodes; default: those of the commonest image", ""};
}

std::vector<OptionSpec> init_options() {
  return {
      {"client", choice, "LANGUAGE", "python", "of the client; http: requests instead of a program",
       language_choices()},
      {"bare", flag, "", "", "leave the example server out", ""},
      {"from", text, "SOURCE", "", "copy this system of the catalogue, or describe the containers of this Compose file",
       ""},
      nodes_of_option(),
  };
}

OptionSpec yes_option() { return {"yes", flag, "", "", "with --inventory: do not ask before the first run", ""}; }

std::vector<OptionSpec> doctor_options() {
  return with_access({
      {"heal", flag, "", "", "undo whatever a run that was killed has left behind", ""},
      system_option(),
      compose_option(),
      nodes_of_option(),
      {"check-client", flag, "", "", "with --system: try its client alone, and break no node", ""},
      {"nodes", number, "N", "3", "with --system: replicas", ""},
      {"operation-timeout", duration, "DURATION", "5s", "with --system: a client gives up after this long", ""},
      {"inventory", text, "FILE.toml", "",
       "say what the remote nodes of this inventory can do, and what a run would touch", ""},
      {"target", choice, "TARGET", "",
       "a system of the catalogue to try; with --inventory: the system, by default the first that it has a table for, "
       "else etcd",
       live_choices().targets},
      yes_option(),
      {"endpoints", list, "URL,…", "",
       "say whether this cluster can be tested; with --heal: remove the keys that killed runs left in it", ""},
  });
}

std::vector<OptionSpec> run_options() {
  const Choices live = live_choices();
  return with_access({
      {"target", choice, "TARGET", target_facts.front().name, "the system under test", live.targets},
      system_option(),
      compose_option(),
      nodes_of_option(),
      {"endpoints", list, "URL,…", "",
       "test a cluster that is already running (no process or network faults); without URLs: $ETCDCTL_ENDPOINTS", ""},
      {"workload", choice, "WORKLOAD", "register", "what the clients do", live.workloads},
      consistency_option(),
      {"mvcc", list, "NAME=VALUE,…", "", "mvcc: pin settings that are random per seed; also --set mvcc.NAME=VALUE", ""},
      {"avoid", list, "CLASS,…", "", "mvcc: keep away from these known findings", avoid_choices()},
      {"nemesis", list, "FAULTS", "partition,kill,pause", "which faults to inject", live.packages},
      {"preset", choice, "PRESET", "",
       "sample dense, nested faults, the load and the settings from the seed; `hunt` takes all faults",
       preset_choices()},
      {"without", list, "FAULTS", "", "with --preset: leave these fault groups out", live.packages},
      {"recovery-time", duration, "DURATION", "",
       "with --preset: the time that a failover takes, the unit of all faults; default: 1s", ""},
      {"aim", text, "JSON", "",
       "with --preset: also inject a fault at a log line, a file call, an election or an action", ""},
      {"landmarks", flag, "", "", "write landmarks.json, which lists what --aim can wait for", ""},
      {"actions", list, "NAME,…", "", "perform only these [actions] of the description; adds `actions` to --nemesis",
       ""},
      {"schedule", text, "FILE", "", "perform these faults, at their times and events, instead of drawn ones", ""},
      {"mark", text, "FILE", "",
       "faults of your own: lines appended to this file go on the timeline; the line `end` ends one", ""},
      {"binary", text, "PROGRAM", "", "the daemon to run: " + cluster_targets(", ") + "; default: the usual one", ""},
      {"upgrade-to", list, "PROGRAM,…", "", "further versions of it, for --nemesis upgrade", ""},
      {"server-flags", text, "FLAGS", "", "more flags for the daemon, separated by spaces; also --set etcd.FLAG=VALUE",
       ""},
      {"inventory", text, "FILE.toml", "", "remote nodes, reached by ssh, instead of this machine", ""},
      yes_option(),
      {"nodes", number, "N", "3", "replicas", ""},
      {"concurrency", number, "C", "10", "clients at work at once", ""},
      {"keys", number, "K", "10", "objects the clients work on", ""},
      {"rate", rate, "RATE", "500/s",
       "operations started per second, all clients together; default behind --endpoints: 50/s", ""},
      {"ttl", duration, "DURATION", "10s", "lock, fenced-lock, lease: of a lease that is not kept alive", ""},
      {"time-limit", duration, "DURATION", "30s", "how long to generate operations and faults", ""},
      {"operation-timeout", duration, "DURATION", "5s", "a client gives up on an operation after this long", ""},
      {"replace-after", duration, "DURATION", "",
       "replace a client that has waited this long; 0s: never; default: a quarter of the timeout, at least 1s", ""},
      {"silence", duration, "DURATION", "",
       "send operations in bursts, with silences of about this length between them", ""},
      {"recovers-within", duration, "DURATION", "",
       "time that the cluster gets to serve again after healing; default: 30s", ""},
      {"skip-hashkv", flag, "", "", "etcd: compare the members without HashKV, which reads the whole database", ""},
      {"protocol", choice, "PROTOCOL", "", "etcd: gRPC or its JSON gateway; default: whichever it serves",
       "auto|grpc|json"},
      {"reads", choice, "PATH", "", "the read path of the target; default: its linearizable one", reads_choices()},
      {"max-clock-drift", share, "SHARE", "0.01", "what raftd's lease reads may rely on: 0.01 if no clock is 1 % off",
       ""},
      {"fsync", choice, "WHEN", "always", "when nodes sync what they acknowledge: " + fsync_by_target(),
       fsync_choices()},
      {"network", choice, "KIND", "auto", "how nodes are joined and cut apart", "auto|namespaces|proxy"},
      {"seed", number, "SEED", "", "repeat the same workload and faults; default: drawn", ""},
      deterministic_option(),
      {"online", flag, "", "", "judge while the run goes on, and stop it within a second of a proved violation", ""},
      {"keep-going", flag, "", "", "with --online: say what was found, and run to the end", ""},
      {"out", text, "DIR", "runs", "where run directories go", ""},
      {"check-time-limit", duration, "DURATION", "60s", "stop judging after this long: unknown", ""},
      {"memory-limit", size, "SIZE", "", "most memory the search may hold; default: half of what is free", ""},
      {"threads", number, "N", "0", "search keys in parallel; 0: all cores", ""},
  });
}

std::vector<OptionSpec> sim_options() {
  const Choices simulated = simulated_choices();
  return {
      {"seeds", text, "A..B", "1..100", "which seeds to run", ""},
      {"target", choice, "TARGET", simulated_names().front(), "the system under test", simulated.targets},
      consistency_option(),
      {"workload", choice, "WORKLOAD", "", "what the clients do; default: drawn", simulated.workloads},
      {"nemesis", list, "FAULTS", "", "packages of faults, all of them", simulated.packages},
      {"preset", choice, "PRESET", "", "packages of faults by their common name; default: default", preset_choices()},
      {"nodes", number, "N", "", "replicas; default: drawn", ""},
      {"concurrency", number, "C", "", "clients at work at once; default: drawn", ""},
      {"keys", number, "K", "", "objects the clients work on; default: drawn", ""},
      {"rate", rate, "RATE", "", "operations started per second of virtual time; default: drawn", ""},
      {"reads", choice, "PATH", "", "the read path; default: drawn, never local", "index|lease|local"},
      {"time-limit", duration, "DURATION", "", "how long workload and faults last, in virtual time; default: drawn",
       ""},
      {"operation-timeout", duration, "DURATION", "", "a client gives up after this long; default: drawn", ""},
      {"options", list, "KEY=VALUE,…", "", "further options of a simulated run: fsync=off, snapshot_entries=16", ""},
      {"detectors", choice, "WHICH", "all", "invariants and liveness too, or what clients see alone", "all|history"},
      {"keep-going", flag, "", "", "run all seeds and count the failures", ""},
      {"threads", number, "N", "0", "seeds at once; 0: all cores", ""},
      {"out", text, "DIR", "runs", "where the run directories of failures go", ""},
  };
}

std::vector<OptionSpec> replay_options() {
  return {
      {"in", choice, "WORLD", "", "where; default: where it ran", "sim|live"},
      deterministic_option(),
      {"tries", number, "N", "1", "of a live run: repeat it so often at most, until what it found comes again", ""},
      {"out", text, "DIR", "runs", "where run directories of live runs go", ""},
      {"check-time-limit", duration, "DURATION", "60s", "stop judging after this long: unknown", ""},
  };
}

std::vector<OptionSpec> campaign_options() {
  return {
      {"out", text, "DIR", "", "the campaign's folder; named again, it goes on there [campaigns/NAME/UTC]", ""},
      {"shard", text, "I/N", "", "do only these runs; default: as the environment of the CI says, else all", ""},
      {"history", text, "DIR", "", "folder with a small file per campaign, for trends; default: as in the file", ""},
      {"parallel", number, "N", "", "runs at once; default: as in the file, else one per core", ""},
      deterministic_option(),
      {"dry-run", flag, "", "", "print the plan, its time and its disk use, and run nothing", ""},
  };
}

std::vector<OptionSpec> hunt_options() {
  std::vector<OptionSpec> options{
      {"budget", duration, "DURATION", "10m", "how long to hunt; a longer one extends a hunt that --out names", ""},
      {"workload", list, "WORKLOAD,…", "", "only these, the main one first; default: those of the system",
       live_choices().workloads},
      {"nemesis", list, "FAULTS", "", "only these; default: all that the system can take", live_choices().packages},
      {"time-limit", duration, "DURATION", "", "the length of one run; default: 12 recovery times, 15s to 60s", ""},
      {"known", text, "FILE.toml", "", "[[known]] tables, as in a campaign: these findings do not fail the hunt", ""},
      {"seed", number, "SEED", "", "the seed from which those of the runs follow; default: random", ""},
      {"out", text, "DIR", "", "the hunt's directory; reuse it to resume [hunts/NAME/UTC]", ""},
      {"shard", text, "I/N", "", "hunt as one of several machines; default: as the environment of the CI says", ""},
      {"history", text, "DIR", "", "directory with a small file per hunt, to tell new findings from old ones", ""},
      {"parallel", number, "N", "", "runs at once; default: as many as keep the cores busy", ""},
  };
  std::vector<OptionSpec> of_runs = run_options();
  std::erase_if(of_runs,
                [](const OptionSpec& option) { return std::ranges::count(options_of_hunted_runs, option.name) == 0; });
  for (OptionSpec& option : of_runs) option.fallback = option.name == "target" ? option.fallback : "";
  options.insert(options.begin(), of_runs.begin(), of_runs.end());
  return options;
}

std::vector<OptionSpec> bundle_options() {
  return {
      {"out", text, "DIR", "finding", "the directory to write; it must not exist, or be empty", ""},
      finding_option(),
  };
}

std::vector<OptionSpec> merge_options() {
  return {
      {"out", text, "DIR", "merged", "where the merged result goes", ""},
      {"history", text, "DIR", "", "folder with a small file per campaign, for trends; default: as in the file", ""},
  };
}

std::vector<OptionSpec> verify_options() {
  return {
      {"format", choice, "FORMAT", "auto", "how the history is written", formats},
      {"independent", flag, "", "", "every client value is [key value]", ""},
      {"fields", list, "FIELD=NAME,…", "", "names that the file gives to fields, as for `faultline check`", ""},
      {"order", choice, "ORDER", "auto", "events happened in the order of lines, or of their times", orders},
  };
}

std::vector<OptionSpec> report_options() {
  return {
      {"check-time-limit", duration, "DURATION", "60s", "stop judging after this long: unknown", ""},
      {"memory-limit", size, "SIZE", "", "most memory the search may hold; default: half of what is free", ""},
      {"threads", number, "N", "0", "search keys in parallel; 0: all cores", ""},
  };
}

std::vector<OptionSpec> serve_options() {
  return {
      {"port", number, "PORT", "", "where to listen; 0: any that is free; default: 7117, else one that is free", ""},
      {"bind", text, "ADDRESS", "127.0.0.1", "the address to listen at; others than the loopback are open to all", ""},
  };
}

const std::vector<OptionSpec>& common_table() {
  static const std::vector<OptionSpec> table{
      {"json", flag, "", "", "print one JSON object on stdout", ""},
      {"events", choice, "FORMAT", "text", "progress and logs on stderr as text or as one JSON object a line",
       "text|jsonl"},
      {"quiet", flag, "", "", "print only the result", ""},
      {"verbose", flag, "", "", "print logs too", ""},
      {"color", choice, "WHEN", "auto", "colour the result", "auto|always|never"},
      {"open", flag, "", "", "open the report when it is written", ""},
      {"help", flag, "", "", "print this help", ""},
  };
  return table;
}

const std::vector<VerbSpec>& verb_table() {
  constexpr std::size_t many = 10'000;
  static const std::vector<VerbSpec> table{
      {"run", "[CONFIG.toml]", "test a live cluster: workload, faults, verdict, report",
       "faultline run --target etcd --nemesis partition --time-limit 30s", 0, 1, run_options()},
      {"sim", "", "the same test in the simulator, many seeds", "faultline sim --seeds 1..1000", 0, 0, sim_options()},
      {"replay", "RUN|SCENARIO.json", "repeat a run: a simulated one exactly, a live one's faults",
       "faultline replay runs/latest", 1, 1, replay_options()},
      {"check", "HISTORY…", "judge a history recorded anywhere", "faultline check history.jsonl --model register", 1,
       many, check_options()},
      {"shrink", "HISTORY|RUN", "find what little proves a history wrong, or makes a simulated run fail",
       "faultline shrink history.jsonl --model register", 1, 1, shrink_options()},
      {"verify", "HISTORY CERTIFICATE", "re-check a verdict's certificate with independent code",
       "faultline verify history.jsonl certificate.json", 2, 2, verify_options()},
      {"report", "RUN", "judge a run directory again and write all its pages anew", "faultline report runs/latest", 1,
       1, report_options()},
      {"serve", "[DIR]", "browse the runs of a folder, and watch those that go on", "faultline serve runs --open", 0, 1,
       serve_options()},
      {"campaign", "FILE.toml", "matrices of runs, unattended: what broke, since when, how to repeat it",
       "faultline campaign tests/campaigns/smoke.toml", 1, 1, campaign_options()},
      {"hunt", "", "look for bugs in a system, unattended and without configuration",
       "faultline hunt --target etcd --budget 10m", 0, 0, hunt_options()},
      {"bundle", "RUN", "write a failing live run as a directory for the system's maintainers, without secrets",
       "faultline bundle runs/latest --out finding", 1, 1, bundle_options()},
      {"merge", "DIR…", "one result of the shards of a campaign", "faultline merge shard-1 shard-2 --out merged", 1,
       many, merge_options()},
      {"targets",
       "[NAME]",
       "list the systems that --target takes, or the parameters of one",
       "faultline targets postgres",
       0,
       1,
       {}},
      {"init", "[NAME]", "write a description and a client for your own system, ready to run",
       "faultline init mykv --client python", 0, 1, init_options()},
      {"doctor", "", "say what this machine can do, what is missing and what adds it", "faultline doctor --heal", 0, 0,
       doctor_options()},
      {"uninstall",
       "",
       "remove all that runs keep on remote nodes",
       "faultline uninstall --inventory nodes.toml",
       0,
       0,
       {{"inventory", text, "FILE.toml", "", "the nodes", ""}}},
  };
  return table;
}

std::optional<std::string> not_a_choice(const OptionSpec& option, std::string_view text) {
  const auto choices = split(option.choices, '|');
  if (std::find(choices.begin(), choices.end(), text) != choices.end()) return std::nullopt;
  std::string message = fmt::format("'{}' is none of {}", escape_controls(text), join(choices, ", "));
  const std::vector<std::string_view> views(choices.begin(), choices.end());
  if (const auto near = nearest(text, views); !near.empty()) message += fmt::format("; did you mean '{}'?", near);
  return message;
}

// Of the numbers that something must be left of, and not too much for its addresses or bits.
std::pair<std::uint64_t, std::uint64_t> range_of(std::string_view option) {
  if (option == "nodes") return {1, 100};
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
      if (text.empty()) return "is an empty list: leave it out";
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
