#include "help_layout.hpp"

namespace faultline::cli {
namespace {

constexpr std::string_view common_heading = "Common options";
constexpr OptionGroup reading_group{"Reading the file", "format fields order independent"};
constexpr OptionGroup meaning_group{"What the operations mean",
                                    "model-program initial returns failed-cas nil-read least-first capacity"};

HelpLayout run_layout() {
  return {
      "run",
      {{"test your own system, and stop at the first violation", "faultline run --system mykv --online"},
       {"watch a running etcd while a command upgrades it",
        "faultline run --endpoints http://n1:2379 --cluster -- ./upgrade.sh"}},
      {{common_heading, "target system workload nemesis time-limit online seed set out"},
       {"The nodes",
        "nodes binary server-flags upgrade-to rollback fsync log-entries max-clock-drift gomaxprocs maelstrom"},
       {"Where they run", "network compose nodes-of inventory yes deterministic guest-path"},
       {"The clients",
        "concurrency rate keys reads protocol operation-timeout replace-after silence cold-keys value-size ttl "
        "mvcc avoid"},
       {"Faults that you choose", "actions schedule prepare-for require-faults mark"},
       {"Faults as in a hunt", "preset without episode episodes election-time recovery-time experience aim landmarks"},
       {"A cluster that is already running",
        "endpoints cluster cacert user command actions-file with dry-run max-outage quiet-for expect-voters "
        "repair allow-quorum-loss allow-no-effect"},
       {"Checking",
        "consistency messages model-program recovers-within fails-over-within skip-hashkv keep-going check-time-limit "
        "memory-limit threads"}}};
}

std::vector<HelpLayout> testing_layouts() {
  return {
      run_layout(),
      {"suite",
       {{"play all tests on your own Raft", "faultline suite --system mykv"},
        {"repeat one test", "faultline suite --system mykv --test figure-8"}},
       {{common_heading, "system target list test failed set known out"},
        {"Each run", "parallel seed workload nemesis without recovers-within fails-over-within"},
        {"The nodes", "nodes network binary server-flags upgrade-to rollback reads gomaxprocs maelstrom"},
        {"In CI", "baseline budget shard"}}},
      {"maelstrom",
       {},
       {{common_heading, "workload bin node-count time-limit rate concurrency nemesis"},
        {"The network", "nodes latency latency-dist topology nemesis-interval"},
        {"The workload", "availability consistency-models key-count max-txn-length max-writes-per-key"},
        {"Runs and their logs", "test-count seed out log-stderr log-net-send log-net-recv"}}},
      {"hunt",
       {{"hunt in your own system", "faultline hunt --system mykv"},
        {"fail only on bugs that etcd is not known to have", "faultline hunt --target etcd --known etcd"}},
       {{common_heading, "target system budget known set out"},
        {"What it tries",
         "workload nemesis without actions episodes regressions seed time-limit election-time recovery-time mvcc "
         "avoid"},
        {"The nodes", "nodes binary server-flags upgrade-to rollback gomaxprocs maelstrom"},
        {"Where they run", "parallel network compose nodes-of inventory yes deterministic"},
        {"Checking", "consistency messages model-program recovers-within fails-over-within"},
        {"In CI", "shard history"}}},
      {"sim",
       {{"find the stale reads of a Raft that reads locally", "faultline sim --reads local --nemesis partition"}},
       {{common_heading, "target seeds workload nemesis keep-going out"},
        {"Each run", "preset nodes concurrency keys rate reads time-limit operation-timeout options"},
        {"Checking", "consistency detectors threads"}}},
      {"campaign",
       {{"tell new findings from those of earlier nights", "faultline campaign nightly.toml --history nights"}}},
      {"init", {{"copy a complete server on etcd-io/raft", "faultline init mykv --from etcd-raft"}}},
      {"doctor",
       {{"clean up after a run that was killed", "faultline doctor --heal"},
        {"list the faults that work on this machine", "faultline doctor"}},
       {{common_heading, "system target heal"},
        {"Testing a description", "check-client upgrade-to set nodes operation-timeout compose nodes-of"},
        {"Other machines", "inventory yes endpoints cacert user"}}},
  };
}

std::vector<HelpLayout> recorded_layouts() {
  return {
      {"replay",
       {{"confirm that a finding is fixed", "faultline replay finding --system mykv --confirm"},
        {"keep it as a regression test", "faultline replay finding --system mykv --save mykv/regressions"}},
       {{common_heading, "system binary confirm save tries"},
        {"What is replayed", "finding set in deterministic"},
        {"How it runs", "bisect parallel out check-time-limit"}}},
      {"check",
       {{"check transactions, and write a report",
         "faultline check history.edn --consistency serializable --report report.html"}},
       {{common_heading, "model consistency report time-limit"},
        reading_group,
        meaning_group,
        {"The search", "together durable stop-at-first engine threads memory-limit"},
        {"The proof", "certificate minimal"}}},
      {"shrink",
       {{"find the faults that a live run needs to fail", "faultline shrink runs/latest --faults"}},
       {{common_heading, "faults model consistency time-limit out"},
        {"Shrinking a run", "finding candidates parallel save deterministic"},
        reading_group,
        meaning_group,
        {"The search", "engine threads memory-limit"}}},
  };
}

}  // namespace

HelpLayout help_layout(std::string_view verb) {
  for (const std::vector<HelpLayout>& layouts : {testing_layouts(), recorded_layouts()}) {
    for (const HelpLayout& layout : layouts) {
      if (layout.verb == verb) return layout;
    }
  }
  return {verb};
}

}  // namespace faultline::cli
