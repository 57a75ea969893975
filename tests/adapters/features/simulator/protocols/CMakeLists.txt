file(GLOB protocols ${PROJECT_SOURCE_DIR}/adapters/features/simulator/protocols/*.cpp)
add_custom_command(OUTPUT mistakes.cpp COMMAND Python3::Interpreter ${CMAKE_CURRENT_SOURCE_DIR}/plant.py mistakes.cpp DEPENDS plant.py mistakes.toml ${protocols})
faultline_program(faultline-mistakes ${CMAKE_CURRENT_BINARY_DIR}/mistakes.cpp UNINSTALLED DEPENDS sim protocols FIRST simulator protocols)
# It is compiled for longer than it runs.
if(NOT CMAKE_BUILD_TYPE STREQUAL "Quick")
  set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/mistakes.cpp PROPERTIES COMPILE_OPTIONS "-Og;-g0;-fno-sanitize=all")
endif()
# A planted mistake may leave a message unused.
set_property(SOURCE ${CMAKE_CURRENT_BINARY_DIR}/mistakes.cpp APPEND PROPERTY COMPILE_OPTIONS -Wno-unused-const-variable)
faultline_user_tests(protocols classics)
