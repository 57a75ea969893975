faultline_user_tests(readme guide inline reference)
set_tests_properties(readme.guide.slow_the_example_is_broken_found_fixed_and_guarded PROPERTIES TIMEOUT 1800 PROCESSORS 2 COST 600)

# Other tests run the commands of these pages: release.deterministic, tests/install/bare-root, RemoteManual, tiers.suite,
# install.ten_lines_against_the_package, subjects.deployments, subjects.slow_systems, readme.guide, hosts.in_place,
# and the one below. Those of containers.md need Docker and Kubernetes, like hosts.docker and kubernetes.via.
file(GLOB pages CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/README.md ${PROJECT_SOURCE_DIR}/docs/*/*.md inline.md)
list(FILTER pages EXCLUDE REGEX "/docs/guide/[^/]*$")
list(FILTER pages EXCLUDE REGEX "/(containers|deterministic|in-place|installing|search|remote-hosts|testing|your-own-raft|your-protocol|raftd|ratis-.*)\\.md$")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${pages})
foreach(page IN LISTS pages)
  file(STRINGS ${page} blocks REGEX "^```sh")
  if(blocks)
    get_filename_component(name ${page} NAME_WE)
    add_test(NAME readme.every_command_works.${name}
             COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/readme_test.py $<TARGET_FILE:faultline> ${page})
    # COST, here and elsewhere: what takes long begins first, so that the last minutes do not wait for one test alone.
    set_tests_properties(readme.every_command_works.${name} PROPERTIES TIMEOUT 600 COST 40)
  endif()
endforeach()
add_test(NAME readme.every_command_of_raftd_works
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/raft_readme_test.py $<TARGET_FILE:raftd>
                 ${PROJECT_SOURCE_DIR}/docs/internals/raftd.md)
set_tests_properties(readme.every_command_of_raftd_works PROPERTIES TIMEOUT 300)
add_test(NAME readme.a_workload_is_one_row
         COMMAND Python3::Interpreter -B ${CMAKE_CURRENT_SOURCE_DIR}/one_row_test.py ${PROJECT_SOURCE_DIR} ${CMAKE_BINARY_DIR})
set_tests_properties(readme.a_workload_is_one_row PROPERTIES TIMEOUT 300 PROCESSORS 2)
