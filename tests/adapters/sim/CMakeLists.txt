faultline_tests(sim DEPENDS sim PRIVATE fmt::fmt)
