find_package(libssh REQUIRED)
faultline_room(ssh WAITS DEPENDS base PRIVATE ssh)
