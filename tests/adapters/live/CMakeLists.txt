# gossip: the system under test of these tests. victim: a harness for them to kill.
foreach(program gossip victim)
  add_executable(live_${program} ${program}/${program}.cpp)
  target_link_libraries(live_${program} PRIVATE faultline::live faultline_flags Threads::Threads)
  target_include_directories(live_${program} PRIVATE "${PROJECT_SOURCE_DIR}")
  faultline_optimise(live_${program} g system)
endforeach()

faultline_tests(live WAITS DEPENDS live PRIVATE fmt::fmt)
add_dependencies(live_test live_gossip live_victim)
target_compile_definitions(live_test PRIVATE FL_GOSSIP="$<TARGET_FILE:live_gossip>" FL_VICTIM="$<TARGET_FILE:live_victim>")

add_executable(live_no_mount no_mount/no_mount.cpp)
target_link_libraries(live_no_mount PRIVATE faultline_flags)
faultline_user_tests(live confined ENVIRONMENT NO_MOUNT=${CMAKE_CURRENT_BINARY_DIR}/live_no_mount)
