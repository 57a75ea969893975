find_package(Python3 REQUIRED COMPONENTS Interpreter)
foreach(page . adapters/systems adapters/etcd adapters/cli adapters/cli/sim adapters/campaign adapters/protocols checker/txn checker/weak history nemesis reports workloads)
  add_test(NAME readme.every_command_works.${page}
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/readme_test.py $<TARGET_FILE:faultline> ${PROJECT_SOURCE_DIR}/${page}/README.md)
  # COST, here and elsewhere: what takes long begins first, so that the last minutes do not wait for one test alone.
  set_tests_properties(readme.every_command_works.${page} PROPERTIES TIMEOUT 600 COST 40)
endforeach()
foreach(page docs/catalogue docs/hunting docs/mvcc)
  add_test(NAME readme.every_command_works.${page}
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/readme_test.py $<TARGET_FILE:faultline> ${PROJECT_SOURCE_DIR}/${page}.md)
  set_tests_properties(readme.every_command_works.${page} PROPERTIES TIMEOUT 600 COST 40)
endforeach()
add_test(NAME readme.every_command_of_raftd_works
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/raft_readme_test.py $<TARGET_FILE:raftd>
                 ${PROJECT_SOURCE_DIR}/adapters/raft/README.md)
set_tests_properties(readme.every_command_of_raftd_works PROPERTIES TIMEOUT 300)
add_test(NAME readme.a_workload_is_one_row
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/one_row_test.py ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR})
set_tests_properties(readme.a_workload_is_one_row PROPERTIES TIMEOUT 300 PROCESSORS 2)
