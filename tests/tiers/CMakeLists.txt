faultline_user_tests(tiers suite PROGRAM /bin/false)
