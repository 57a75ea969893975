// What users of Jepsen, Maelstrom, etcd's tools and Porcupine call our subcommands, options and values. None of these
// words is accepted: they only choose the suggestion in an error. Case and punctuation do not count.
#pragma once

#include <string_view>

namespace faultline::cli {

struct Synonyms {
  std::string_view meant;
  std::string_view words;  // separated by spaces
};

// `meant` is what follows `faultline`.
inline constexpr Synonyms subcommand_synonyms[] = {
    {"run", "test start exec bench benchmark"},
    {"campaign", "test-all matrix nightly"},
    {"suite", "tests conformance"},
    {"check", "analyze analyse validate linearizable lincheck porcupine knossos elle"},
    {"hunt", "fuzz explore robustness"},
    {"sim", "simulate simulation simulator"},
    {"replay", "repro reproduce rerun repeat"},
    {"shrink", "minimize minimise reduce"},
    {"serve", "web ui view browse"},
    {"report", "render visualize visualise"},
    {"init", "new create setup"},
    {"targets", "list ls systems"},
    {"reference", "doc docs"},
    {"doctor --heal", "heal clean cleanup teardown"},
    {"--man", "man manual"},
    {"--completion", "completion completions"}};

// Of the rows that have a word, the first whose option the subcommand has counts.
inline constexpr Synonyms option_synonyms[] = {
    {"nemesis", "faults fault nemeses failures failpoints inject chaos"},
    {"operation-timeout", "timeout op-timeout request-timeout client-timeout command-timeout dial-timeout"},
    {"budget", "duration time time-limit timeout seconds runtime for"},
    {"time-limit", "duration time timeout seconds runtime for length test-time budget check-time-limit"},
    {"check-time-limit", "time-limit timeout"},
    {"concurrency", "clients client num-clients client-count workers conns connections processes c"},
    {"node-count", "replicas members servers num-nodes cluster-size n"},
    {"nodes", "node node-count replicas members servers num-nodes cluster-size size n"},
    {"rate", "qps rps tps ops throughput ops-per-second r"},
    {"keys", "key-count num-keys key-space-size k"},
    {"key-count", "keys num-keys"},
    {"value-size", "val-size"},
    {"target", "db database sut store system protocol"},
    {"system", "description"},
    {"binary", "program executable exe"},
    {"bin", "binary program executable exe"},
    {"endpoints", "url urls addr address host server"},
    {"inventory", "hosts nodes-file ssh ssh-private-key"},
    {"cacert", "ca ca-file trusted-ca-file"},
    {"cert", "cert-file"},
    {"key", "key-file"},
    {"user", "username"},
    {"password-file", "password"},
    {"workload", "model test"},
    {"model", "workload checker type m"},
    {"test", "tests only filter run"},
    {"consistency", "consistency-model consistency-models expected-consistency-model isolation level"},
    {"consistency-models", "consistency isolation"},
    {"recovers-within", "final-recovery-time"},
    {"online", "fail-fast"},
    {"stop-at-first", "fail-fast"},
    {"seeds", "seed test-count runs count"},
    {"parallel", "jobs j threads workers concurrency"},
    {"threads", "jobs j parallel workers concurrency"},
    {"out", "output output-dir out-dir dir directory results o"},
    {"report", "out output html visualize visualise o"},
    {"memory-limit", "memory mem max-memory"},
    {"client", "language lang"},
    {"bind", "host address listen b"},
    {"port", "p"},
    {"list", "dry-run"},
    {"json", "write-out"},
    {"verbose", "debug log-level"},
    {"quiet", "silent q"}};

// Options of other tools that take more than another name here. `meant` is the advice, which holds for the subcommands
// that have the option `needs`.
struct ForeignOption {
  std::string_view needs;
  Synonyms advice;
};
inline constexpr ForeignOption foreign_options[] = {
    {"schedule", {"write --set nemesis.FAULT.interval=10s", "nemesis-interval fault-interval interval"}},
    {"schedule", {"name the file without an option, as in `faultline run FILE.toml`", "config config-file file f"}},
    {"schedule", {"`faultline hunt` and `faultline campaign` make many runs", "test-count runs repeat count"}},
    {"together", {"name the history without an option, as in `faultline check FILE`", "history file input f"}},
    {"endpoints", {"name the certificate of the cluster's CA with --cacert", "insecure-skip-tls-verify"}},
    {"nemesis", {"did you mean '--nemesis none'?", "no-faults no-nemesis"}},
    {"nemesis", {"did you mean '--nemesis power'?", "lazyfs"}},
    {"binary", {"--binary chooses the server's version, and `faultline --version` prints ours", "version"}},
    {"color", {"did you mean '--color never'?", "no-color no-colour"}},
    {"help", {"`faultline --version` prints the version", "version"}},
    {"help", {"did you mean '--help-all'?", "all"}}};

// Of the rows that have a word, the first whose value the option has counts.
inline constexpr Synonyms value_synonyms[] = {
    // Faults.
    {"partition", "network net netsplit split split-brain isolate isolation blackhole"},
    {"directed", "bridge ring majorities-ring one-way asymmetric"},
    {"kill", "sigkill kill-9 stop start-stop"},
    {"rolling", "restart reboot sigterm"},
    {"pause", "sigstop freeze suspend hang hammer-time"},
    {"clock", "time skew clockskew drift bump strobe"},
    {"membership", "member members reconfig reconfiguration"},
    {"packet", "latency delay loss drop slow flaky netem"},
    {"power", "lazyfs"},
    {"corruption", "bitflip truncate"},
    {"disk", "io enospc storage"},
    {"pressure", "cpu stress"},
    {"compact", "admin compaction"},
    {"transfer", "move-leader"},
    {"none", "no off false nothing noop"},
    // Workloads and models.
    {"cas-register", "cas etcd"},
    {"kv-append", "kv key-value"},
    {"kv", "key-value map"},
    {"append", "list-append txn transactions elle"},
    {"wr", "rw-register"},
    {"txn", "append wr transactions elle"},
    {"register", "rw read-write lin-register linearizable-register"},
    {"lin-kv", "register cas cas-register kv"},
    {"txn-list-append", "append txn"},
    {"txn-rw-register", "wr"},
    {"lock", "mutex"},
    {"mutex", "lock"},
    {"fifo-queue", "queue"},
    {"mvcc", "watch robustness"},
    // Targets.
    {"postgres", "pg"},
    {"mongodb", "mongo"},
    {"zookeeper", "zk"},
    {"galera", "mysql mariadb"},
    {"nats", "jetstream"},
    {"redis", "valkey"},
    {"viewstamped", "vr vsr"},
    {"two-phase-commit", "2pc"},
    {"three-phase-commit", "3pc"},
    // Levels.
    {"linearizable", "linearizability linear strong strict atomic l"},
    {"serializable", "serializability s"},
    {"strict-serializable", "strict-serializability strong-serializable"},
    {"session-serializable", "strong-session-serializable"},
    {"snapshot-isolation", "si snapshot"},
    {"strict-snapshot-isolation", "strong-snapshot-isolation"},
    {"session-snapshot-isolation", "strong-session-snapshot-isolation"},
    {"read-committed", "rc"},
    {"repeatable-read", "rr"},
    // Formats, languages and switches.
    {"jepsen-edn", "edn jepsen"},
    {"jsonl", "json ndjson"},
    {"auto", "porcupine"},
    {"python", "py"},
    {"go", "golang"},
    {"node", "js ts javascript typescript"},
    {"c++", "cpp cxx"},
    {"shell", "sh bash"},
    {"always", "on yes true"},
    {"never", "no off false"},
    {"off", "no never false"}};

inline constexpr Synonyms time_unit_synonyms[] = {{"ms", "ms msec msecs millis millisecond milliseconds"},
                                                  {"s", "s sec secs second seconds"},
                                                  {"m", "m min mins minute minutes"},
                                                  {"h", "h hr hrs hour hours"}};
inline constexpr Synonyms size_unit_synonyms[] = {
    {"B", "b byte bytes"}, {"KiB", "k kb ki kib"}, {"MiB", "m mb mi mib"}, {"GiB", "g gb gi gib"}};
inline constexpr Synonyms rate_unit_synonyms[] = {{"/s", "s sec second hz qps rps tps ops ops/s ops/sec req/s"}};

}  // namespace faultline::cli
