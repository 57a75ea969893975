faultline_tests(runner DEPENDS runner)
faultline_user_tests(runner evidence consistency one_verdict)
