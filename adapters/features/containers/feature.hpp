// The feature `containers`: the nodes of a described system are containers of Docker or Podman.
#pragma once

#include "adapters/cli/commands.hpp"

namespace faultline::cli {

Feature containers_feature();

}  // namespace faultline::cli
