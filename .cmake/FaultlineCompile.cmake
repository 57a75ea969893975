# How sources are compiled: warnings, sanitizers, and what keeps a cold build short (figures: docs/benchmarks.md).
#
# Most of what it takes to compile one of our files goes into headers that the next one includes too, and into the same instances of the
# same templates. So the sources of one folder are compiled as one batch, behind precompiled headers. Names that are private to a file
# must therefore differ within its folder; the compiler says where they do not.
set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_CXX_FLAGS_RELEASE "-O2 -fno-semantic-interposition")
set(CMAKE_CXX_FLAGS_DEV "-O1 -fno-omit-frame-pointer -D_GLIBCXX_ASSERTIONS")
find_package(Threads REQUIRED)

# -fPIC for programs, too, so that they can share precompiled headers with libraries. GCC spends a tenth of its time collecting its own
# garbage unless it may hold a gigabyte.
add_compile_options(-fPIC -pipe $<$<CXX_COMPILER_ID:GNU>:--param=ggc-min-heapsize=1000000>)

# Unoptimised, GCC spends its time on small functions of the standard library, and on marking where each variable's life ends.
if(CMAKE_BUILD_TYPE MATCHES "^(Debug)?$" AND CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL 12)
  add_compile_options(-ffold-simple-inlines -fno-lifetime-dse -fstack-reuse=none)
endif()

# A seed means the same run on every processor: arm64 would round a*b+c once, and its char has no sign.
if(NOT CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
  add_compile_options(-ffp-contract=off -fsigned-char)
endif()

add_library(faultline_flags INTERFACE)
# Warnings are errors where the project is developed. A user's build does not look for them: that takes time, and a new compiler has new ones.
# GCC 12 takes the frames of coroutines for pointers of another allocator (mismatched-new-delete), and the sources of a batch for headers
# (subobject-linkage).
if(FAULTLINE_TESTS OR FAULTLINE_BENCH)
  target_compile_options(faultline_flags INTERFACE
    -Wall -Wextra -Wpedantic -Wshadow -Wconversion -Wno-sign-conversion -Wnon-virtual-dtor -Woverloaded-virtual -Wold-style-cast
    -Wimplicit-fallthrough -Wno-missing-field-initializers -Werror
    $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict -Wno-maybe-uninitialized -Wno-mismatched-new-delete -Wno-subobject-linkage -Wduplicated-cond
                             -Wlogical-op>)
else()
  target_compile_options(faultline_flags INTERFACE -w)
endif()

if(FAULTLINE_SANITIZE)
  add_compile_options(-fsanitize=address,undefined -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
  add_compile_definitions(FL_LINKS_SANITIZERS)
  # The checks that are left out double the time to compile, and a trap or AddressSanitizer shows most of what they find. Line numbers in
  # its reports, beside the names of functions, cost a tenth more. The preset `thorough` has both.
  if(FAULTLINE_SANITIZE STREQUAL "thorough")
    add_compile_options(-g1)
  else()
    add_compile_options(-fno-sanitize=null,alignment,vptr,object-size,pointer-overflow -fno-sanitize-address-use-after-scope)
  endif()
endif()

find_program(FAULTLINE_MOLD mold)
if(FAULTLINE_MOLD AND CMAKE_BUILD_TYPE STREQUAL "Dev")
  add_link_options(-fuse-ld=mold)
endif()

# ccache needs these settings to cache what is compiled behind precompiled headers. CCACHE_DISABLE=1 switches it off.
if(FAULTLINE_TESTS AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  find_program(ccache_program ccache NO_CACHE)
  if(ccache_program)
    set(FAULTLINE_USES_CCACHE ON)
    set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_SLOPPINESS=pch_defines,time_macros CCACHE_DEPEND=1 ${ccache_program})
  endif()
endif()

option(FAULTLINE_BATCHES "Compile the sources of a folder as one" ON)

set(FAULTLINE_HEADERS_standard <algorithm> <array> <atomic> <charconv> <chrono> <cmath> <deque> <functional> <map> <memory> <optional>
    <set> <span> <string> <unordered_map> <variant> <vector> <fmt/format.h>)
set(FAULTLINE_HEADERS_system ${FAULTLINE_HEADERS_standard} <filesystem> <fstream> <mutex> <thread> <nlohmann/json.hpp>)
set(FAULTLINE_HEADERS_tests ${FAULTLINE_HEADERS_standard} <filesystem> <fstream> <mutex> <thread> <gtest/gtest.h>)

# Optimises the target at `level` (3, 2, 1 or g) and lets it share the precompiled FAULTLINE_HEADERS_<headers> with others of that level.
#
# Sanitizers double the time to compile. FAULTLINE_SANITIZE says which targets have them: `core`, those that are marked SANITIZED;
# ON, all but the code of the tests, whose oracles they would slow down; `thorough`, all.
function(faultline_optimise target level headers)
  cmake_parse_arguments(TARGET "SANITIZED" "" "" ${ARGN})
  set(option $<$<CONFIG:Release,Dev>:-O${level}>)
  set(shared faultline_headers_${headers}_${level})
  if((FAULTLINE_SANITIZE STREQUAL "core" AND NOT TARGET_SANITIZED)
     OR (headers STREQUAL "tests" AND NOT FAULTLINE_SANITIZE STREQUAL "thorough"))
    list(APPEND option -fno-sanitize=all $<$<CXX_COMPILER_ID:GNU>:-Wno-stringop-overflow>)
    string(APPEND shared _plain)
  endif()
  target_compile_options(${target} PRIVATE ${option})
  # A user's own compiler cache may not handle precompiled headers.
  if(CMAKE_CXX_COMPILER_LAUNCHER AND NOT FAULTLINE_USES_CCACHE)
    return()
  endif()
  if(NOT TARGET ${shared})
    file(CONFIGURE OUTPUT "${CMAKE_BINARY_DIR}/empty.cpp" CONTENT "")
    add_library(${shared} OBJECT EXCLUDE_FROM_ALL "${CMAKE_BINARY_DIR}/empty.cpp")
    target_compile_options(${shared} PRIVATE ${option})
    target_link_libraries(${shared} PRIVATE faultline_flags fmt::fmt $<$<STREQUAL:${headers},tests>:GTest::gtest>)
    target_precompile_headers(${shared} PRIVATE ${FAULTLINE_HEADERS_${headers}})
  endif()
  target_link_libraries(${target} PRIVATE $<BUILD_INTERFACE:fmt::fmt>)
  target_precompile_headers(${target} REUSE_FROM ${shared})
endfunction()

# One batch for each folder of the target's sources. The sources APART, relative to `root`, make a second batch in their folder.
function(faultline_batch target root)
  cmake_parse_arguments(BATCH "" "" "APART" ${ARGN})
  if(NOT FAULTLINE_BATCHES)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  foreach(source IN LISTS sources)
    get_filename_component(source "${source}" ABSOLUTE)
    file(RELATIVE_PATH name "${root}" "${source}")
    get_filename_component(folder "${source}" DIRECTORY)
    get_filename_component(batch "${folder}" NAME)
    if(name IN_LIST BATCH_APART)
      string(APPEND batch "_apart")
    endif()
    set_source_files_properties("${source}" PROPERTIES UNITY_GROUP ${batch})
  endforeach()
endfunction()
