// What a pass rests on: the parts of a file that were read and then not checked, and how the rest was read.
#pragma once

#include "check/checking.hpp"

namespace faultline::cli {

// One clause for each kind, with the option that checks it if there is one. Linear in the history.
std::vector<std::string> unchecked_parts(const Loaded& loaded, const Verdict& verdict, const CheckOptions& options);

// What the reader changed in the history, on which any verdict rests. For a pass, also every other remark that is not
// known to be harmless or among the unchecked parts.
std::vector<std::string> remarks_on_reading(const ReadResult& read, const Verdict& verdict,
                                            const CheckOptions& options);

}  // namespace faultline::cli
