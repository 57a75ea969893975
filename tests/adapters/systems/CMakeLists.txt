faultline_tests(systems DEPENDS systems)
faultline_user_tests(systems compose containers described findings http_tables misbehaving own_raft starters)
