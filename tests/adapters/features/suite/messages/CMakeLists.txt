faultline_tests(wire DEPENDS wire reports PRIVATE fmt::fmt)
