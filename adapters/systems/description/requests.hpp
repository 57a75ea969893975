// Reads the tables of a description that say how to ask a node: probes, the status probe, and HTTP operations.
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
// The operations of [client.http], by name.
std::map<std::string, Mapping> read_operations(Section& http, const Allowed& allowed);

// Whether the request of a `cas` names {revision}, which a read has to fetch first.
bool needs_revision(const Mapping& cas);

}  // namespace faultline::systems
