faultline_room(live LIGHT SOURCES_FROM . cluster leftovers local network network/packets network/proxy
               DEPENDS workloads nemesis clock disk asio PRIVATE fmt::fmt)
