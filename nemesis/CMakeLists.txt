find_package(fmt REQUIRED)
faultline_room(nemesis EXPORTED LIGHT SANITIZED SOURCES_FROM . drawing episodes player shrinking suite suite/scripts suite/steps
               APART player+suite DEPENDS workloads PRIVATE fmt::fmt)
