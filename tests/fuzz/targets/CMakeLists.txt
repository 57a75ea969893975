# The fuzz targets under libFuzzer: a project of its own, because libFuzzer needs clang++ and everything it looks into must be
# compiled with its counters. Built as a step of the preset `thorough`; by hand see ../README.md.
cmake_minimum_required(VERSION 4.4)
include(../../../.cmake/FaultlineClang.cmake)
project(faultline_fuzz LANGUAGES CXX)

get_filename_component(root "${CMAKE_CURRENT_SOURCE_DIR}/../../.." ABSOLUTE)
list(APPEND CMAKE_MODULE_PATH "${root}/.cmake")
include(FaultlineRoom)
find_package(fmt REQUIRED)
find_package(nlohmann_json REQUIRED)
find_package(simdjson REQUIRED)
find_package(tomlplusplus REQUIRED)

# Release is quick enough to look at much; without a build type it is quick to compile, which is what that preset wants.
add_compile_options(-g1 -fno-omit-frame-pointer -D_GLIBCXX_ASSERTIONS)
set(FAULTLINE_FUZZ_CHECKS address,undefined CACHE STRING "Sanitizers; `undefined` alone is some times as quick")
set(checks -fsanitize=${FAULTLINE_FUZZ_CHECKS} -fno-sanitize-recover=all)
add_compile_options(${checks} -fsanitize=fuzzer-no-link)
add_link_options(${checks})

add_subdirectory("${root}/history" history)
add_subdirectory("${root}/tests/support/writers" writers)

# Of the larger rooms only what reads files.
add_library(faultline_fuzz_readers STATIC ../exercise.cpp ../readers.cpp ../certificate.cpp ../schedule.cpp ../settings.cpp choices.cpp
  ${root}/checker/proof/certificate.cpp ${root}/checker/proof/digest.cpp ${root}/checker/verdict.cpp ${root}/checker/txn/levels.cpp
  ${root}/nemesis/schedule.cpp ${root}/nemesis/fault.cpp ${root}/nemesis/grudge.cpp ${root}/nemesis/resolve.cpp ${root}/nemesis/drawing/packages.cpp
  ${root}/nemesis/drawing/draw.cpp ${root}/nemesis/kinds.cpp ${root}/nemesis/parameters.cpp
  ${root}/adapters/options/request.cpp ${root}/adapters/options/request_reader.cpp ${root}/adapters/options/password.cpp ${root}/adapters/platform/read_file.cpp ${root}/adapters/platform/spelling.cpp ${root}/adapters/options/options.cpp ${root}/adapters/options/units.cpp
  ${root}/adapters/options/option_tables.cpp ${root}/adapters/options/option_values.cpp
  ${root}/adapters/options/command_line.cpp ${root}/adapters/options/suggestions.cpp)
target_include_directories(faultline_fuzz_readers PUBLIC ${root} ${root}/checker ${root}/workloads ${root}/nemesis
                           ${root}/adapters/cli ${root}/adapters/live ..)
target_link_libraries(faultline_fuzz_readers PUBLIC faultline::history fmt::fmt nlohmann_json::nlohmann_json
                      tomlplusplus::tomlplusplus PRIVATE faultline_flags history_writers)
include(${root}/adapters/options/RequestFields.cmake)
faultline_request_fields(faultline_fuzz_readers)
faultline_batch(faultline_fuzz_readers ${root} BY_DIRECTORY)
faultline_optimise(faultline_fuzz_readers 2 standard)

include(FaultlineBoost)
faultline_find_boost(REQUIRED)
find_package(ZLIB REQUIRED)
find_library(NGHTTP2_LIBRARY nghttp2 REQUIRED)
add_subdirectory("${root}/adapters/raft/core" raft_core)
file(GLOB_RECURSE formats CONFIGURE_DEPENDS ${root}/adapters/features/suite/messages/formats/*.cpp)
list(FILTER formats EXCLUDE REGEX "/(open|program).cpp$")
add_library(faultline_fuzz_wire STATIC ../exercise.cpp ../wire.cpp ${formats}
  ${root}/adapters/description/proto_parser.cpp ${root}/adapters/raft/host/frame.cpp ${root}/adapters/platform/read_file.cpp)
target_include_directories(faultline_fuzz_wire PUBLIC ${root} .. PRIVATE ${root}/adapters/raft/host ${root}/adapters/raft/kv)
target_link_libraries(faultline_fuzz_wire PUBLIC faultline::history faultline::raft_core fmt::fmt simdjson::simdjson
                      Boost::headers ZLIB::ZLIB ${NGHTTP2_LIBRARY} PRIVATE faultline_flags history_writers)
faultline_batch(faultline_fuzz_wire ${root})
faultline_optimise(faultline_fuzz_wire 2 standard)

foreach(target jsonl jepsen_edn jepsen_log jepsen_tsv kv_log values certificate schedule settings connection proto)
  set(library faultline_fuzz_readers)
  if(target MATCHES "connection|proto")
    set(library faultline_fuzz_wire)
  endif()
  add_executable(${target} entry.cpp)
  target_compile_definitions(${target} PRIVATE FL_FUZZ_TARGET=${target})
  target_link_libraries(${target} PRIVATE ${library} faultline_flags)
  target_link_options(${target} PRIVATE -fsanitize=fuzzer)
endforeach()
