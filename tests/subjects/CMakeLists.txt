faultline_user_tests(subjects rows)
