faultline_user_tests(kernel machines)
# Each boots a machine with two cores, and the first one for the other architecture also builds for it.
get_property(tests DIRECTORY PROPERTY TESTS)
set_tests_properties(${tests} PROPERTIES RUN_SERIAL ON TIMEOUT 5400)
