faultline_tests(checker_proof COMPUTES DEPENDS checker PRIVATE fmt::fmt)
target_link_libraries(checker_proof_test PRIVATE checker_histories)
