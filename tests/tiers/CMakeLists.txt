faultline_user_tests(tiers suite)
