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

faultline_room(platform EXPORTED LIGHT DEPENDS history PRIVATE fmt::fmt)
target_include_directories(faultline_platform PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
