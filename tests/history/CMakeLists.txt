find_package(ZLIB REQUIRED)
faultline_tests(history COMPUTES DEPENDS history PRIVATE ZLIB::ZLIB zstd)
