// Reads settings of etcd from its flags and from its configuration file, without judging them. Private to adapters/etcd.
#pragma once

#include "user_settings.hpp"

namespace faultline::etcd {

// It takes --name=value, --name value, and a bare --name for true.
Result<Settings> settings_in_flags(std::span<const std::string> flags);
// A key without a value is left out.
Result<Settings> settings_in_file(const std::string& path);

}  // namespace faultline::etcd
