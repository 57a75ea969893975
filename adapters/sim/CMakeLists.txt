# The world, and in run/ one run of any target in it. faultline::sim adds the verbs (../cli).
find_package(ZLIB REQUIRED)
faultline_room(simulator EXPORTED HOT SOURCES_FROM . disk run APART run
               DEPENDS checker workloads nemesis PRIVATE fmt::fmt ZLIB::ZLIB)
