faultline_user_tests(tiers building extended suite PROGRAM /bin/false)
