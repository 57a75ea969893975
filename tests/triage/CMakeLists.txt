faultline_tests(triage DEPENDS features)
faultline_user_tests(triage fixing released week)
