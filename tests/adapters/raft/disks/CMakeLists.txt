faultline_tests(raft_disks WAITS DEPENDS raft_control)
add_dependencies(raft_disks_test raftd)
