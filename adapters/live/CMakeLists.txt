faultline_room(live LIGHT SOURCES_FROM . cluster leftovers local network network/packets network/proxy
               TOGETHER live+cluster+leftovers+local+network+packets+proxy
               DEPENDS workloads nemesis clock disk asio PRIVATE fmt::fmt)
