# clock_target: a process whose clocks these tests bend. It is built as users build theirs, without sanitizers.
add_executable(live_clock_target target/target.cpp)
target_link_libraries(live_clock_target PRIVATE faultline_flags Threads::Threads)
target_compile_options(live_clock_target PRIVATE -O2 -fno-sanitize=all)
target_link_options(live_clock_target PRIVATE -fno-sanitize=all)

faultline_tests(live_clock DEPENDS clock)
add_dependencies(live_clock_test live_clock_target)

# No tier builds for a processor without clock faults, where a member that is missing breaks the link.
add_library(live_clock_elsewhere OBJECT "${PROJECT_SOURCE_DIR}/adapters/live/clock/elsewhere/clock_fault.cpp")
target_link_libraries(live_clock_elsewhere PRIVATE faultline::clock faultline_flags)
add_dependencies(live_clock_test live_clock_elsewhere)
add_test(NAME live_clock.other_processors_define_every_member_of_a_clock_fault
         COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/same-members $<TARGET_FILE:faultline_clock> $<TARGET_OBJECTS:live_clock_elsewhere>)

# Prints how long patching stops a busy process; not a test, and built only when it is asked for.
add_executable(live_clock_bench EXCLUDE_FROM_ALL bench/bench.cpp)
target_link_libraries(live_clock_bench PRIVATE faultline::clock faultline_flags test_paths GTest::gtest Threads::Threads)
target_include_directories(live_clock_bench PRIVATE "${PROJECT_SOURCE_DIR}")
add_dependencies(live_clock_bench live_clock_target)
