faultline_tests(reports_rules DEPENDS reports)
target_sources(reports_rules_test PRIVATE ../markup.cpp)
