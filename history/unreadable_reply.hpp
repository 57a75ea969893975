// The marks that a client leaves on an operation whose reply says nothing that a model could check. The operation is
// `fail` or `info` as usual. The two fields are for a complete, successful reply from which no value could be read.
#pragma once

namespace faultline {

// The reply cannot be a refusal, so it is a finding. The field quotes it.
inline constexpr const char* damaged_reply_field = "damaged_reply";
// The reply may be a refusal that the description does not name, so the run cannot pass. The field has the remedy.
inline constexpr const char* unclear_reply_field = "unclear_reply";

// True on a failed read whose error seems to say that its key is missing, if the description lists that error as a refusal.
inline constexpr const char* listed_refusal_field = "listed_refusal";

// The error of a compare-and-set whose client has read another value, and so has not sent it.
inline constexpr const char* unsent_cas_error = "not sent: a read found another value";

}  // namespace faultline
