faultline_user_tests(deployments operating nights harm outcomes renewals)
