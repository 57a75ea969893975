# The agent for nodes of the other architecture: the target faultline-agent-arm64 on x86-64, and faultline-agent-amd64 on arm64.
# It needs the cross compiler of `.ci/toolchain cross`, so it is built only by name, and installed only if it has been built.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  set(other faultline-agent-amd64)
  set(processor x86_64)
else()
  set(other faultline-agent-arm64)
  set(processor aarch64)
endif()
set(build ${CMAKE_BINARY_DIR}/${other}.build)
set(program ${CMAKE_BINARY_DIR}/bin/${other})
# Flags in the environment, such as -march=native, are meant for this machine's compiler. An attempt without the cross compiler
# leaves a cache with which later ones fail, hence --fresh, which keeps the objects.
add_custom_target(${other} VERBATIM
  COMMAND ${CMAKE_COMMAND} -E env --unset=CXXFLAGS --unset=LDFLAGS --modify PATH=path_list_prepend:${PROJECT_SOURCE_DIR}/build/toolchain/bin
          ${CMAKE_COMMAND} --fresh -S ${PROJECT_SOURCE_DIR} -B ${build} -G Ninja
          -DFAULTLINE_PARTS=agent -DCMAKE_BUILD_TYPE=$<IF:$<CONFIG:Quick>,Quick,Release> -DCMAKE_SYSTEM_NAME=Linux
          -DCMAKE_SYSTEM_PROCESSOR=${processor} -DCMAKE_CXX_COMPILER=${processor}-linux-gnu-g++
          -Dfmt_DIR=${fmt_DIR} -Dnlohmann_json_DIR=${nlohmann_json_DIR}
  COMMAND ${CMAKE_COMMAND} --build ${build} --parallel 1 --target faultline-agent
  COMMAND ${CMAKE_COMMAND} -E copy_if_different ${build}/bin/faultline-agent ${program})
install(PROGRAMS ${program} DESTINATION "${CMAKE_INSTALL_BINDIR}" OPTIONAL)

# An agent from older sources may misunderstand the harness, so it is removed whenever this machine's agent changes.
add_custom_command(TARGET faultline-agent POST_BUILD COMMAND ${CMAKE_COMMAND} -E rm -f ${program} VERBATIM)
add_dependencies(${other} faultline-agent)
