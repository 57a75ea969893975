faultline_tests(suite DEPENDS campaign)
faultline_user_tests(suite command consistency)
