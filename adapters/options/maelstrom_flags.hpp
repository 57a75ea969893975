// The options of `faultline maelstrom`. They have Maelstrom's names, units and defaults.
#pragma once

#include "options.hpp"

namespace faultline::cli {

inline std::vector<OptionSpec> maelstrom_flags(std::string workloads) {
  using enum OptionKind;
  using enum Use;
  return {
      heading("The test"),
      {"workload", choice, "WORKLOAD", "lin-kv", "workload that the clients run; also -w", std::move(workloads), usual},
      {"bin", text, "PROGRAM", "", "program of a node; its arguments follow `test`, or `--`", "", usual},
      {"node-count", number, "N", "", "number of nodes, named n0, n1, …", "", usual},
      {"time-limit", text, "SECONDS", "60", "duration of the workload and the faults", "", usual},
      {"rate", text, "NUMBER", "5", "operations per second of all clients together", "", usual},
      {"concurrency", text, "C", "1n", "number of clients, where 4n means four for each node", "", usual},
      {"nemesis", list, "FAULTS", "none", "faults to inject",
       "partition|kill|pause|rolling|directed|clog|packet|power|crash|clock|disk|pressure|none", usual},
      heading("The network"),
      {"latency", number, "MILLISECONDS", "", "mean delay of a message between servers (default: 0)", "", usual},
      {"latency-dist", choice, "KIND", "constant", "distribution of that delay", "constant|uniform|exponential"},
      {"topology", choice, "SHAPE", "grid", "neighbours that broadcast nodes are told",
       "grid|line|total|tree|tree2|tree3|tree4"},
      {"nodes", list, "NAME,…", "n1,n2,n3,n4,n5", "names of the nodes, counting from n0 or n1", ""},
      {"nemesis-interval", text, "SECONDS", "10", "mean duration of a fault", ""},
      heading("The workload"),
      {"availability", text, "SHARE", "", "share of the operations that must succeed: 0 to 1, or total", ""},
      {"consistency-models", list, "LEVEL,…", "strict-serializable", "isolation levels that transactions must keep",
       ""},
      {"key-count", number, "K", "", "number of keys in use at a time (default: 3 for lin-kv, otherwise 10)", ""},
      {"max-txn-length", number, "N", "4", "maximum number of steps in a transaction", ""},
      {"max-writes-per-key", number, "N", "",
       "writes after which a key retires (default: 16 in transactions, 100 for lin-kv, 200 for kafka)", ""},
      heading("Runs and their logs"),
      {"test-count", number, "N", "1", "number of runs; the first that does not pass is the last", ""},
      {"seed", number, "SEED", "", "seed of the workload and the faults (default: random)", ""},
      writing(Output::runs, {"out", text, "DIR", "runs", "parent directory of the run directories", ""}),
      {"log-stderr", flag, "", "", "print the nodes' stderr after the run", ""},
      {"log-net-send", flag, "", "", "print the messages after the run", ""},
      {"log-net-recv", flag, "", "", "print the delivered messages after the run", ""},
  };
}

}  // namespace faultline::cli
