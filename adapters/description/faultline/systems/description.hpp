// Description: a system under test as a TOML file says it: how a node starts, and how a client talks to it. docs/reference/descriptions.md has the keys.
//
// Plain data, for one choice of parameters. Texts still hold their other {placeholders}, all of which are known to be valid where they stand. Reading reports every problem at
// once as bad input, each with FILE:LINE:COLUMN.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <faultline/live/log_patterns.hpp>
#include <faultline/workload.hpp>

#include "adapters/description/message_settings.hpp"

namespace faultline::systems {

// A completion has this field if its request was redirected to a URL without a path, and kept its own.
inline constexpr const char* pathless_location_field = "pathless_location";

using Command = std::vector<std::string>;  // argv; empty: there is none
using Texts = std::map<std::string, std::string>;

// What the text of a reply means: a line, or the body of an HTTP reply. Any pattern of a list may match.
struct ReplyPatterns {
  using Patterns = std::vector<live::LinePattern>;
  Patterns done, value, absent, refused, certainly_not, leader;
};

// One operation as an HTTP request, or as the line in `body`, and what its reply means.
struct Mapping {
  std::string method, path;
  Texts headers;
  std::string body;
  Value json;                       // instead of a body; null: none
  std::string value = "text";       // where the result is: "text", "json" or a JSON pointer
  bool is_base64 = false;           // the result
  std::optional<std::string> done;  // a JSON pointer to what is true if it was done
  std::string error;                // a JSON pointer to the error in a 2xx; empty: any member named like one
  std::string revision;             // of a read: a JSON pointer to what a `cas` gets as {revision}
  std::set<unsigned> absent, refused;
  bool may_be_missing = false;  // nothing at `value` means absent, too
  ReplyPatterns replies = {};
};

// A request to a node: a command, an HTTP request, a text over TCP, or a request to the client program. With none of
// these it tests whether the port takes connections.
struct Probe {
  std::string port = "client";
  std::optional<Mapping> http;
  Command run;
  std::string send;
  std::string client;                    // the `f` of the request
  Value value;                           // and its `value`
  std::string says;                      // a part of the right answer
  ReplyPatterns::Patterns matches = {};  // if there are any, one matches the right answer

  [[nodiscard]] bool has_answer() const { return http || !run.empty() || !send.empty() || !client.empty(); }
};

// [node] status: a question whose answer is JSON, or a pattern of log lines.
struct StatusDescription {
  std::optional<Probe> probe;
  std::string log;                                  // instead: a regular expression with named groups
  std::string role, term, commit, applied, digest;  // JSON pointers; empty: the answer does not have it
  std::string leader = "leader";                    // the role of a leader
  std::string members = {}, snapshot = {};          // JSON pointers, too
  bool has_metrics = false;  // the answer is in Prometheus's text format, and the fields name metrics
  std::map<std::string, live::LinePattern> in_text =
      {};  // for an answer in plain text: the fields, which are patterns, compiled
  // These fields are read only from a cluster that is already running.
  std::string id = {}, voters = {}, addresses = {}, hosts = {}, release = {}, cluster = {};
  std::string voter = {};          // not empty: `voters` has an entry for each member, and this is a voter's
  std::string names = {};          // of the members, if `id` and `members` are not meant for people
  std::optional<Probe> list = {};  // a second probe, whose answer has the members
};

// How a daemon is prepared and started. It may differ between nodes.
struct Launch {
  std::vector<Command> versions;  // `start`, then those of `upgrade`
  Command bootstrap, restart;     // words behind `start`: at the node's very first start; at starts with old data
  Texts environment;
  Texts templates;  // by path below {data}
  std::vector<Command> first;
  Command before;
};

struct NodeDescription : Launch {
  std::map<std::size_t, Launch> roles;  // by node number, from 1: instead of the common one
  bool has_one_port = false;            // peers use the port for clients
  bool takes_proxy = true;              // peers reach each other only at addresses that the fault proxy can stand at
  std::string peers = "{peer}", separator = ",";
  std::vector<std::string> ports{"client", "peer"};
  Probe ready;
  std::map<std::size_t, Probe> own_ready = {};  // by node number, from 1: instead of `ready`
  Duration ready_limit = std::chrono::seconds(30);
  Duration recovery_limit = ready_limit;          // recovers-within
  Duration stop_limit = std::chrono::seconds(2);  // stops-within
  std::vector<std::string> fatal, harmless;       // patterns of log lines
  std::optional<Probe> leader;
  std::optional<StatusDescription> status;
  std::vector<std::string> files;
  std::string user;
  std::string after;
  std::vector<std::string> uploads;  // files beside the description that these commands name

  // Of containers.
  std::string container, runtime;
  std::filesystem::path compose;
  std::vector<std::string> services;
  std::map<std::string, std::uint16_t> port_numbers;
  std::map<std::string, std::uint16_t> client_ports;  // by service or node

  Command stacks;  // prints the stacks of a stuck daemon

  std::optional<Duration> failover_limit = {};   // fails-over-within
  std::size_t first_index = 1;                   // the {index} of n1
  Texts lists = {};                              // further lists like {peers}: the template of an entry, by name
  std::vector<std::string> awaits_restart = {};  // patterns of log lines
  bool is_leaderless = false;
  bool promises_rollback = false;

  [[nodiscard]] const Launch& launch_of(std::size_t number) const {
    return roles.contains(number) ? roles.at(number) : *this;
  }
  // What the status has, as a field of a probe or as a named group of a log's pattern.
  [[nodiscard]] bool shows_role() const { return status && (!status->role.empty() || logs("<role>")); }
  [[nodiscard]] bool shows_term() const { return status && (!status->term.empty() || logs("<term>")); }
  [[nodiscard]] bool shows_position() const {
    return status && (!status->commit.empty() || !status->applied.empty() || logs("<commit>"));
  }
  [[nodiscard]] bool logs(std::string_view group) const {
    return status && status->log.find(group) != std::string::npos;
  }
};

struct MembershipDescription {
  Command add, remove, promote;
  Command join;               // behind `start`
  bool starts_first = false;  // a new member runs before it is added
};

struct ClientDescription {
  Command run;
  std::vector<Command> build;
  Texts environment;
  bool reconnects = false;
  bool has_setup = false;                          // it knows `setup` and `teardown`
  bool has_settings = false;                       // it knows `settings`
  bool accepts_tls = false, accepts_user = false;  // it reads the variables that pass on these options of --endpoints
  std::string creates;  // what it creates in a running cluster, in words; empty: that is not declared
  bool reads_at_leader = false, writes_at_leader = false;
  std::map<std::string, Mapping> http;  // by operation; instead of `run`
  std::set<unsigned> certainly_not;
  bool compares_revisions = false;  // the request of `cas` names {revision}, which a read has to fetch first

  std::map<std::string, Mapping> lines = {};  // by operation; instead of `run` or `http`
  std::string newline = "\n";                 // ends each of those requests
  ReplyPatterns::Patterns reply_ends = {};    // empty: a reply is one line
  bool keeps_open = false;                    // a connection serves more than one of them
  bool numbers_requests = false;              // each has a process and a sequence number that no other has
  bool resends = false;                       // the system applies a request once, however often it arrives
  std::size_t largest_value = 0;              // in bytes of text; zero: a value may have to be a number

  // Empty for a client program.
  [[nodiscard]] const std::map<std::string, Mapping>& requests() const { return lines.empty() ? http : lines; }
};

struct Parameter {
  std::string name, about;
  std::string usual, value;               // the default, and what this run has. Both are empty for a secret
  std::vector<std::string> values;        // empty: any text
  std::vector<std::string> sampled = {};  // safe values, of which --preset takes one for each seed
  std::string variable;                   // of the environment, from which a secret is taken
};

// Something that has to be installed. The placeholder {name} is the path of the program or file that was found.
struct Need {
  std::string name, package;
  std::vector<std::string> programs, files;  // any one of them
  std::vector<std::string> directories;      // globs, searched for the programs after PATH
  std::vector<std::string> modules;          // that the program, a Python, must be able to import
};

// An operator's command, for the fault `actions`.
struct Action {
  std::string name;
  std::string on = "any";  // or "leader", "follower", or a node
  std::string stops;       // a node that is killed first
  std::vector<Probe> run, undo;
  Duration limit = std::chrono::seconds(10);
  bool exits = false;  // it makes its node exit, at once or later
};

// The value that an option of `run` has unless the user gives one.
struct OptionDefault {
  std::string option, text;
  std::string workload;  // empty: all
  std::string place;     // FILE:LINE:COLUMN
};

struct Description {
  std::filesystem::path file;  // absolute
  std::string name, about;
  std::vector<Parameter> parameters;
  std::string resolved;  // as TOML, with the [when] tables applied and the values of the parameters as defaults
  std::set<std::filesystem::path> own_files;  // beside it, that its commands or `files` name
  std::vector<Need> needs;
  Texts paths;                          // by need: the bare name, until find_needs() has looked
  Command version;                      // prints the system's version
  std::vector<std::size_t> sizes;       // the numbers of nodes that it can have, the default first; empty: any
  std::size_t least_nodes = 1;          // as its placeholders name nodes
  std::vector<OptionDefault> defaults;  // those of one workload first
  std::vector<Action> actions;
  bool is_durable = true;  // it promises to keep acknowledged writes
  bool takes_snapshots = true;
  NodeDescription node;
  std::vector<Probe> form;
  std::optional<Probe> formed;  // [cluster] ready
  std::vector<Command> checks;  // of the final state
  std::optional<MembershipDescription> membership;
  ClientDescription client;
  std::vector<WorkloadInfo> workloads;   // that may be asked for, the default first; never empty
  bool knows_its_workloads = false;      // else a client program may know only the default one
  std::vector<std::string> untolerated;  // fault groups that a preset leaves out
  std::vector<std::string> files;        // further files, directories and globs for a bundle, relative to `file`
  Command model = {};                    // its model program
  bool is_keyed = true;                  // false: it is one object
  wire::MessageSettings messages = {};
  std::string read_lease = {};  // "none", "wall-clock", or empty if it says nothing
  std::optional<double> max_clock_drift = {};
};

// `chosen`: values of parameters, by name.
Result<Description> read_description(const std::filesystem::path& file, const Texts& chosen = {});
// The same from its text.
Result<Description> parse_description(const std::string& text, const std::filesystem::path& file,
                                      const Texts& chosen = {});

// Declares the values of its secret parameters; see live/secrets/secrets.hpp.
void declare_secrets(const Description& system);

// What the description lacks for the faults of this package, as the lines that would add it; nothing if it lacks nothing.
std::optional<std::string> lines_for(const Description& system, std::string_view package);
// Whether the answer to this operation has a value.
bool has_result(std::string_view f);
// All the text that tells the daemons how to start, with its placeholders.
std::string launch_text(const NodeDescription& node);
// Whether the nodes are told their own host, and nothing names the loopback address. Only then can a description that
// worked behind the fault proxy be expected to work in network namespaces too.
bool may_leave_loopback(const Description& system);
// The container of the node with this number, from 1.
std::string container_of(const Description& system, std::size_t number);

}  // namespace faultline::systems
