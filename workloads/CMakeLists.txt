find_package(fmt REQUIRED)
faultline_room(workloads EXPORTED DEPENDS checker PRIVATE fmt::fmt)
