// RunUsers: the users of a cluster that Faultline starts with --user. Private to adapters/etcd.
//
// The clients are a user who may touch only the run's keys. What only an administrator may ask, such as a change of
// members, is asked as root. Thread rules: any thread.
#pragma once

#include <faultline/etcd/access.hpp>

namespace faultline::etcd {

class RunUsers {
 public:
  // Without a password, it makes one up.
  RunUsers(std::string name, std::string password);

  // Gives the gateway both logins.
  void admit(Gateway& gateway) const;
  // Adds the users to a new cluster, and turns authentication on. It blocks, in the client network.
  [[nodiscard]] Result<void> create(const Gateway& gateway, Duration limit) const;

 private:
  const std::string name_, password_, root_password_;
  const std::shared_ptr<Login> user_, root_;
};

}  // namespace faultline::etcd
