// Upgrades of the certificates that earlier versions stored. Private to checker/.
//
// Most of them name no version, so an upgrade is tried only when a certificate is not confirmed as it stands. It may search
// for the proof that is missing. No search is trusted: the verifier checks what it finds, by today's rules.
#pragma once

#include <faultline/certificate.hpp>

namespace faultline::stored {

// Today's verifier, without the comparison of digests.
using VerifyClaim = std::function<Result<Verification>(const History&, const Certificate&)>;

// REQUIRES: the certificate belongs to the history, claims a verdict, and names a model of the catalogue.
Result<Verification> verify_upgraded(const History& history, const Certificate& certificate,
                                     const VerifyOptions& options, const VerifyClaim& verify_claim);

// A report of etcd's robustness tests as it was converted when version 1 of `mvcc` certificates was current, with other
// clients assumed and without `update` and `ttl`. The digest in a stored certificate is of that history.
History as_first_converted(const History& history);

}  // namespace faultline::stored
