// The clients that `faultline init` can write. Constant data; the first is the default.
#pragma once

#include <string_view>

namespace faultline::systems {

struct StarterLanguage {
  std::string_view name;
  std::string_view file;  // in this folder; empty: there is no program
  std::string_view run, build;
};

inline constexpr StarterLanguage starter_languages[] = {
    {"python", "client.py", R"("python3", "client.py")"},
    {"go", "client.go", R"("{build}/client")", R"("go", "build", "-o", "{build}/client", "client.go")"},
    {"node", "client.mjs", R"("node", "client.mjs")"},
    {"rust", "client.rs", R"("{build}/client")", R"("rustc", "--edition=2024", "-o", "{build}/client", "client.rs")"},
    {"java", "Client.java", R"("java", "-XX:TieredStopAtLevel=1", "-cp", "{build}", "Client")",
     R"("javac", "-d", "{build}", "Client.java")"},
    {"c++", "client.cc", R"("{build}/client")", R"("c++", "-o", "{build}/client", "client.cc")"},
    {"shell", "client.sh", R"("bash", "client.sh")"},
    {"http"},
    {"lines"},
    {"grpc", "grpc_client.py", R"("{python}", "grpc_client.py", "{build}/service.pb")"}};

}  // namespace faultline::systems
