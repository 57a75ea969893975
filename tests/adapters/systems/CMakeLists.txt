faultline_tests(systems DEPENDS systems)
faultline_user_tests(systems catalogue causes compose containers described findings http_tables hunt language misbehaving own_raft starters)
faultline_user_tests(systems model_program)
