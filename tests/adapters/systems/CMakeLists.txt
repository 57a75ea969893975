faultline_tests(systems DEPENDS systems)
faultline_user_tests(systems containers described findings http_tables misbehaving own_raft starters)
