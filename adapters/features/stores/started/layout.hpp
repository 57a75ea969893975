// Layout: the addresses and directories of a started cluster, as the values of a description's placeholders.
//
// Any thread, between the building of the cluster's network and its teardown.
#pragma once

#include <faultline/live/cluster_target.hpp>
#include <faultline/systems/description.hpp>

namespace faultline::systems {

// Whether no probe, client or node itself has a reason to connect to the port on which a node listens for its peers.
bool only_peers_use_peer_port(const Description& system);

class Layout {
 public:
  // All three outlive it.
  Layout(const Description& system, const live::TargetOptions& options,
         const std::optional<live::LocalCluster>& cluster);

  [[nodiscard]] live::Endpoint port_of(const live::NodePlace& node, std::string_view name) const;
  // The lists have the initial members, and the node itself if it is none. `from_outside`: {peer} is where the others
  // reach it, which behind the fault proxy is not where it binds.
  [[nodiscard]] Texts values_of(const live::NodePlace& node, bool from_outside = false) const;
  // A list that is separated by spaces and stands alone becomes as many words.
  [[nodiscard]] Command words_of(const Command& command, const Texts& values) const;

 private:
  [[nodiscard]] Texts own_values(const live::NodePlace& node, bool from_outside) const;

  const Description& system_;
  const live::TargetOptions& options_;
  const std::optional<live::LocalCluster>& cluster_;
  const bool binds_its_entry_;
  const Texts needs_;
};

}  // namespace faultline::systems
