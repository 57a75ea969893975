// How clients get into a cluster whose servers Faultline has not configured. Plain data.
//
// Passwords stay in memory: they are never part of a message.
#pragma once

#include <functional>

#include <faultline/live/certificates.hpp>
#include <faultline/workload.hpp>

namespace faultline::live {

// How etcd is spoken to. Automatic: by whichever it serves.
enum class Protocol : std::uint8_t { automatic, grpc, json };

struct EndpointsOptions {
  // "https://10.0.0.1:2379", one per node. Without a scheme certificates mean https, as for etcdctl.
  std::vector<std::string> urls;
  Certificates certificates;   // for https
  std::string user, password;  // empty: nobody's
  std::string run_id;          // the run's keys start with <prefix>faultline/<run id>/; empty: a fresh one
  std::string reads = "linearizable";
  Objects objects = Objects::values;
  Duration operation_timeout = std::chrono::seconds(5);
  Duration ready_limit = std::chrono::seconds(10);
  bool skips_hashkv = false;  // when etcd's members are compared
  Protocol protocol = Protocol::automatic;
  bool follows_members = false;  // --cluster: `urls` only lead to the list of members
  bool is_repair = false;        // --repair: the command may be about to free space
  // Returns the password that --password-file holds now, or "" if it has none. Null without such a file. Any thread.
  std::function<std::string()> read_password = {};
  std::string prefix = {};

  // The user's prefix may hold many keys, which no run should list.
  [[nodiscard]] std::string folder_of_runs() const { return prefix + "faultline/"; }
};

}  // namespace faultline::live
