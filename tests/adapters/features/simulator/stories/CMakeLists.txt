faultline_tests(stories COMPUTES TIMEOUT 1800 DEPENDS simulator reports PRIVATE fmt::fmt)
