faultline_tests(raft_sim DEPENDS raft_sim TIMEOUT 600)
