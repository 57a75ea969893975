faultline_tests(reports_rules DEPENDS reports_suite)
target_sources(reports_rules_test PRIVATE ../markup.cpp)
