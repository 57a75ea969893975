// The transports of known Raft libraries. Their readers set each message's meaning, and leave out of it whatever the
// library does not guarantee, because rules are checked on it.
#pragma once

#include "adapters/features/suite/messages/formats/http.hpp"

namespace faultline::wire::formats {

using RaftKind = RaftMessage::Kind;

// A term or an index. One so large that sums of it could overflow raises Unreadable.
std::int64_t raft_number(std::uint64_t number);
// Raises Unreadable if the message has too many entries.
void add_entry(RaftMessage& message, const RaftMessage::Entry& entry);
// A one-way message whose body shows its meaning.
WireMessage library_message(std::string_view name, RaftMessage meaning);
// The same as a request or a reply.
WireMessage call_message(std::uint64_t call, std::string_view name, RaftMessage meaning);
WireMessage failed_call_message(std::uint64_t call, std::string_view name, RaftKind kind);

Match match_hashicorp(std::string_view bytes);
std::unique_ptr<Reader> new_hashicorp_reader();

// Reads the body behind this head of the call `name`, such as "POST /raft". Null if it holds none of Raft's messages.
std::unique_ptr<Reader> new_rafthttp_reader(std::string_view name, const HttpHead& head);
Match match_etcd_example(std::string_view bytes);
std::unique_ptr<Reader> new_etcd_example_reader();

std::unique_ptr<Reader> new_raftd_reader();

Match match_openraft(std::string_view bytes);
std::unique_ptr<Reader> new_openraft_reader();

}  // namespace faultline::wire::formats
