faultline_tests(triage DEPENDS features)
faultline_user_tests(triage final_findings fixing laws released week)
