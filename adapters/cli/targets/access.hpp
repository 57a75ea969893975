// How a run gets into a cluster that was running already: by options, files, and the variables that the cluster's own tools read.
//
// A password is never among the settings that are written or printed; see password.hpp.
#pragma once

#include <faultline/etcd/target.hpp>
#include <faultline/redis/target.hpp>
#include <faultline/result.hpp>

#include "options/settings.hpp"

namespace faultline::cli {

// Fills in what the environment says (ETCDCTL_CACERT, _CERT, _KEY, _USER, _PASSWORD; for redis REDISCLI_AUTH), reads the file of the
// password, and makes paths whole, so that the run can be repeated from anywhere. Bad input: what does not belong together.
Result<void> settle_access(Settings& settings, bool is_redis = false);

// REQUIRES of both: settle_access() succeeded; --endpoints is given.
etcd::EndpointsOptions endpoints_options(const Settings& settings);
redis::EndpointOptions redis_endpoint_options(const Settings& settings);

}  // namespace faultline::cli
