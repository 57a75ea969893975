find_package(ZLIB REQUIRED)
faultline_tests(history COMPUTES DEPENDS history PRIVATE history_writers ZLIB::ZLIB zstd)
