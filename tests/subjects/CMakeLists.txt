faultline_user_tests(subjects messages rows slow_systems upgrades walks witnesses)
