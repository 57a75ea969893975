# Tests of the optimised build that ./faultline makes for users. The first one builds it, in build/release.
set(bin ${PROJECT_SOURCE_DIR}/build/release/bin)
set(kernel ${CMAKE_CURRENT_BINARY_DIR}/guest/linux)
# The launcher builds the last two for a first check or run.
set(programs "all faultline-check faultline-core")

add_test(NAME release.builds WORKING_DIRECTORY ${PROJECT_SOURCE_DIR}
         COMMAND sh -ec "cmake --preset release; cmake --build --preset release --parallel $(.ci/jobs) --target ${programs}")
set_tests_properties(release.builds PROPERTIES FIXTURES_SETUP release RUN_SERIAL ON TIMEOUT 5400 COST 1000)

add_test(NAME release.deterministic.kernel_builds COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/guest_kernel.sh ${bin}/faultline ${kernel})
set_tests_properties(release.deterministic.kernel_builds PROPERTIES FIXTURES_REQUIRED release FIXTURES_SETUP guest RUN_SERIAL ON
                     TIMEOUT 3600 COST 900 SKIP_RETURN_CODE 77)
faultline_user_tests(release deterministic PROGRAM ${bin}/faultline FIXTURE guest ENVIRONMENT FAULTLINE_KERNEL=${kernel})
faultline_user_tests(release first_use PROGRAM ${bin}/faultline FIXTURE release)

function(release_test name)
  add_test(NAME release.${name} COMMAND ${ARGN})
  set_tests_properties(release.${name} PROPERTIES FIXTURES_REQUIRED release TIMEOUT 600)
endfunction()

# Sanitizers map terabytes of addresses, so only this build can show that the memory limits hold.
release_test(little_memory Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/little_memory_test.py ${bin}/faultline)
release_test(seeds_make_the_same_runs_as_in_this_build ${PROJECT_SOURCE_DIR}/tests/install/same-seeds ${bin}/faultline $<TARGET_FILE:faultline>)
set(cli ${PROJECT_SOURCE_DIR}/tests/adapters/cli)
foreach(script bad_input check report run_stale run_valid shrink sim tested transactions)
  release_test(script.${script} Python3::Interpreter ${cli}/scripts.py ${bin}/faultline ${cli}/scripts/${script}.txt)
endforeach()
