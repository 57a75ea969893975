# One precompiled header, for faultline_optimise(), which sets `shared`, `headers` and `option`. It has a directory of its own so that its
# path, which the compiler cache compares, does not depend on the target that needs it first.
file(CONFIGURE OUTPUT empty.cpp CONTENT "")
add_library(${shared} OBJECT EXCLUDE_FROM_ALL "${CMAKE_CURRENT_BINARY_DIR}/empty.cpp")
target_compile_options(${shared} PRIVATE ${option})
target_link_libraries(${shared} PRIVATE faultline_flags fmt::fmt $<$<STREQUAL:${headers},tests>:GTest::gtest>
                                        $<$<STREQUAL:${headers},asio>:faultline::asio>)
target_precompile_headers(${shared} PRIVATE ${FAULTLINE_HEADERS_${headers}})
