# The fast programs of the quick build, which the launcher builds for a large check, a long simulation, a suite or a hunt.
#
# faultline-check-fast, for example, is faultline-check with optimised copies of the libraries in which it spends its time. The copies are
# targets of their own, outside of `all`, so building them changes no object or program that the tests use.
#
# The copies come first on the linker's command line, which has two effects. The linker needs nothing from the unoptimised archives of the
# same libraries. And since it keeps the first instance of a template or inline function, optimised code never calls an unoptimised one.
if(CMAKE_BUILD_TYPE STREQUAL "Quick" AND NOT FAULTLINE_SANITIZE)
  set(FAULTLINE_HAS_FAST_PROGRAMS ON)
  # Each use costs minutes to compile, so the launcher names only those that it has been asked for.
  set(FAULTLINE_FAST_FOR "checks;live" CACHE STRING "What faultline-fast is optimised for: checks (with simulations), live (runs), or both")
endif()

# Compiles the sources of the target `original` again, with optimisation, for the target `original`-fast.
function(faultline_compile_fast original)
  set(copy ${original}-fast)
  get_target_property(sources ${original} SOURCES)
  target_sources(${copy} PRIVATE ${sources})
  target_include_directories(${copy} PRIVATE $<TARGET_PROPERTY:${original},INCLUDE_DIRECTORIES>)
  target_compile_definitions(${copy} PRIVATE $<TARGET_PROPERTY:${original},COMPILE_DEFINITIONS>)
  faultline_optimise(${copy} 2 standard)
  # The tools that read compile_commands.json expect each batch once.
  set_target_properties(${copy} PROPERTIES EXCLUDE_FROM_ALL ON EXPORT_COMPILE_COMMANDS OFF)
endfunction()

function(faultline_fast_room name)
  if(FAULTLINE_HAS_FAST_PROGRAMS AND (name IN_LIST FAULTLINE_FAST_ROOMS OR name IN_LIST FAULTLINE_FAST_LIVE_ROOMS))
    add_library(faultline_${name}-fast OBJECT)
    faultline_compile_fast(faultline_${name})
  endif()
endfunction()

# Adds the program `name`-fast, in which the copies of the rooms after `name` replace the originals.
# The program's own sources are optimised too, because the linker reads their objects before all others.
function(faultline_fast_program name)
  if(NOT FAULTLINE_HAS_FAST_PROGRAMS)
    return()
  endif()
  add_executable(${name}-fast)
  faultline_compile_fast(${name})
  get_target_property(libraries ${name} LINK_LIBRARIES)
  list(FILTER libraries EXCLUDE REGEX "TARGET_OBJECTS:")
  set(copies ${ARGN})
  list(REMOVE_DUPLICATES copies)
  foreach(room IN LISTS copies)
    if(TARGET faultline_${room}-fast)
      faultline_link_first(${name}-fast ${room}-fast)
    endif()
  endforeach()
  target_link_libraries(${name}-fast PRIVATE ${libraries})
  set_target_properties(${name}-fast PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${CMAKE_BINARY_DIR}/bin")
endfunction()
