cmake_minimum_required(VERSION 4.4)
project(mycore LANGUAGES CXX)

# The installed package, or else the repository that -DFAULTLINE_GIT names.
include(FetchContent)
FetchContent_Declare(faultline GIT_REPOSITORY "${FAULTLINE_GIT}" GIT_TAG main FIND_PACKAGE_ARGS)
FetchContent_MakeAvailable(faultline)

add_executable(mycore mycore.cpp)
target_link_libraries(mycore PRIVATE faultline::sim)

enable_testing()
add_test(NAME holds COMMAND mycore sim --seeds 1..50)
add_test(NAME its_bug_is_found COMMAND mycore sim --seeds 1..2000 --options promises=forgotten)
set_tests_properties(its_bug_is_found PROPERTIES PASS_REGULAR_EXPRESSION "has promised only")
