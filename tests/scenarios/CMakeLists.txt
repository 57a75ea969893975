faultline_tests(scenarios DEPENDS features TIMEOUT 600)
