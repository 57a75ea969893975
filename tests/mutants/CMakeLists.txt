find_package(Python3 REQUIRED COMPONENTS Interpreter)
set(runner ${CMAKE_CURRENT_SOURCE_DIR}/runner)
set(cache --build ${CMAKE_BINARY_DIR})
add_test(NAME mutants.apply COMMAND Python3::Interpreter ${runner} check ${cache})
add_test(NAME mutants.runner COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/runner_test.py)

add_executable(mutants_judge judge.cpp)
target_link_libraries(mutants_judge PRIVATE faultline::checker faultline_flags fmt::fmt Threads::Threads)
add_executable(mutants_drive drive.cpp)
target_link_libraries(mutants_drive PRIVATE faultline::raft_sim faultline_flags fmt::fmt Threads::Threads)
faultline_optimise(mutants_judge g system)
faultline_optimise(mutants_drive g system)
add_test(NAME mutants.histories COMMAND Python3::Interpreter ${runner} histories ${cache} --program $<TARGET_FILE:mutants_judge>)
# Each planted bug by its own script, in parts that run beside other tests. A part compiles some sources anew for each of its bugs.
foreach(part RANGE 1 3)
  add_test(NAME mutants.scripts.${part}
           COMMAND Python3::Interpreter ${runner} scripts ${cache} --jobs 1 --part ${part}/3)
  set_tests_properties(mutants.scripts.${part} PROPERTIES TIMEOUT 900 PROCESSORS 2 COST 50)
endforeach()
