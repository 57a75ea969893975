faultline_tests(suite DEPENDS suite)
faultline_user_tests(suite command consistency)
