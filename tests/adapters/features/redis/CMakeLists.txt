faultline_tests(redis WAITS DEPENDS redis)
