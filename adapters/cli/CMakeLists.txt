# The commit a binary was built from, asked again whenever the checkout moves.
set(FAULTLINE_COMMIT "unknown")
execute_process(COMMAND git -c safe.directory=* -C ${PROJECT_SOURCE_DIR} describe --always --dirty
                OUTPUT_VARIABLE described OUTPUT_STRIP_TRAILING_WHITESPACE ERROR_QUIET RESULT_VARIABLE failed)
if(NOT failed)
  set(FAULTLINE_COMMIT "${described}")
endif()
if(EXISTS ${PROJECT_SOURCE_DIR}/.git/logs/HEAD)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/.git/logs/HEAD)
endif()
configure_file(version.hpp.in generated/version.hpp @ONLY)

# What judging a file needs. Of the targets it knows the facts alone.
faultline_room(cli_check EXPORTED LIGHT SANITIZED SOURCES_FROM . options check
               DEPENDS history checker workloads nemesis reports
               PRIVATE fmt::fmt tomlplusplus::tomlplusplus
                       $<BUILD_INTERFACE:nlohmann_json::nlohmann_json> $<BUILD_INTERFACE:CLI11::CLI11> $<BUILD_INTERFACE:Boost::headers>)
target_include_directories(faultline_cli_check PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated ../live)

# The simulator with its verbs, for any target.
faultline_room(sim EXPORTED WAITS SOURCES_FROM sim shrink DEPENDS cli_check simulator PRIVATE fmt::fmt $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>)
if(FAULTLINE_PARTS STREQUAL "libraries")
  return()
elseif(FAULTLINE_PARTS STREQUAL "portable")
  faultline_program(faultline main/portable.cpp DEPENDS sim raft_sim protocols FIRST ${FAULTLINE_FAST_ROOMS})
  return()
elseif(FAULTLINE_TESTS)
  faultline_program(faultline-portable main/portable.cpp UNINSTALLED DEPENDS sim raft_sim protocols)
endif()

# What a live run needs.
get_property(targets GLOBAL PROPERTY FAULTLINE_TARGETS)
faultline_room(cli_run WAITS SOURCES_FROM run run_folder deterministic targets
               DEPENDS cli_check live remote containers systems ${targets}
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)

# The other verbs: campaigns, and those that take a recorded run of either world.
faultline_room(cli WAITS SOURCES_FROM recorded campaign campaign/ledger DEPENDS cli_run sim raft_sim protocols serve
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)

foreach(file build seeded.patch init)
  get_filename_component(name ${file} NAME_WE)
  file(READ deterministic/guest/${file} guest_${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS deterministic/guest/${file})
endforeach()
configure_file(deterministic/guest/files.hpp.in generated/guest_files.hpp @ONLY)
target_include_directories(faultline_cli_run PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)

faultline_program(faultline "main/faultline.cpp;main/heap.cpp" DEPENDS cli PRIVATE ${FAULTLINE_HEAP}
                  FIRST ${FAULTLINE_FAST_ROOMS})
faultline_program(faultline-run "main/run.cpp;main/heap.cpp" UNINSTALLED FIRST history checker workloads etcd_codec DEPENDS cli_run
                  PRIVATE ${FAULTLINE_HEAP})
faultline_program(faultline-check "main/check.cpp;main/heap.cpp" UNINSTALLED FIRST history checker DEPENDS cli_check PRIVATE ${FAULTLINE_HEAP})
