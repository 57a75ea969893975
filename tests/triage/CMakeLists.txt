faultline_tests(triage DEPENDS cli)
faultline_user_tests(triage fixing released week)
