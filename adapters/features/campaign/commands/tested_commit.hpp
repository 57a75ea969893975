// Finds the commit of the system that a suite, hunt or campaign tests.
#pragma once

#include "adapters/features/campaign/ledger/matrix.hpp"

namespace faultline::cli {

// "3f2a91c07d1e", with "-dirty" if tracked files have changed. It is empty if nothing tells it.
std::string tested_commit(const campaign::Matrix& matrix);

}  // namespace faultline::cli
