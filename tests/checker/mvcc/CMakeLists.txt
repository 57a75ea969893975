faultline_tests(checker_mvcc COMPUTES DEPENDS checker)
