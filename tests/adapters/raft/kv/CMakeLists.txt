faultline_tests(raft_kv COMPUTES DEPENDS raft_kv)
