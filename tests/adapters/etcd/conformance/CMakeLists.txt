add_test(NAME conformance.etcd_answers_as_recorded COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/run.py)
add_test(NAME conformance.the_runner_finds_what_it_should COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/run_test.py)
set_tests_properties(conformance.etcd_answers_as_recorded conformance.the_runner_finds_what_it_should PROPERTIES TIMEOUT 300)
set_tests_properties(conformance.etcd_answers_as_recorded PROPERTIES PROCESSORS 2 SKIP_RETURN_CODE 77)
add_test(NAME conformance.raftd_answers_as_etcd
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/run.py --against $<TARGET_FILE:raftd>)
set_tests_properties(conformance.raftd_answers_as_etcd PROPERTIES TIMEOUT 300 PROCESSORS 2)
