faultline_tests(checker_txn COMPUTES DEPENDS checker PRIVATE history_writers)
