faultline_room(procfs LIGHT DEPENDS base)
