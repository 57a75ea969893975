faultline_tests(checker_weak COMPUTES DEPENDS checker)
