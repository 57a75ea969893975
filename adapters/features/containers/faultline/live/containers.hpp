// Containers of Docker or Podman on this machine as the nodes of a LocalCluster; see Machines. Needs root.
//
// The runtime starts, stops and kills them. Rules and queues go into their network namespaces, signals and clocks to their processes, and
// clients talk to their own addresses. Containers that exist already are *borrowed*: their files are not touched, and those that ran
// before run afterwards. A Compose project that does not run is brought up under a name of the run's own, and removed with its volumes.
#pragma once

#include <faultline/live/machines.hpp>

namespace faultline::live::containers {

struct Service {
  std::string name;
  std::string image;  // without its tag; or what it is built from
  std::size_t replicas = 1;
  std::vector<std::uint16_t> ports;  // TCP, inside the container: published ones, then exposed ones
  bool is_job = false;               // another service waits for it to complete, or it seems to run only once
  std::uint16_t client_port = 0;     // a guess; 0: no node names a port
};

struct NodeServices {
  std::vector<Service> nodes;
  std::vector<std::string> others;     // the names of the remaining services
  std::vector<std::string> jobs = {};  // those of them that have the image of the nodes, but run only once
};

// The services of a Compose project that are nodes: those named, else the largest group with one image. `runtime`: as
// in ContainerOptions. Errors are bad input.
Result<NodeServices> node_services(const std::filesystem::path& file, const std::vector<std::string>& named,
                                   const std::string& runtime = {});

struct ContainerNode {
  NodeName name;
  std::string source;             // the service; without a Compose file the container
  std::size_t replica = 0;        // of the service
  std::uint16_t client_port = 0;  // 0: the first of ContainerOptions::ports
};
// With `guess_ports` each node gets the client port of its service.
std::vector<ContainerNode> nodes_of(const std::vector<Service>& services, bool guess_ports);
// `ports` are by the name of a node or of its service. Bad input: a name that is neither.
Result<void> set_client_ports(std::vector<ContainerNode>& nodes, const std::map<std::string, std::uint16_t>& ports);

struct ContainerOptions {
  std::string runtime;            // docker or podman; empty: the first of them that answers
  std::filesystem::path compose;  // empty: the containers exist
  std::vector<ContainerNode> nodes;
  std::vector<std::uint16_t> ports;  // of each node: for clients, for peers, further ones. REQUIRES: at least two.
  std::filesystem::path run_directory;
  bool images = false;  // volumes lie on file systems whose power can go
};

std::shared_ptr<Machines> make_machines(ContainerOptions options);

}  // namespace faultline::live::containers
