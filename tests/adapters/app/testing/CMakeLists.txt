faultline_tests(testing DEPENDS testing)

# The manual's example is compiled and run as it stands there.
set(page "${PROJECT_SOURCE_DIR}/docs/checking/library.md")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${page}")
file(READ "${page}" text)
if(NOT text MATCHES "```cpp\n([^`]+)```")
  message(FATAL_ERROR "${page} has no example")
endif()
file(GENERATE OUTPUT manual_example.hpp CONTENT "${CMAKE_MATCH_1}")
target_include_directories(testing_test PRIVATE "${CMAKE_CURRENT_BINARY_DIR}")
