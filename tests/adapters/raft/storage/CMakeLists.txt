faultline_tests(raft_storage DEPENDS raft_storage PRIVATE fmt::fmt)
