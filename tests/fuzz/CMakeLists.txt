# The readers on arbitrary bytes: replay_test.cpp, built like every other test, repeats the corpora and all findings. In the preset
# `thorough`, libFuzzer looks for more; clang++ builds it in a project of its own.
faultline_tests(fuzz DEPENDS history checker nemesis features PRIVATE history_writers)
if(NOT FAULTLINE_SANITIZE STREQUAL "thorough")
  return()
endif()

include(ExternalProject)
find_program(FAULTLINE_CLANG clang++-22 REQUIRED)
ExternalProject_Add(faultline_fuzz_targets
  SOURCE_DIR ${CMAKE_CURRENT_SOURCE_DIR}/targets
  PREFIX ${CMAKE_BINARY_DIR}/fuzz
  BINARY_DIR ${CMAKE_BINARY_DIR}/fuzz/targets
  CMAKE_ARGS -DCMAKE_CXX_COMPILER=${FAULTLINE_CLANG}
  BUILD_ALWAYS ON
  INSTALL_COMMAND "")

foreach(target jsonl jepsen_edn jepsen_log jepsen_tsv kv_log values certificate schedule settings connection proto)
  add_test(NAME fuzz.${target} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/fuzz ${CMAKE_BINARY_DIR}/fuzz/targets ${target})
  set_tests_properties(fuzz.${target} PROPERTIES PROCESSORS 2 COST 10 TIMEOUT 300 LABELS fuzz)
endforeach()
