// The stories in which a leader sends a follower what that follower has by the time the message arrives. Each ends with
// that message kept, and the tests of late messages then deliver it.
//
// A leader that sends its entries again until they are acknowledged is misled by holding the acknowledgements. One
// with a pipeline counts on its entries to arrive, and steps back only at a refusal. So there the entries are delayed,
// and a later append overtakes them on a new connection.
#pragma once

#include "nemesis/suite/steps/scenario.hpp"

namespace faultline::suite {

// The follower has all entries of the snapshot and one more, and does not know that any of them is committed. Its own
// acknowledgement has committed that last one.
void keep_matching_snapshot(Scenario& t, const Node& leader, const Node& follower, const Node& third);
// The follower has got the entries of the snapshot without installing a copy of it. Its own next snapshot is not due
// for a few more entries, or with `same-index` has just been taken.
void keep_needless_snapshot(Scenario& t, const Node& leader, const Node& follower, const Node& third);
// The append has a new entry, after one that the follower has compacted.
void keep_overlapping_append(Scenario& t, const Node& leader, const Node& follower);

}  // namespace faultline::suite
