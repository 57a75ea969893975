# The simulator has disks of its own.
if(FAULTLINE_PARTS STREQUAL "portable")
  set(without EXCEPT posix_disk.cpp)
endif()
faultline_room(raft_storage HOT SANITIZED ${without} DEPENDS raft_core PRIVATE fmt::fmt)
