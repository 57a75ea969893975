faultline_tests(sim COMPUTES DEPENDS simulator PRIVATE fmt::fmt)
add_subdirectory(stories)
