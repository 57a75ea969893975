faultline_tests(deployment DEPENDS deployment)
