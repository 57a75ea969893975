// What every system that speaks etcd's JSON gateway shares with etcd as a target.
#pragma once

#include <faultline/etcd/codec.hpp>
#include <faultline/live/cluster_target.hpp>

#include "adapters/etcd/row.hpp"

namespace faultline::etcd {

// What clients ask for on a read path of a target.
inline Reads reads_of(std::string_view path) {
  return path == "serializable" ? Reads::serializable : Reads::linearizable;
}

// With `ready`, `leads` and `client`. A node is ready once it knows a leader and answers a linearizable read.
live::SystemControl gateway_control(const live::TargetOptions& options);

}  // namespace faultline::etcd
