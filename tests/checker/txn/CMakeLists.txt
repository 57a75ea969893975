faultline_tests(checker_txn COMPUTES DEPENDS checker)
