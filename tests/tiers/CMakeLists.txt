faultline_user_tests(tiers extended suite PROGRAM /bin/false)
