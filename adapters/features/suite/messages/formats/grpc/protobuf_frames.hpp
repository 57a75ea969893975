// Protobuf messages on a plain connection, each after a length of four bytes.
//
// Nothing on the wire names their type. So the schema must have an envelope: a message that no other one contains, and
// that has Raft's messages as its fields, as in a `oneof`. It may have one for requests and one for replies.
#pragma once

#include "schema.hpp"

namespace faultline::wire::formats {

// Both are null if the schema has no envelope, or several that cannot be told apart.
Directions<const ProtoType*> envelopes_in(const ProtoSchema& schema);
Match match_protobuf_frames(std::string_view bytes, Directions<const ProtoType*> envelopes);
// The schema must outlive the reader.
std::unique_ptr<Reader> new_protobuf_frames_reader(Directions<const ProtoType*> envelopes);

}  // namespace faultline::wire::formats
