# The world; run/: one run of any target in it; protocol/: what makes a protocol short. faultline::sim adds the verbs (../cli).
find_package(ZLIB REQUIRED)
faultline_room(simulator EXPORTED HOT SOURCES_FROM . disk run protocol APART run+protocol
               DEPENDS checker workloads nemesis PRIVATE fmt::fmt ZLIB::ZLIB)
