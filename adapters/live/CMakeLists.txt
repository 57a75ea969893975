faultline_room(live ASIO LIGHT SOURCES_FROM . cluster diagnosis gate leftovers local network network/packets network/proxy partition replicas secrets supervision
               APART asio.cpp network+partition
               DEPENDS workloads nemesis clock disk asio PRIVATE fmt::fmt nlohmann_json::nlohmann_json)
