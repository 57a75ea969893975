faultline_user_tests(subjects deployments messages rows slow_systems upgrades walks witnesses)
