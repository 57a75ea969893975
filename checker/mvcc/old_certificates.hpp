// Support for `mvcc` certificates of format version 1. Pure.
#pragma once

#include <faultline/certificate.hpp>

namespace faultline::mvcc {

// A valid certificate of version 1 names no cause for the revisions of unknown content. This searches for the causes
// anew if its own do not replay. The search is not trusted: the verifier replays what it finds.
Result<Verification> verify_partial_causes(const History& history, const MvccProof& proof,
                                           const VerifyOptions& options);

// A report of etcd's robustness tests as it was converted when version 1 was current, with other clients assumed and
// without `update` and `ttl`. The digest in a stored certificate is of that history.
History as_first_converted(const History& history);

}  // namespace faultline::mvcc
