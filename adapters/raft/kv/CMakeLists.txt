faultline_room(raft_kv HOT SANITIZED DEPENDS raft_core)
