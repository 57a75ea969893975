faultline_tests(members DEPENDS members)
