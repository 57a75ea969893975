// Reads the tables of a description that say how to ask a node: probes, the status probe, and operations.
#pragma once

#include "section.hpp"

namespace faultline::systems {

// The placeholders and the ports that a probe may name.
struct ProbeScope {
  Allowed allowed;
  std::vector<std::string> ports;
  bool has_program = false;  // as its client
};

Probe read_probe(Section& section, const ProbeScope& scope);
std::vector<Probe> read_steps(Section& section, std::string_view key, const ProbeScope& scope);
StatusDescription read_status(Section& section, const ProbeScope& scope);
// Adds [client.http], [client.lines] and [client.replies] to the client. `section` is [client].
// With a model program, an operation may have any name.
void read_requests(Section& section, const Allowed& allowed, bool has_model, ClientDescription& client);

}  // namespace faultline::systems
