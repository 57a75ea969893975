faultline_room(runner ASIO WAITS SOURCES_FROM . parts episodes record account deployment deployment/commands deployment/faults deployment/keys DEPENDS runner_results platform_process deterministic live systems_description etcd maelstrom wire
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)

# A program with the property FAULTLINE_BUILT_IN_ONLY does without these; see adapters/cli/main/built_in_only.cpp.
foreach(room remote containers systems)
  target_link_libraries(faultline_runner INTERFACE $<$<NOT:$<BOOL:$<TARGET_PROPERTY:FAULTLINE_BUILT_IN_ONLY>>>:faultline::${room}>)
endforeach()
target_include_directories(faultline_runner PUBLIC ../../live/remote ../../live/containers ../../live/ssh)
