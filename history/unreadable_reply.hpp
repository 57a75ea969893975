// The fields with which a client marks a complete, successful reply from which it could read no value. Its operation is
// `fail` or `info` as usual, since the reply says nothing that a model could check.
#pragma once

namespace faultline {

// The reply cannot be a refusal, so it is a finding. The field quotes it.
inline constexpr const char* damaged_reply_field = "damaged_reply";
// The reply may be a refusal that the description does not name, so the run cannot pass. The field has the remedy.
inline constexpr const char* unclear_reply_field = "unclear_reply";

// The class and the cause of that finding.
inline constexpr const char* damaged_reply_class = "damaged-reply";

}  // namespace faultline
