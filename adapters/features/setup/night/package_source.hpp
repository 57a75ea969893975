// Where a nightly job gets Faultline: the value of PACKAGE in the templates.
#pragma once

#include <faultline/result.hpp>

#include <string>
#include <string_view>

namespace faultline::cli {

// The checkout from which this program was built. Both are empty if there was none.
struct BuildSource {
  std::string url, commit;
};
BuildSource source_of_this_build();

// Returns git+URL@COMMIT, or an archive. `named` is the text of --package, or empty. A git URL without a commit gets
// that of `source`. Only GitHub's action takes a Debian package, or a path in the repository.
Result<std::string> package_for(const std::string& named, const BuildSource& source, bool is_github);

// Whether the package is a git repository at a path or behind SSH, which a hosted runner cannot read.
bool is_private_source(std::string_view package);

}  // namespace faultline::cli
