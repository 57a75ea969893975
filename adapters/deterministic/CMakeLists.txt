faultline_room(deterministic WAITS DEPENDS live platform_process PRIVATE fmt::fmt)

foreach(file build seeded.patch init)
  get_filename_component(name ${file} NAME_WE)
  file(READ guest/${file} guest_${name})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS guest/${file})
endforeach()
configure_file(guest/files.hpp.in generated/guest_files.hpp @ONLY)
target_include_directories(faultline_deterministic PRIVATE ${CMAKE_CURRENT_BINARY_DIR}/generated)
