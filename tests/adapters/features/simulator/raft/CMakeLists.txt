faultline_tests(raft_sim DEPENDS raft_sim reports TIMEOUT 600)
