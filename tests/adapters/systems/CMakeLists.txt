faultline_tests(systems DEPENDS systems)
faultline_user_tests(systems containers described findings misbehaving own_raft starters)
