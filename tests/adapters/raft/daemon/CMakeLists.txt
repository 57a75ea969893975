faultline_tests(raft_daemon WAITS DEPENDS raft_daemon)
add_test(NAME raftd.loses_no_acknowledged_write_to_kill_9
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/restart_test.py $<TARGET_FILE:raftd>)
set_tests_properties(raftd.loses_no_acknowledged_write_to_kill_9 PROPERTIES TIMEOUT 180)
add_test(NAME raftd.keeps_its_word_to_users
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/daemon_test.py $<TARGET_FILE:raftd>)
set_tests_properties(raftd.keeps_its_word_to_users PROPERTIES TIMEOUT 180)
add_test(NAME raftd.needs_no_library_that_a_minimal_host_lacks
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/libraries_test.py ${CMAKE_READELF} $<TARGET_FILE:raftd>)
