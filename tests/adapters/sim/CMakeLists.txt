faultline_tests(sim COMPUTES DEPENDS sim PRIVATE fmt::fmt)
