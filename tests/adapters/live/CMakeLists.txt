# The system under test of these tests. It starts a thread for each connection, which the runtime of AddressSanitizer makes
# slow in the emulated machine of tests/kernel/run.
add_executable(live_gossip gossip/gossip.cpp)
target_link_libraries(live_gossip PRIVATE faultline_flags Threads::Threads)
target_compile_options(live_gossip PRIVATE -Og -fno-sanitize=all)
target_link_options(live_gossip PRIVATE -fno-sanitize=all)

# A harness for them to kill.
add_executable(live_victim victim/victim.cpp)
target_link_libraries(live_victim PRIVATE faultline::live faultline_flags test_paths Threads::Threads)
target_include_directories(live_victim PRIVATE "${PROJECT_SOURCE_DIR}")
faultline_optimise(live_victim g system)

faultline_tests(live WAITS DEPENDS live PRIVATE fmt::fmt)
add_dependencies(live_test live_gossip live_victim)

add_executable(live_no_mount no_mount/no_mount.cpp)
target_link_libraries(live_no_mount PRIVATE faultline_flags)
target_include_directories(live_no_mount PRIVATE "${PROJECT_SOURCE_DIR}")
faultline_user_tests(live confined hidden_servers ENVIRONMENT NO_MOUNT=${CMAKE_CURRENT_BINARY_DIR}/live_no_mount)

add_executable(live_deny_calls deny_calls/deny_calls.cpp)
target_link_libraries(live_deny_calls PRIVATE faultline_flags)
target_include_directories(live_deny_calls PRIVATE "${PROJECT_SOURCE_DIR}")
faultline_user_tests(live missing_faults ENVIRONMENT DENY_CALLS=${CMAKE_CURRENT_BINARY_DIR}/live_deny_calls)

# ThreadSanitizer cannot share a program with AddressSanitizer, so this test has a build of its own.
add_test(NAME live.fault_pairs_have_no_data_race WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
         COMMAND sh -ec "cmake --preset threads; ninja -C build/threads -j $(.ci/jobs) live_test
                         ctest --test-dir build/threads -R FaultPairs --output-on-failure --no-tests=error")
set_tests_properties(live.fault_pairs_have_no_data_race PROPERTIES RUN_SERIAL ON TIMEOUT 3600)
