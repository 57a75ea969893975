faultline_tests(cli DEPENDS features)
faultline_user_tests(cli deterministic marks mvcc transactions)
file(GLOB scripts CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/scripts/*.txt)
foreach(script IN LISTS scripts)
  get_filename_component(name ${script} NAME_WE)
  add_test(NAME cli.script.${name}
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/scripts.py $<TARGET_FILE:faultline> ${script})
endforeach()
add_test(NAME cli.killed_at_random_moments
         COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/killed_test.py $<TARGET_FILE:faultline> --kills 3)
set_tests_properties(cli.killed_at_random_moments PROPERTIES TIMEOUT 300)
add_test(NAME cli.unwilling_etcd
         COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/unwilling_etcd_test.py $<TARGET_FILE:faultline>)
set_tests_properties(cli.unwilling_etcd PROPERTIES TIMEOUT 300)
faultline_user_tests(cli etcd_members etcd_releases etcd_endpoints etcd_settings etcd_nights)
foreach(system etcd redis)
  add_test(NAME cli.secured_${system}
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/secured_${system}_test.py $<TARGET_FILE:faultline>)
  set_tests_properties(cli.secured_${system} PROPERTIES TIMEOUT 600)
endforeach()
foreach(command run campaign)
  add_test(NAME cli.ends_when_interrupted_at_any_moment.${command}
           COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/interrupted_test.py $<TARGET_FILE:faultline> --command ${command} --signals 4)
  set_tests_properties(cli.ends_when_interrupted_at_any_moment.${command} PROPERTIES TIMEOUT 300)
endforeach()
add_subdirectory(outputs)
add_subdirectory(reading)
