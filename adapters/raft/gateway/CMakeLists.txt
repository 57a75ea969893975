# It parses with Boost.JSON, which needs no shared library: raftd is uploaded to hosts that have only the C library.
faultline_room(raft_gateway HOT SANITIZED DEPENDS raft_kv PRIVATE Boost::headers)
