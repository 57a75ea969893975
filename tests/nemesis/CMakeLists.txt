faultline_tests(nemesis DEPENDS nemesis)
add_subdirectory(suite)
