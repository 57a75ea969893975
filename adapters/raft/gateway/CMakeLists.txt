faultline_room(raft_gateway HOT SANITIZED DEPENDS raft_kv)
