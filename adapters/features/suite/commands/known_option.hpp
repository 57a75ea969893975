// --known of `hunt` and `suite`: a file of [[known]] tables, a whole campaign file, or the word `etcd`.
#pragma once

#include <string>
#include <vector>

#include "adapters/features/campaign/ledger/matrix.hpp"
#include "adapters/options/request.hpp"

namespace faultline::cli {

// Empty without the option.
Result<std::vector<KnownFinding>> known_findings(const Request& asked, const campaign::Subject& target);
// Returns the tables as TOML, for a campaign whose only target has this name. Empty without the option.
Result<std::string> known_tables(const Request& asked, const std::string& target);

}  // namespace faultline::cli
