faultline_tests(systems DEPENDS systems)
faultline_user_tests(systems catalogue causes compose containers deployments described findings http_tables hunt language misbehaving own_raft
                     running secrets starters)
