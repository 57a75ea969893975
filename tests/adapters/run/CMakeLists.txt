faultline_tests(runner DEPENDS runner suite)
faultline_user_tests(runner evidence consistency one_verdict outages truth)
