// Description: a system under test as a TOML file says it: how a node starts, and how a client talks to it. ../../README.md has the keys.
//
// Plain data. Texts still hold their {placeholders}, all of which are known to be valid where they stand. Reading reports every problem at
// once as bad input, each with FILE:LINE:COLUMN.
#pragma once

#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <faultline/workload.hpp>

namespace faultline::systems {

using Command = std::vector<std::string>;  // argv; empty: there is none
using Texts = std::map<std::string, std::string>;

// One operation as an HTTP request, and what its reply means.
struct Mapping {
  std::string method, path;
  Texts headers;
  std::string body;
  Value json;                       // instead of a body; null: none
  std::string value = "text";       // where the result is: "text", "json" or a JSON pointer
  bool is_base64 = false;           // the result
  std::optional<std::string> done;  // a JSON pointer to what is true if it was done
  std::string error;                // a JSON pointer to the error in a 2xx; empty: any member named like one
  std::set<unsigned> absent, refused;
  bool may_be_missing = false;  // nothing at `value` means absent, too
};

// A question to a node: a command, else a request, else whether the port takes connections.
struct Probe {
  std::string port = "client";
  std::optional<Mapping> http;
  Command run;
  std::string says;  // a part of the right answer
};

// [node] status: a question whose answer is JSON, or a pattern of log lines.
struct StatusDescription {
  std::optional<Probe> probe;
  std::string log;                                  // instead: a regular expression with named groups
  std::string role, term, commit, applied, digest;  // JSON pointers; empty: the answer does not have it
  std::string leader = "leader";                    // the role of a leader
};

struct NodeDescription {
  std::vector<Command> versions;  // `start`, then those of `upgrade`
  std::string peers = "{peer}", separator = ",";
  std::vector<std::string> ports{"client", "peer"};
  Texts environment;
  Probe ready;
  Duration ready_limit = std::chrono::seconds(30);
  Duration recovery_limit = ready_limit;     // recovers-within
  std::vector<std::string> fatal, harmless;  // patterns of log lines
  std::optional<Probe> leader;
  std::optional<StatusDescription> status;
  std::vector<std::string> files;
  std::string user;
  std::vector<Command> first;
  Command before;
  std::string after;
  std::vector<std::string> uploads;  // files beside the description that these commands name

  // Of containers.
  std::string container, runtime;
  std::filesystem::path compose;
  std::vector<std::string> services;
  std::map<std::string, std::uint16_t> port_numbers;
  std::map<std::string, std::uint16_t> client_ports;  // by service or node
};

struct MembershipDescription {
  Command add, remove, promote;
  Command join;  // behind `start`
};

struct ClientDescription {
  Command run;
  std::vector<Command> build;
  Texts environment;
  bool reconnects = false;
  std::map<std::string, Mapping> http;  // by operation; instead of `run`
  std::set<unsigned> certainly_not;
};

struct Description {
  std::filesystem::path file;  // absolute
  std::string name;
  bool is_durable = true;  // it promises to keep acknowledged writes
  NodeDescription node;
  std::vector<Command> form;
  std::vector<Command> checks;  // of the final state
  std::optional<MembershipDescription> membership;
  ClientDescription client;
  std::vector<WorkloadInfo> workloads;  // that may be asked for, the default first; never empty
};

Result<Description> read_description(const std::filesystem::path& file);
// The same from its text.
Result<Description> parse_description(const std::string& text, const std::filesystem::path& file);

// What the description lacks for faults of this kind, as the lines that would add it; nothing if it lacks nothing.
std::optional<std::string> lines_for(const Description& system, std::string_view kind);
// The container of the node with this number, from 1.
std::string container_of(const Description& system, std::size_t number);

}  // namespace faultline::systems
