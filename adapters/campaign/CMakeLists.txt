# Of the command line it uses the table of options; see ledger/run_options.hpp.
faultline_room(campaign WAITS SOURCES_FROM . ledger ledger/goals hunt DEPENDS cli_check platform_process live
               PRIVATE fmt::fmt nlohmann_json::nlohmann_json tomlplusplus::tomlplusplus)
