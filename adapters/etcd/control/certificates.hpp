// RunCertificates: the certificates and keys of a cluster that Faultline starts. Private to adapters/etcd.
//
// They lie beside the data directories, where no disk fault reaches them, and are removed with those. No key is ever
// in the run directory. Thread rules: any thread; a lock inside.
#pragma once

#include <mutex>

#include <faultline/live/local_cluster.hpp>

#include "adapters/etcd/settings/user_settings.hpp"
#include "adapters/live/http/authority.hpp"
#include "adapters/live/http/server.hpp"

namespace faultline::etcd {

class RunCertificates {
 public:
  explicit RunCertificates(UserSettings settings) : settings_(std::move(settings)) {}

  // Writes the files that the member needs, and returns the settings that name them.
  Settings prepare(const live::NodePlace& member, std::span<const live::NodePlace> all);
  // Null if the clients speak plain HTTP, or before the first member is prepared.
  [[nodiscard]] std::shared_ptr<const http::Tls> client_tls() const;

 private:
  void write_shared_files();
  [[nodiscard]] http::KeyType key_type() const;

  const UserSettings settings_;
  mutable std::mutex mutex_;  // guards the rest
  std::filesystem::path directory_;
  std::optional<http::Authority> authority_;
  std::shared_ptr<const http::Tls> client_tls_;
};

}  // namespace faultline::etcd
