// CrashReport: what a runtime prints about a failed assertion, a panic or an exception. Pure; not installed.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace faultline::causes {

using LogLines = std::span<const std::string_view>;

struct CrashReport {
  std::string message;         // not masked yet
  std::string place = {};      // the function, or else the file; empty if the report names neither
  std::size_t length = 1;      // in lines
  bool is_code = false;        // the message quotes source code, whose numbers are the same in every run
  bool is_survivable = false;  // a process usually keeps running after it
  bool is_secondary = false;   // it only passes on an earlier failure, as the panic at a poisoned lock does
};

// Each reads the report that begins with the first line, if one does. REQUIRES: there is a line.
std::optional<CrashReport> read_rust_panic(LogLines lines);
std::optional<CrashReport> read_go_panic(LogLines lines);
std::optional<CrashReport> read_go_race(LogLines lines);
std::optional<CrashReport> read_python_traceback(LogLines lines);
std::optional<CrashReport> read_java_or_node_exception(LogLines lines);
std::optional<CrashReport> read_jvm_crash(LogLines lines);
std::optional<CrashReport> read_native_assertion(LogLines lines);
std::optional<CrashReport> read_uncaught_cpp_exception(LogLines lines);
std::optional<CrashReport> read_sanitizer_report(LogLines lines);

// The functions of the first native stack among the lines, the innermost first, without those of the runtime and of
// signal handlers. It reads the frames of gdb, the sanitizers, glog and backtrace_symbols().
std::vector<std::string> native_functions(LogLines lines);

// The innermost `count` functions, as "append < apply < main". A runaway recursion stops in any function of its cycle,
// and is named by the first of them in the alphabet.
std::string innermost(const std::vector<std::string>& functions, std::size_t count = 1);

}  // namespace faultline::causes
