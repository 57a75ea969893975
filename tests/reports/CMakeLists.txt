find_package(ZLIB REQUIRED)
faultline_tests(reports DEPENDS reports PRIVATE ZLIB::ZLIB)
add_subdirectory(rules)
