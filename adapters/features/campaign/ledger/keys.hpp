// Every key of a campaign file, by its table. `faultline reference campaigns` prints it.
#pragma once

#include <vector>

#include "adapters/platform/reference_row.hpp"

namespace faultline::campaign {

inline constexpr ReferenceRow campaign_keys[] = {
    {"Top level", "name",
     "The campaign's name: letters, digits, `-`, `_` and `.`. A hunt is named after its target by default"},
    {"Top level", "history", "A directory that keeps one small file per campaign, for trends"},
    {"Top level", "budget", "Limits of time, parallelism and disk space"},
    {"Top level", "targets",
     "Named targets, each a table. One with the name of a built-in target, or of a system of the catalogue, means that "
     "system unless it has `target` or `system`. Any other live target must name its system"},
    {"Top level", "matrix", "Lists whose combinations are the runs. There may be several, as `[[matrix]]`"},
    {"Top level", "canary", "A matrix with a planted bug that has to be found"},
    {"Top level", "finding", "A matrix with a known behaviour that has to be found, and a control"},
    {"Top level", "known",
     "Findings that are accepted until a date. `\"etcd\"`, alone or in the list, stands for the known bugs of etcd"},
    {"Top level", "hunt", "Instead of matrices: a hunt, which plans its own runs for `budget.total`"},
    {"[budget]", "run",
     "The time limit of one run, checking included. A longer run is a harness error, unless it has a finding. A hunt "
     "adds the duration that it "
     "chose for the faults. Default: `\"5m\"`"},
    {"[budget]", "total", "No run starts after this time. Default: no limit; for a hunt, `\"10m\"`"},
    {"[budget]", "parallel", "The number of parallel runs. Default: one per core"},
    {"[budget]", "parallel-live", "How many of them may be live runs. Default: half"},
    {"[budget]", "retries", "How often a run is repeated after a harness error. Default: 1"},
    {"[budget]", "shrink", "The time for shrinking one failure. Default: `\"60s\"`"},
    {"[budget]", "shrink-live",
     "The time for running a new live failure with fewer faults; `\"0s\"` turns that off. Default: `\"5m\"`"},
    {"[budget]", "candidates",
     "The number of smaller runs to try for one failure; 0 turns shrinking off. Default: 200"},
    {"[budget]", "disk",
     "The disk space for run directories. The first run of each finding is kept even beyond it. Default: `\"2GiB\"`"},
    {"[targets.NAME]", "world",
     "`\"live\"` (the default) or `\"sim\"`. Any option of `faultline run`, or of `faultline sim`, is a key too"},
    {"[targets.NAME]", "versions",
     "Versions to bisect, the oldest first, as in `[\"0.1=/opt/0.1\", \"0.2=/opt/0.2\"]`. Each path is a faultline "
     "program, or a directory that is searched first for the system's programs"},
    {"[targets.NAME]", "parameters", "Values for the parameters of a description"},
    {"[targets.NAME]", "set", "Any other dotted key of `--set`, as in `set.nemesis.power.target = \"all\"`"},
    {"[matrix]", "target", "Names from `[targets]`, built-in targets, systems of the catalogue, or `\"sim\"`"},
    {"[matrix]", "workload",
     "Workloads; `\"default\"` is the target's own. Any other option is a key too: a list multiplies the runs, and one "
     "value holds for all"},
    {"[matrix]", "nemesis",
     "Fault mixes, as in `[\"partition,kill\", \"none\", \"preset:swarm\", \"default\"]`. Default for a live target: "
     "its own faults"},
    {"[matrix]", "seeds", "A range such as `\"1..20\"`, or a list"},
    {"[matrix]", "runs", "Instead of `seeds`: the number of live runs of each combination, each with a fresh seed"},
    {"[matrix]", "swarm",
     "Lists from which each run samples by its seed, as in `{ concurrency = [4, 10], nemesis = [\"kill\", \"pause\"] "
     "}`. Each fault group is in or out with even odds"},
    {"[matrix]", "parameters", "Values for the parameters of a description. A list multiplies the runs"},
    {"[matrix]", "set", "Any other dotted key of `--set`. A list multiplies the runs"},
    {"[[canary]]", "name", "Its name in the report. The keys of a matrix follow"},
    {"[[canary]]", "expect",
     "Finding classes or causes, of which one has to be found. Any other finding of its runs fails"},
    {"[[finding]]", "what", "What happens, for `findings.md`. The keys of a canary follow"},
    {"[[finding]]", "status", "Whether it is documented or a bug"},
    {"[[finding]]", "source", "Where that is stated"},
    {"[[finding]]", "control", "The keys that differ in the runs that must pass"},
    {"[[known]]", "bugs-of", "`\"etcd\"`, as the only key: the table stands for the known bugs of etcd"},
    {"[[known]]", "target", "The target's name"},
    {"[[known]]", "cause", "The whole cause of a finding, as its report gives it, or a list"},
    {"[[known]]", "class", "One finding class, or a list. Without `cause`, it accepts every cause of that class"},
    {"[[known]]", "signature", "Optional: a part of the signature of a finding of the nodes"},
    {"[[known]]", "says", "Optional: a part of the sentence that explains the failure"},
    {"[[known]]", "workload", "Optional: only in runs of this workload"},
    {"[[known]]", "nemesis", "Optional: only in runs of this fault mix"},
    {"[[known]]", "tests",
     "Optional: the tests of the Raft suite that it fails. It is new if it keeps failing any other test"},
    {"[[known]]", "until", "The last day on which the failure is accepted, as in `2027-03-01`"},
    {"[[known]]", "why", "The reason, for the report"},
    {"[hunt]", "target", "The system to hunt, named as in a matrix"},
    {"[hunt]", "workloads", "Optional: the workloads, the main one first"},
    {"[hunt]", "regressions",
     "Optional: a directory of regression tests to run first. Default: `regressions` beside the description"},
    {"[hunt]", "seed", "Optional: the seed from which the seeds of the runs are derived"},
};

inline std::vector<std::string_view> keys_in(std::string_view table) {
  std::vector<std::string_view> names;
  for (const ReferenceRow& row : campaign_keys) {
    if (row.group == table) names.push_back(row.name);
  }
  return names;
}

}  // namespace faultline::campaign
