// The digests that a deterministic run records.
#pragma once

#include "adapters/live/procfs/procfs.hpp"
#include "history/base/sha256.hpp"

namespace faultline::deterministic {

inline std::string digest_of(std::string_view bytes) { return hexadecimal(sha256(bytes)).substr(0, 16); }
// A missing file counts as empty.
inline std::string digest_of_file(const std::string& file) { return digest_of(live::read_proc(file)); }

}  // namespace faultline::deterministic
