// The environment variables that Faultline reads or sets. The test readme.reference.* compares them with the source.
#pragma once

#include "adapters/platform/reference_row.hpp"

namespace faultline::cli {

inline constexpr ReferenceRow environment_variables[] = {
    {"Read by Faultline", "FAULTLINE_STATE",
     "The directory of the journal from which `doctor --heal` cleans up after killed runs. Default: `faultline` in "
     "`XDG_STATE_HOME`"},
    {"Read by Faultline", "XDG_STATE_HOME", "Default: `~/.local/state`"},
    {"Read by Faultline", "FAULTLINE_YES", "`1` has the effect of `--yes`"},
    {"Read by Faultline", "FAULTLINE_KERNEL", "A guest kernel for `--deterministic` that was built elsewhere"},
    {"Read by Faultline", "FAULTLINE_LINUX_SOURCE", "The source for the guest kernel, where apt does not have it"},
    {"Read by Faultline", "XDG_CACHE_HOME", "The guest kernel is kept in `faultline` there. Default: `~/.cache`"},
    {"Read by Faultline", "FAULTLINE_CALLED_AS",
     "The program's name in the commands that it prints. The launcher sets it"},
    {"Read by Faultline", "FAULTLINE_LAUNCHED_BUILD",
     "With `quick`, a slow check or simulation points to the optimised build. The launcher sets it"},
    {"Read by Faultline", "PATH", "Where servers and tools are searched"},
    {"Read by Faultline", "TMPDIR", "Where the data directories of local nodes are made"},
    {"Read by Faultline", "HOME", "Where `.ssh` and the defaults above are found"},
    {"Read by Faultline", "SSH_AUTH_SOCK", "The ssh agent, for `--inventory`"},
    {"Read by Faultline", "COMPOSE_PROFILES", "The profiles of a Compose file that are enabled"},
    {"Read by Faultline", "NO_COLOR", "Turns colours off, unless `--color` says otherwise"},
    {"Read by Faultline", "CLICOLOR_FORCE", "Turns colours on where the output is not a terminal"},
    {"Read by Faultline", "TERM", "`dumb` turns colours off"},
    {"Read by Faultline", "LC_ALL, LC_CTYPE, LANG",
     "The first that is set decides whether the terminal gets UTF-8 symbols"},
    {"Credentials for --endpoints", "ETCDCTL_ENDPOINTS", "The URLs for an `--endpoints` that has none"},
    {"Credentials for --endpoints", "ETCDCTL_CACERT, ETCDCTL_CERT, ETCDCTL_KEY",
     "The CA certificate, client certificate and client key"},
    {"Credentials for --endpoints", "ETCDCTL_USER, ETCDCTL_PASSWORD",
     "etcd's user name, or `NAME:PASSWORD`, and password"},
    {"Credentials for --endpoints", "REDISCLI_AUTH", "Redis's password"},
    {"Credentials for --endpoints", "FAULTLINE_PASSWORD", "The password of `--user` for a described system"},
    {"CI", "FAULTLINE_SHARD",
     "The shard of a campaign or hunt, as in `2/4`. `--shard` overrides it, and it overrides the next rows"},
    {"CI", "FAULTLINE_SHARD_INDEX, FAULTLINE_SHARD_COUNT", "The shard, counted from 0"},
    {"CI", "CI_NODE_INDEX, CI_NODE_TOTAL, CI_JOB_NAME",
     "The shard of GitLab's `parallel`. A job of `parallel:matrix` is not a shard, and runs everything"},
    {"CI",
     "SLURM_ARRAY_TASK_ID, SLURM_ARRAY_TASK_COUNT, SLURM_ARRAY_TASK_MIN, SLURM_ARRAY_TASK_MAX, SLURM_ARRAY_TASK_STEP",
     "The shard of a SLURM array. An array with gaps, or of one later task, is refused without `--shard`"},
    {"CI", "JOB_COMPLETION_INDEX, JOB_COMPLETIONS", "The shard of an indexed Kubernetes Job"},
    {"CI", "FAULTLINE_COMMIT",
     "The commit or build of the tested system, for the results of suites, hunts and campaigns. Default: the commit of "
     "the git checkout that has the description"},
    {"CI", "GITHUB_SHA, CI_COMMIT_SHA", "That commit, if git cannot tell it"},
    {"CI", "GITHUB_ACTIONS", "Failures are also printed as `::error` lines on stderr, at most ten per process"},
    {"CI", "GITHUB_STEP_SUMMARY", "The summary is appended to this file"},
    {"Set by Faultline",
     "FAULTLINE_NODE, FAULTLINE_ADDRESS, FAULTLINE_CLIENT_PORT, FAULTLINE_PEER_PORT, FAULTLINE_DATA",
     "For the commands of an inventory: the node's name, address, ports and data directory"},
    {"Set by Faultline", "FAULTLINE_PEERS", "For the same commands: all nodes, as in `n1=10.0.0.1:2380,…`"},
    {"Set by Faultline", "FAULTLINE_RUN, FAULTLINE_DAEMON, FAULTLINE_DEPLOYMENT, FAULTLINE_COMMAND_OF",
     "Marks by which Faultline recognises the processes that it started. A daemon should pass them on to its children"},
    {"Set by Faultline", "FAULTLINE_TLS, FAULTLINE_CACERT, FAULTLINE_CERT, FAULTLINE_KEY, FAULTLINE_USER",
     "For a client program, with `FAULTLINE_PASSWORD`: the options of `--endpoints` that it `accepts`"},
    {"Set by Faultline", "JAVA_TOOL_OPTIONS",
     "For local daemons, like `TMPDIR`: their own temporary directory. Your value is kept behind that option"},
    {"Set by Faultline", "GOMAXPROCS",
     "For the daemons, by `--gomaxprocs`. A preset samples it unless you have set it"},
    {"Set by Faultline", "ANTITHESIS_SDK_LOCAL_OUTPUT",
     "For each start of a daemon: the file to which an Antithesis SDK writes its assertions"},
};

}  // namespace faultline::cli
