# Histories that the tests of this folder and of those below it are made of.
file(GLOB histories CONFIGURE_DEPENDS histories/*.cpp)
add_library(checker_histories STATIC ${histories})
target_link_libraries(checker_histories PRIVATE faultline::checker faultline_flags)
target_include_directories(checker_histories PRIVATE "${PROJECT_SOURCE_DIR}" .)
faultline_batch(checker_histories "${CMAKE_CURRENT_SOURCE_DIR}")
faultline_optimise(checker_histories 1 standard)

faultline_tests(checker COMPUTES APART models_test.cpp+plain_test.cpp+tested_test.cpp DEPENDS checker PRIVATE checker_histories)
