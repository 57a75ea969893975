faultline_user_tests(deployments operating nights harm heal outcomes renewals)
